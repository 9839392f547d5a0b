using System.Collections.Concurrent;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Screens and verifies the votes of peers, and passes those that count to the chain (spec/finality 3).</summary>
/// <remarks>
/// Only signatures of sealers in charge are verified, each once, and the first wrong one ends the connection. So the chain's work depends
/// on what sealers have signed, not on how many peers send it.
/// </remarks>
/// <param name="host">The gateway.</param>
/// <param name="delivered">Called when a peer was the first to deliver a vote.</param>
internal sealed class VoteInbox(IRelayHost host, Action<RelayPeer> delivered)
{
    /// <summary>
    /// The most calls that wait for the chain, and those that a key has beyond them. Further votes are dropped, and their senders repeat
    /// them.
    /// </summary>
    // Tests: CallsInFlightTests.
    public const int MaxInFlight = 1000, InFlightPerKey = 32;

    /// <summary>The most messages with another list hash that are kept until the definition changes.</summary>
    // Memory: 13 MB of a gateway. Tests: AmendmentRelayTests.
    public const int MaxEarly = 128;

    /// <summary>Votes of new sealers often arrive just before this node has adopted their amendment.</summary>
    private readonly ConcurrentQueue<(RelayPeer Session, VoteSet Votes)> _early = [];

    private readonly CallsInFlight _inFlight = new(MaxInFlight, InFlightPerKey);

    private VoteScope Scope =>
        (host.Finality ?? new VoteScope(0, host.Network.GenesisHash, null, 0)) with { TipHeight = host.Tip.Height };

    public void OnVotes(RelayPeer session, VotesMessage message)
    {
        if (!VoteSet.TryRead(message.Payload, out var received, out var fault))
        {
            session.Violate(MessageType.Votes, fault);
            return;
        }

        if (host.Network.Definition is not { } network) return;
        DirectLinks.OnVotes(session, received);
        var scope = Scope;
        switch (scope.Screen(network, received))
        {
            case (VoteVerdict.Counts, { } votes):
                _ = Count(session, votes, scope.IsQuorum(network, votes.Ballot, votes.Keys));
                break;
            case (VoteVerdict.PastQuorum, { } votes):
                OnPastQuorum(session, votes, isRequested: session.CompleteRequest());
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
            var (network, scope) = (host.Network.Definition!, Scope);
            var (verdict, votes) = scope.Screen(network, early.Votes);
            if (verdict == VoteVerdict.Counts) _ = Count(early.Session, votes!, scope.IsQuorum(network, votes!.Ballot, votes.Keys));
            else if (verdict == VoteVerdict.OtherList) _early.Enqueue(early);
        }
    }

    private void OnOtherList(RelayPeer session, VoteSet votes, NetworkDefinition network)
    {
        session.NoteOtherDefinition();
        if (session.Rank.IsChosen()) session.OtherList = new OtherList(votes.Ballot.Height, network);
        if (!session.KnowsAmendments) return;
        _early.Enqueue((session, votes));
        if (_early.Count > MaxEarly) _early.TryDequeue(out _);
        if (!ReferenceEquals(network, host.Network.Definition)) CountEarly();
    }

    /// <summary>Verifies votes and passes them on. Does not fail.</summary>
    private async Task Count(RelayPeer session, VoteSet votes, bool isQuorum)
    {
        if (host.Seen.FindUnverified(votes) is { } unverified && !AreSigned(unverified))
        {
            session.Violate(MessageType.Votes, $"a signature for block {votes.Ballot.Height} does not verify");
            return;
        }

        var party = Party.Of(session.Rank, session.Key);
        if (!_inFlight.TryBegin(party)) return;
        try
        {
            if (host.Seen.Record(votes, isQuorum) && await host.AddVotes(votes, session.Id)) delivered(session);
        }
        catch (Exception exception)
        {
            host.Log.VotesUnavailable(exception);
        }
        finally
        {
            _inFlight.End(party);
        }
    }

    /// <summary>
    /// A quorum of commits at a height that is final. Finding out whether it contradicts the chain needs the store, so it waits among the
    /// peer's requests, of which there is a bounded number.
    /// </summary>
    private void OnPastQuorum(RelayPeer session, VoteSet votes, bool isRequested) => session.Answer(MessageType.None, async () =>
    {
        if (isRequested || !await host.IsFinal(votes.Ballot.Height, votes.Ballot.Block)) await Count(session, votes, isQuorum: true);
    });

    private bool AreSigned(VoteSet votes) => votes.Ballot.GetSignedBytes(host.Network.GenesisHash) is var signed
        && votes.Votes.All(vote => host.Verifies(vote.Key, signed, vote.Signature.Span));
}
