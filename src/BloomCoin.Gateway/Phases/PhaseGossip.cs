using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Phases;

/// <summary>
/// The gateway's part in the gossip of phases (spec/wire-protocol 4): phases of peers are batched, merged and acknowledged, and merges go out
/// in rounds.
/// </summary>
internal sealed class PhaseGossip : IPeerFeature
{
    private readonly GatewayContext _context;
    private readonly SessionRegistry _sessions;
    private readonly TimeSpan _interval;
    private readonly int _fanout;
    private readonly bool _isEager;
    private readonly Lazy<GossipRound> _round;
    private readonly Signal _due = new();

    public PhaseGossip(GatewayContext context, SessionRegistry sessions, IOptions<GossipOptions> options)
    {
        (_context, _sessions, _interval) = (context, sessions, options.Value.IntervalOn(context.Network));
        (_fanout, _isEager) = (options.Value.Fanout, options.Value.StrategyOn(context.Network) == GossipStrategies.Eager);
        Held = new HeldPhases(context);
        Inbox = new PhaseInbox(context, Held, PhaseInbox.Gathering);
        SealerInbox = new PhaseInbox(context, Held, context.HasFastBlocks ? PhaseInbox.FastGathering : PhaseInbox.Gathering);
        _round = new(() => new GossipRound(GossipStrategies.Named(options.Value.StrategyOn(context.Network), options.Value.Fanout, context.Nonce, context.Random)));

        // The gauges of the merge need a gateway that gets it, also in a node without peers.
        context.Pushes.Add(
            OptionalPushes.Phases, isUsed: () => !context.Cluster.HasContact || sessions.AllEstablished.Any(TakesPart), catchUp: _due.Set);
    }

    public PeerState<PeerPhases> Peers { get; } = new(peer => new PeerPhases(peer));

    public HeldPhases Held { get; }

    public PhaseInbox Inbox { get; }

    /// <summary>Sealers have an inbox of their own, which no flood of others can fill.</summary>
    public PhaseInbox SealerInbox { get; }

    public PhaseInbox[] Inboxes => [SealerInbox, Inbox];

    public void Register(MessageTable messages)
    {
        messages.Add(Peers);
        messages.On<PhaseMessage>(OnPhase);
        messages.On<CoherenceMessage>(OnCoherence);
        messages.OnRequest<GetPhaseMessage>(OnGetPhase);
    }

    public void OnEnded(PeerSession peer, CloseCause cause) => Peers.Find(peer)?.Tally.ReportAll();

    /// <summary>Reports the peer's phases to its grain when that is due.</summary>
    public void CheckDeadlines(PeerSession peer) => Peers.Find(peer)?.Tally.Beat();

    /// <summary>Logs dropped phases.</summary>
    public void Beat() => Array.ForEach(Inboxes, inbox => inbox.Beat());

    public async Task Run(CancellationToken stopping)
    {
        await Loops.Join([.. Inboxes.Select(inbox => inbox.Run(stopping)), RunTimer(stopping), RunRounds(stopping)], stopping);
        _context.Log.GossipEnded();
    }

    /// <summary>Merges the phases that wait in batches, so that their peers are still acknowledged.</summary>
    public Task Drain()
    {
        foreach (var inbox in Inboxes) inbox.Flush();
        return Task.CompletedTask;
    }

    /// <summary>Starts a round at once because this node's miners have new phases, or because the merged coherence crossed 0.8 or z_c.</summary>
    /// <remarks>With fast blocks, rounds keep to their interval, and only the phases of the miners leave at once.</remarks>
    public void OnPhases(MergedPhases merged)
    {
        Held.Take(merged);
        if (!_context.HasFastBlocks) _due.Set();
        else if (Held.FindCached((uint)merged.Height, HeldPhases.Fresh) is { IsOwn: true } own) PushToChosen(own);
    }

    /// <summary>Sends phases to all sealers and a few other chosen nodes, even if the block of their height has arrived.</summary>
    private void PushToChosen(HeldMerge own)
    {
        var isSealer = _sessions.KnownNodes.Where(session => session.Rank.IsChosen() && TakesPart(session))
            .OrderBy(session => session.Rank).ToLookup(session => session.Rank == PeerRank.Sealer);
        foreach (var peer in isSealer[true].Concat(isSealer[false].Take(_fanout)).Select(session => Peers[session]))
        {
            if (peer.Exchange.MayLack(own) && peer.Exchange.TryPush()) peer.Send(own);
        }
    }

    /// <summary>Handles a peer's phases. Those of a height outside the window are ignored without a penalty.</summary>
    private void OnPhase(PeerSession session, PhaseMessage phase)
    {
        var peer = Peers[session];
        if (!peer.Exchange.TakeRequest(phase.Height) && !session.Limits.Admits(MessageType.Phase)) return;
        if (!Held.IsInWindow(phase.Height)) return;
        peer.SetCoherence(phase.Coherence);
        (session.Rank == PeerRank.Sealer ? SealerInbox : Inbox).Add(peer, phase);
    }

