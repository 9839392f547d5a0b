using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Exchanges the proofs of amendments with peers (spec/amendments 3).</summary>
/// <remarks>
/// The proofs come from the definition of this silo, so serving them calls no grain. Only a valid proof that fits that definition reaches
/// the chain, and the definition shows when the chain has adopted it.
/// </remarks>
public sealed class ProofRelay(IRelayHost host, VoteRelay votes)
{
    /// <summary>The time after which a proof that the chain has not adopted is passed to it again.</summary>
    public static readonly TimeSpan OfferAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>The seconds between two questions for the proof of an entry that the node has only from its file.</summary>
    public const int SearchPeriod = 10;

    /// <summary>The most proofs that are remembered as valid. Only one fits a definition, unless a quorum lies.</summary>
    private const int MaxVerified = 4;

    private readonly RecentMap<Hash256, Offer> _verified = new(MaxVerified);
    private readonly Lock _lock = new();

    /// <summary>The height of the last stop block whose proof peers were sent, or that the node had at its start.</summary>
    private int _pushed = host.Network.Definition?.Amendments is [.., var last] ? last.Height : 0;

    private int _turn, _beats;

    private IReadOnlyList<AmendmentProof> Adopted => host.Network.Definition?.Amendments ?? [];

    private IEnumerable<RelayPeer> Peers => host.Peers.Where(peer => peer.KnowsAmendments);

    public void OnRedefined()
    {
        PushNew();
        foreach (var peer in Peers)
        {
            if (peer.Rank.IsChosen()) peer.Proofs.Ask();
            else peer.Proofs.AskIfDue();
        }
    }

    /// <remarks>A peer that a new definition dismisses gets the proof here at the latest, before its connection is closed.</remarks>
    public void CheckDeadlines(RelayPeer peer)
    {
        if (!peer.KnowsAmendments) return;
        PushNew();
        peer.Proofs.AskIfDue();
    }

    /// <summary>Asks one peer after the other while the chain has a stop block that is not final, or a proof may have been lost.</summary>
    public void Beat()
    {
        var isDue = votes.View?.NeedsProof == true
            || (++_beats % SearchPeriod == 0 && host.Network.Definition?.Changes.Count(entry => entry.Parent is not null) > Adopted.Count);
        if (isDue && votes.Audience.SingleVotePeers.Where(peer => peer.KnowsAmendments).ToList() is { Count: > 0 } peers)
            peers[_turn = (_turn + 1) % peers.Count].Proofs.Ask();
    }

    public void OnQuestion(RelayPeer peer, GetAmendmentMessage asked)
    {
        if (!peer.KnowsAmendments) return;
        var height = asked.Height;
        peer.Proofs.NoteShown(height);
        if (Adopted.FirstOrDefault(proof => proof.Height > height) is not { } next) return;
        peer.Answer(MessageType.Amendment, () =>
        {
            peer.Send(new AmendmentMessage(next.Bytes.Span));
            return Task.CompletedTask;
        });
    }

    public void OnProof(RelayPeer peer, AmendmentMessage message)
    {
        if (!peer.KnowsAmendments) return;
        try
        {
            var proof = AmendmentProof.Read(message.Payload);
            if (FindFault(peer, proof) is { } fault) peer.Violate(MessageType.Amendment, fault);
            else peer.Proofs.NoteDelivered(proof);
        }
        catch (FormatException fault)
        {
            peer.Violate(MessageType.Amendment, fault.Message);
        }
    }

    /// <summary>Passes a proof to the chain if it is new, fits the definition and is valid. Returns why no honest peer sends it.</summary>
    private string? FindFault(RelayPeer peer, AmendmentProof proof)
    {
        var network = host.Network.Definition!;
        if (proof.Amendment.Genesis != host.Network.GenesisHash) return null;
        if (network.Amendments.Any(adopted => adopted.Block == proof.Block)) return null;
        if (AmendmentRules.Apply(network, proof) is null)
        {
            peer.NoteOtherDefinition();   // this node may lack an earlier proof
            return null;
        }

        Offer? known;
        lock (_lock) _verified.TryGetValue(proof.Block, out known);
        if (known is null && AmendmentRules.FindFault(proof, host.Network, host.Verifies) is { } fault)
            return ReferenceEquals(network, host.Network.Definition) ? fault : null;

        lock (_lock)
        {
            if (_verified.TryGetValue(proof.Block, out var last)
                && (!last.Call.IsCompleted || host.Time.GetElapsedTime(last.At) < OfferAgainAfter)) return null;
            var valid = known?.Proof ?? proof;   // another copy can have forged commits
            _verified.Set(proof.Block, new Offer(valid, host.Time.GetTimestamp(), Add(valid)));
        }

        return null;
    }

    private async Task Add(AmendmentProof proof)
    {
        try
        {
            await host.AddProof(proof);
        }
        catch (Exception exception)
        {
            host.Log.AmendmentsUnavailable(exception);
        }
    }

    /// <summary>Sends the proofs that were adopted since the last call to all peers.</summary>
    private void PushNew()
    {
        using var locked = _lock.EnterScope();
        if (Adopted is not [.., var last] adopted || last.Height == _pushed) return;
        foreach (var proof in adopted.Where(proof => proof.Height > _pushed))
        {
            var frame = new SharedMessage(MessageType.Amendment, proof.Bytes);
            foreach (var peer in Peers) peer.Proofs.Push(proof, frame);
        }

        _pushed = last.Height;
    }

    /// <summary>A valid proof, and when it was last passed to the chain.</summary>
    private sealed record Offer(AmendmentProof Proof, long At, Task Call);
}
