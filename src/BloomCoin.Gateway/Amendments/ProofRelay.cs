using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Votes;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Amendments;

/// <summary>Exchanges the proofs of amendments with peers (spec/amendments 3).</summary>
/// <remarks>
/// The proofs come from the definition of this silo, so serving them calls no grain. Only a valid proof that fits that definition reaches
/// the chain, and the definition shows when the chain has adopted it.
/// </remarks>
internal sealed class ProofRelay(GatewayContext context, SessionRegistry sessions, VoteRelay votes) : IPeerFeature
{
    /// <summary>The time after which a proof that the chain has not adopted is passed to it again.</summary>
    public static readonly TimeSpan OfferAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>The most proofs that are remembered as valid. Only one fits a definition, unless a quorum lies.</summary>
    private const int MaxVerified = 4;

    private readonly PeerState<PeerProofs> _peers = new(peer => new PeerProofs(peer));
    private readonly RecentMap<Hash256, Offer> _verified = new(MaxVerified);
    private readonly Lock _lock = new();

    /// <summary>The height of the last stop block whose proof peers were sent, or that the node had at its start.</summary>
    private int _pushed = context.Network.Definition?.Amendments is [.., var last] ? last.Height : 0;

    private int _turn;

    private IReadOnlyList<AmendmentProof> Adopted => context.Network.Definition?.Amendments ?? [];

    private IEnumerable<PeerSession> Peers => sessions.AllEstablished.Where(peer => peer.KnowsAmendments);

    public void Register(MessageTable messages)
    {
        messages.Add(_peers);
        messages.OnRequest<AmendmentMessage>(OnProof);
        messages.OnRequest<GetAmendmentMessage>(OnQuestion);

        // Strangers can connect in any number, so they get no more memory than for any other frame.
        messages.Filter(MessageType.Amendment, (peer, length, _) => length <= ReceiveBuffer.Ahead || peer.IsChosen);
    }

    public void OnEstablished(PeerSession peer)
    {
        if (peer.KnowsAmendments) _peers[peer].Ask();
    }

    public void OnRedefined()
    {
        PushNew();
        foreach (var peer in Peers)
        {
            if (peer.IsChosen) _peers[peer].Ask();
            else _peers[peer].AskIfDue();
        }
    }

    /// <remarks>A peer that a new definition dismisses gets the proof here at the latest, before its connection is closed.</remarks>
    public void CheckDeadlines(PeerSession peer)
    {
        if (!peer.KnowsAmendments) return;
        PushNew();
        _peers[peer].AskIfDue();
    }

    /// <summary>Asks one peer after the other while the chain has a stop block that is not final.</summary>
    public void Beat()
    {
        if (votes.View?.NeedsProof == true && votes.Close.Where(peer => peer.KnowsAmendments).ToList() is { Count: > 0 } peers)
            _peers[peers[_turn = (_turn + 1) % peers.Count]].Ask();
    }

    private void OnQuestion(PeerSession peer, GetAmendmentMessage asked)
    {
        if (!peer.KnowsAmendments) return;
        var height = asked.Height;
        _peers[peer].NoteShown(height);
        if (Adopted.FirstOrDefault(proof => proof.Height > height) is { } next) peer.Answers.Add(new ProofAnswer(peer, next));
    }

    private void OnProof(PeerSession peer, AmendmentMessage message)
    {
        if (!peer.KnowsAmendments) return;
        try
        {
            var proof = AmendmentProof.Read(message.Payload);
            if (FindFault(peer, proof) is { } fault) peer.Violate(MessageType.Amendment, ViolationKind.InvalidAmendment, fault);
            else _peers[peer].NoteDelivered(proof);
        }
        catch (FormatException fault)
        {
            peer.Violate(MessageType.Amendment, ViolationKind.InvalidAmendment, fault.Message);
        }
    }

    /// <summary>Passes a proof to the chain if it is new, fits the definition and is valid. Returns why no honest peer sends it.</summary>
    private string? FindFault(PeerSession peer, AmendmentProof proof)
    {
        var network = context.Network.Definition!;
        if (proof.Amendment.Genesis != context.Network.GenesisHash || votes.View?.KnowsAmendments == false) return null;
        if (network.Amendments.Any(adopted => adopted.Block == proof.Block)) return null;
        if (AmendmentRules.Apply(network, proof) is null)
        {
            peer.NoteOtherDefinition();   // this node may lack an earlier proof
            return null;
        }

        Offer? known;
        lock (_lock) _verified.TryGetValue(proof.Block, out known);
        if (known is null && AmendmentRules.FindFault(proof, context.Network, SignatureCheck.Verifies) is { } fault)
            return ReferenceEquals(network, context.Network.Definition) ? fault : null;

        lock (_lock)
        {
            if (_verified.TryGetValue(proof.Block, out var last)
                && (!last.Call.IsCompleted || context.Time.GetElapsedTime(last.At) < OfferAgainAfter)) return null;
            var valid = known?.Proof ?? proof;   // another copy can have forged commits
            _verified.Set(proof.Block, new Offer(valid, context.Time.GetTimestamp(), Add(valid)));
        }

        return null;
    }

    private async Task Add(AmendmentProof proof)
    {
        try
        {
            await context.Grains.GetGrain<IAmendmentGrain>(0).AddProof(proof);
        }
        catch (Exception exception)
        {
            context.Log.AmendmentsUnavailable(exception);
        }
    }

    /// <summary>Sends the proofs that were adopted since the last call to all peers.</summary>
    private void PushNew()
    {
        using var locked = _lock.EnterScope();
        if (Adopted is not [.., var last] adopted || last.Height == _pushed) return;
        foreach (var proof in adopted.Where(proof => proof.Height > _pushed))
        {
            var frame = new ConstantFrame(MessageType.Amendment, proof.Bytes);
            foreach (var peer in Peers) _peers[peer].Push(proof, frame);
        }

        _pushed = last.Height;
    }

    /// <summary>A valid proof, and when it was last passed to the chain.</summary>
    private sealed record Offer(AmendmentProof Proof, long At, Task Call);

    private sealed record ProofAnswer(PeerSession Peer, AmendmentProof Proof) : IAnswer
    {
        public SendLane Lane => SendLane.Chain;

        public async Task Send()
        {
            await Peer.Connection.WaitForRoom();
            Peer.Send(new AmendmentMessage(Proof.Bytes.Span));
        }
    }
}