    private void OnGetPhase(PeerSession session, GetPhaseMessage asked)
    {
        var heights = new uint[asked.Heights.Count];
        for (var index = 0; index < heights.Length; index++) heights[index] = asked.Heights[index];
        session.Answers.Add(new PhasesAnswer(Peers[session], Held, heights));
    }

    /// <summary>Handles a COHERENCE: a single pair may acknowledge a PHASE; otherwise the pairs announce the heights that the peer holds.</summary>
    private void OnCoherence(PeerSession session, CoherenceMessage message)
    {
        var peer = Peers[session];
        var pairs = message.Pairs;
        if (pairs.Count == 1 && peer.Exchange.TakeAcknowledgement(pairs[0].Height)) return;
        if (!session.Limits.Admits(MessageType.Coherence)) return;
        foreach (var pair in pairs)
        {
            if (pair.Height != Held.WorkingHeight) continue;
            peer.SetCoherence(pair.Coherence);
            peer.RequestIfNew(pair);
        }
    }

    private async Task RunTimer(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(_interval, _context.Time);
        while (await timer.WaitForNextTickAsync(stopping))
        {
            // Otherwise a round takes place whenever this node's miners have new phases.
            if (_context.HasFastBlocks || Held.Working is not { Own: not null }) _due.Set();
        }
    }

    private async Task RunRounds(CancellationToken stopping)
    {
        while (true)
        {
            await _due.Wait(stopping);
            try
            {
                await RunRound();
            }
            catch (Exception exception)
            {
                _context.Log.RoundFailed(exception);
            }
        }
    }

    /// <summary>Sends or announces the merge of the working height to peers that may not have it.</summary>
    public async Task RunRound()
    {
        if (!_sessions.AllEstablished.Any(TakesPart)) return;
        var merge = await Held.Find(Held.WorkingHeight);
        if (_context.HasFastBlocks) merge ??= Held.FindCached(Held.WorkingHeight - 1, HeldPhases.Fresh);
        if (merge is null && (_isEager || Held.All().Length == 0)) return;   // without phases, no peer needs a state
        var sessions = _isEager ? SelectForPush(merge!) : _sessions.Nodes.Where(TakesPart);
        _round.Value.Run([.. sessions.Select(session => Peers[session])], merge, Held.All);
    }

    private static bool TakesPart(PeerSession session) => session.Peer!.Services.HasFlag(NodeServices.Phases);

    /// <summary>Returns the trusted nodes, and as many others at random as an eager round can use. It need not look at the rest.</summary>
    private IEnumerable<PeerSession> SelectForPush(HeldMerge merge)
    {
        HashSet<PeerSession> known = [.. _sessions.KnownNodes.Where(TakesPart)];
        var others = _sessions.InRandomOrder(_context.Random)
            .Where(session => SessionRegistry.IsAnonymous(session) ? TakesPart(session) : known.Contains(session))
            .Where(session => !session.Rank.MergesPhases() && Peers[session].Exchange.MayLack(merge));
        return known.Where(session => session.Rank.MergesPhases()).Concat(others.Take(_fanout));
    }
}

/// <summary>The answer to GET_PHASE: one PHASE for each height that is held, and nothing for the others (spec/wire-protocol 4.5).</summary>
/// <param name="Peer">The peer.</param>
/// <param name="Held">The merges of this node.</param>
/// <param name="Heights">1 to 100 heights.</param>
internal sealed record PhasesAnswer(PeerPhases Peer, HeldPhases Held, uint[] Heights) : IAnswer
{
    public async Task Send()
    {
        foreach (var height in Heights.Distinct())
        {
            if (!Peer.Session.Connection.IsOpen) return;
            await Peer.Session.Connection.WaitForRoom();
            if (await Held.Find(height) is { } merge) Peer.Send(merge);
        }
    }
}

/// <summary>Gauges of the merge at the working height, as this gateway holds it. They report nothing while there is no merge.</summary>
internal sealed class GossipMetrics
{
    private readonly HeldPhases _held;

    public GossipMetrics(IMeterFactory meters, PhaseGossip gossip)
    {
        _held = gossip.Held;
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge("bloom.phases.coherence", () => Measure(merge => (double)merge.Coherence), "1",
            "Coherence of the merged phases for the next block; z_c is 0.8660254. Absent without a merge, for example without peers: "
            + "use the miner's coherence then.");
        meter.CreateObservableGauge("bloom.phases.contributors", () => Measure(merge => merge.Contributors), "{contributor}",
            "Peers and miners whose phases are in the merge for the next block.");
    }

    private IEnumerable<Measurement<T>> Measure<T>(Func<MergedPhases, T> of)
        where T : struct => _held.Working is { } merge ? [new Measurement<T>(of(merge))] : [];
}
