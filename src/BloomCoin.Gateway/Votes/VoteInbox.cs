using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Keys;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Votes;

/// <summary>Screens and verifies the votes of peers, and passes those that count to the chain (spec/finality 3).</summary>
/// <remarks>
/// Only signatures of sealers in charge are verified, each once, and the first wrong one ends the connection. So the chain's work depends
/// on what sealers have signed, not on how many peers send it.
/// </remarks>
/// <param name="context">What all sessions share.</param>
/// <param name="peers">The state of each peer.</param>
/// <param name="delivered">Called when a peer was the first to deliver a vote.</param>
internal sealed class VoteInbox(GatewayContext context, PeerState<PeerVotes> peers, Action<PeerSession> delivered)
{
    /// <summary>The most calls that wait for the chain. Further votes are dropped, and their senders repeat them.</summary>
    public const int MaxInFlight = 1000;

    /// <summary>The most messages with another list hash that are kept until the definition changes.</summary>
    public const int MaxEarly = 128;

    private readonly SeenVotes _seen = new(context.Time);

    /// <summary>Votes of new sealers often arrive just before this node has adopted their amendment.</summary>
    private readonly ConcurrentQueue<(PeerSession Session, VoteSet Votes)> _early = [];

    private int _inFlight;

    private IFinalityGrain Chain => field ??= context.Grains.GetGrain<IFinalityGrain>(0);

    private VoteScope Scope =>
        (context.Finality ?? new VoteScope(0, context.Network.GenesisHash, null, 0)) with { TipHeight = context.Tip.Height };

    public void OnVotes(PeerSession session, VotesMessage message)
    {
        if (!VoteSet.TryRead(message.Payload, out var received, out var fault))
        {
            session.Violate(MessageType.Votes, ViolationKind.InvalidVotes, fault);
            return;
        }

        if (context.Network.Definition is not { } network) return;
        var scope = Scope;
        switch (scope.Screen(network, received))
        {
            case (VoteVerdict.Counts, { } votes):
                _ = Count(session, votes, scope.IsQuorum(network, votes.Ballot, votes.Keys));
                break;
            case (VoteVerdict.PastQuorum, { } votes):
                session.Answers.Add(new PastQuorum(this, session, votes, IsRequested: peers.Find(session)?.CompleteRequest() == true));
                break;
            case (VoteVerdict.OtherList, _) when !network.Amendments.Any(proof => proof.Amendment.Replaces == received.Ballot.List):
                OnOtherList(session, received, network);
                break;
        }
    }

    /// <summary>Counts the votes that have come before their list.</summary>
    public void CountEarly()
    {
        for (var left = _early.Count; left > 0 && _early.TryDequeue(out var early); left--)
        {
            var (network, scope) = (context.Network.Definition!, Scope);
            var (verdict, votes) = scope.Screen(network, early.Votes);
            if (verdict == VoteVerdict.Counts) _ = Count(early.Session, votes!, scope.IsQuorum(network, votes!.Ballot, votes.Keys));
            else if (verdict == VoteVerdict.OtherList) _early.Enqueue(early);
        }
    }

    private void OnOtherList(PeerSession session, VoteSet votes, NetworkDefinition network)
    {
        session.NoteOtherDefinition();
        if (session.IsChosen) peers[session].OtherList = new OtherList(votes.Ballot.Height, network);
        if (!session.KnowsAmendments) return;
        _early.Enqueue((session, votes));
        if (_early.Count > MaxEarly) _early.TryDequeue(out _);
        if (!ReferenceEquals(network, context.Network.Definition)) CountEarly();
    }

    /// <summary>Verifies votes and passes them on. Does not fail.</summary>
    private async Task Count(PeerSession session, VoteSet votes, bool isQuorum)
    {
        if (_seen.FindUnverified(votes) is { } unverified && !SignatureCheck.Verifies(unverified, context.Network.GenesisHash))
        {
            session.Violate(MessageType.Votes, ViolationKind.InvalidVotes, $"a signature for block {votes.Ballot.Height} does not verify");
            return;
        }

        if (!_seen.Record(votes, isQuorum)) return;
        try
        {
            if (Interlocked.Increment(ref _inFlight) <= MaxInFlight && await Chain.AddVotes(votes, session.Connection.Id))
                delivered(session);
        }
        catch (Exception exception)
        {
            context.Log.VotesUnavailable(exception);
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }
    }

    /// <summary>
    /// A quorum of commits at a height that is final. Finding out whether it contradicts the chain needs the store, so it waits among the
    /// peer's requests, of which there is a bounded number.
    /// </summary>
    private sealed record PastQuorum(VoteInbox Inbox, PeerSession Session, VoteSet Votes, bool IsRequested) : IAnswer
    {
        public async Task Send()
        {
            if (IsRequested || !await Inbox.Chain.IsFinal(Votes.Ballot.Height, Votes.Ballot.Block))
                await Inbox.Count(Session, Votes, isQuorum: true);
        }
    }
}
