using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;
using BloomCoin.Phases;

namespace BloomCoin.Simulation.Network;

/// <summary>The phases that a node knows, and its part in their gossip (spec/wire-protocol 4).</summary>
/// <param name="node">The node.</param>
/// <param name="network">The network.</param>
internal sealed class NodePhases(SimulatedNode node, NetworkContext network)
{
    private readonly Dictionary<int, HeightPhases> _heights = [];
    private readonly PhaseHistory _shared = new(network.Time);
    private readonly GossipRound _round = new(GossipStrategies.Named(network.Settings.Strategy, network.Settings.Fanout, node.Nonce, network.Random));
    private ITimer? _timer;

    /// <summary>The bytes that this node has sent for the gossip.</summary>
    public long BytesSent { get; set; }

    /// <summary>Whether the node sends phases to its peers. Real nodes always do.</summary>
    public bool IsSharing { get; set; } = true;

    private VirtualTime Time => network.Time;

    private uint WorkingHeight => (uint)node.Tip.Height + 1;

    /// <summary>Adds the phases of the node's miner, and returns the merge of their height.</summary>
    public Task<MergedPhases> ContributeOwn(int height, string miner, float coherence, byte[] phases) =>
        At(height).ContributeOwn(miner, coherence, phases);

    /// <summary>Forgets the phases of heights that are no longer in work.</summary>
    public void OnTip(int height)
    {
        foreach (var old in _heights.Keys.Where(old => old <= height)) _heights.Remove(old);
    }

    /// <summary>
    /// Sends false phases to all peers in every round: 63 equal ones, whose coherence of 1 is a valid claim. A miner that follows them blooms seven rounds later.
    /// </summary>
    public void Lie()
    {
        var equal = new byte[PhaseContribution.PhasesLength];
        _timer ??= Time.CreateTimer(
            _ =>
            {
                foreach (var link in node.Links) link.Send(new HeldMerge(WorkingHeight, 1, 1, equal));
            },
            null, TimeSpan.Zero, network.Settings.GossipInterval);
    }

    /// <summary>Handles a PHASE.</summary>
    public void OnPhase(HeldMerge phase, PeerLink source)
    {
        if ((!source.Exchange.TakeRequest(phase.Height) && !source.Admits(MessageType.Phase)) || phase.Height < WorkingHeight) return;
        var isValid = CoherenceCheck.IsValid(MemoryMarshal.Cast<byte, ushort>(phase.Phases.Span), phase.Coherence);
        source.Note(isValid ? PeerEvent.ValidPhase : PeerEvent.InvalidPhase);
        if (!isValid) return;
        if (source.IsTrusted) source.Exchange.Received(phase.Height, phase.Digest, Time.GetTimestamp());
        At((int)phase.Height).Receive(phase, source);
    }

    /// <summary>Handles a COHERENCE: an acknowledgement, or an announcement of phases that this node may lack.</summary>
    public void OnCoherence(CoherencePair[] pairs, PeerLink source)
    {
        if (pairs.Length == 1 && source.Exchange.TakeAcknowledgement(pairs[0].Height)) return;
        foreach (var pair in pairs)
        {
            if (pair.Height != WorkingHeight || !source.Exchange.TryRequest(pair)) continue;
            source.SendPhases(sizeof(ushort) + sizeof(uint), () =>
            {
                if (source.To.Phases._shared.Find(pair.Height) is { } merge) source.Back.Send(merge);
            });
        }
    }

    private HeightPhases At(int height)
    {
        if (!_heights.TryGetValue(height, out var phases)) _heights[height] = phases = new HeightPhases(this, height);
        return phases;
    }

    /// <summary>
    /// Keeps what the node shares of a merge: the phases of its own miner or, if it does not mine, the merge. A miner's phases are shared at once, and a merge
    /// in the next round.
    /// </summary>
    private void Share(MergedPhases phases, bool isOwn, bool isCrossing)
    {
        if (!IsSharing) return;
        _shared.Put(new HeldMerge((uint)phases.Height, phases.Contributors, phases.Coherence, phases.Phases) { IsOwn = isOwn });
        if (isOwn || isCrossing) Time.Schedule(TimeSpan.Zero, RunRound);
        else if (node.Miner is null) _timer ??= Time.CreateTimer(_ => RunRound(), null, network.Random.NextDouble() * network.Settings.GossipInterval, network.Settings.GossipInterval);
    }

    private void RunRound() => _round.Run(node.Links.Where(link => link.IsOpen), _shared.Find(WorkingHeight), _shared.All);

    /// <summary>The phases of one height, as the grain of the height holds them.</summary>
    private sealed class HeightPhases(NodePhases node, int height)
    {
        /// <summary>How long a gateway gathers phases before it merges them.</summary>
        private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(100);

        private readonly PhaseContributions _own = new(node.Time), _peers = new(node.Time);
        private readonly CoherenceCrossing _crossing = new();
        private readonly List<PeerLink> _senders = [];

        public Task<MergedPhases> ContributeOwn(string miner, float coherence, byte[] phases)
        {
            Put(_own, peer: 0, network: 0, coherence, phases, miner);
            return Task.FromResult(Merge(isOwn: true)!);   // it contains at least this contribution
        }

        /// <summary>Adds the phases of a peer, and acknowledges them after the merge.</summary>
        public void Receive(HeldMerge phase, PeerLink source)
        {
            Put(_peers, (ulong)source.To.Number, source.IsTrusted ? 0 : 1 + (ulong)source.To.Number, phase.Coherence, phase.Phases.Span, miner: null);
            _senders.Add(source);
            if (_senders.Count == 1) node.Time.Schedule(Gathering, Acknowledge);
        }

        private static void Put(PhaseContributions contributions, ulong peer, ulong network, float coherence, ReadOnlySpan<byte> phases, string? miner)
        {
            Span<byte> contribution = stackalloc byte[PhaseContribution.Size];
            PhaseContribution.Write(contribution, peer, network, coherence, phases);
            contributions.Put(new PhaseContribution(contribution), miner);
        }

        private void Acknowledge()
        {
            var merged = Merge(isOwn: false);
            foreach (var sender in _senders) sender.AnnouncePhases([new CoherencePair((uint)height, merged?.Coherence ?? 0)]);
            _senders.Clear();
        }

        private MergedPhases? Merge(bool isOwn)
        {
            _own.Expire();
            _peers.Expire();
            var own = _own.Merge(height);
            var (sums, count) = _peers.Merge();
            if (own is not null) sums.Add(own.Quantized, own.Coherence);
            count += own?.Contributors ?? 0;
            if (count == 0) return null;
            var merged = MergedPhases.Of(height, count, sums);
            var isCrossing = _crossing.Passes(merged.Coherence);
            if (isCrossing) node.OnCrossing(merged);
            if (isOwn || own is null) node.Share(own ?? merged, isOwn, isCrossing);
            return merged;
        }
    }

    /// <summary>Informs the miner that the merge of a height crossed a threshold. It then shares its phases at once.</summary>
    private void OnCrossing(MergedPhases merged) => node.Miner?.OnMerged(merged);
}
