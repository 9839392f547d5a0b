using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Passes the approvals of peers to the chain, and those that it keeps to other peers (spec/amendments 3).</summary>
/// <remarks>
/// New approvals are pushed. Peers take turns in getting all open proposals again, which repairs what they have lost or dropped.
/// </remarks>
public sealed class ApprovalRelay(IRelayHost host, VoteRelay votes)
{
    /// <summary>
    /// The most calls that wait for the chain, and those that a key has beyond them. Further approvals are dropped, and their senders
    /// repeat them.
    /// </summary>
    public const int MaxInFlight = 100, InFlightPerKey = 4;

    /// <summary>The most peers that get the open proposals again in one second.</summary>
    public const int MaxRepeats = 16;

    /// <summary>The least time after which a peer gets them again.</summary>
    public static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(10);

    /// <summary>The most proposals that the chain keeps: four of each sealer.</summary>
    private const int MaxOpen = 4 * NetworkDefinition.MaxSealers;

    private readonly SeenVotes _seen = new(host.Time);
    private readonly Lock _lock = new();
    private readonly CallsInFlight _inFlight = new(MaxInFlight, InFlightPerKey);

    /// <summary>The open proposals. Replaced, never modified.</summary>
    private volatile OpenProposal[] _open = [];

    /// <summary>Their <see cref="FinalityView.ProposalsVersion"/>; null if approvals were pushed since they were read.</summary>
    private int? _version = 0;

    private Task _reading = Task.CompletedTask;

    public void OnEstablished(RelayPeer peer)
    {
        if (peer.KnowsAmendments && _open.Length > 0) Repeat(peer);
    }

    /// <summary>Sends a proposal that has got a new approval to all peers, except to the connection that delivered it.</summary>
    public void OnNews(Proposal approved, Guid? source)
    {
        var news = new OpenProposal(approved);
        lock (_lock)
        {
            _open = [.. _open.Where(other => other.Proposal.Amendment.Id != approved.Amendment.Id).Take(MaxOpen - 1), news];
            _version = null;
        }

        // A sealer that lies can approve new amendments without end, so pushes leave enough of a peer's limit for a repetition.
        foreach (var peer in host.Peers.Where(peer => peer.KnowsAmendments && peer.Id != source))
        {
            if (peer.Limits.Available(MessageType.Approvals) > MaxOpen && TryReserve(peer)) peer.Send(news.Frame);
        }
    }

    public void Beat()
    {
        if (votes.View is { } view && _reading.IsCompleted) _reading = Read(view.ProposalsVersion);
        if (_open.Length == 0) return;
        var due = host.Peers.Where(peer => peer.KnowsAmendments)
            .Where(peer => peer.LastProposals is not { } last || host.Time.GetElapsedTime(last) >= RepeatAfter)
            .OrderByDescending(peer => peer.Rank == PeerRank.Sealer).ThenBy(peer => peer.LastProposals);
        foreach (var peer in due.Take(MaxRepeats)) Repeat(peer);
    }

    public void OnApprovals(RelayPeer peer, ApprovalsMessage message)
    {
        if (!peer.KnowsAmendments) return;
        Proposal received;
        try
        {
            received = Proposal.Read(message.Payload);
        }
        catch (FormatException fault)
        {
            peer.Violate(MessageType.Approvals, fault.Message);
            return;
        }

        if (!Counts(received)) return;
        if (_seen.FindUnverified(received) is { } fresh && !AmendmentRules.IsSigned(fresh, host.Verifies))
            peer.Violate(MessageType.Approvals, "the signature of an approval is wrong");
        else if (_seen.Record(received) && !IsOpen(received))
            _ = Count(received, peer);
    }

    private bool Counts(Proposal proposal) => AmendmentRules.Screen(
        proposal, AmendmentRules.FindList(host.Network.Definition), host.Network.GenesisHash, host.Time.GetUtcNow()) is null;

    /// <summary>Returns whether the chain is known to have all these approvals.</summary>
    private bool IsOpen(Proposal received) =>
        Array.Exists(_open, open => open.Proposal.Amendment.Id == received.Amendment.Id && !received.Keys.Except(open.Proposal.Keys).Any());

    private async Task Count(Proposal received, RelayPeer source)
    {
        var party = Party.Of(source.Rank, source.Key);
        if (!_inFlight.TryBegin(party)) return;
        try
        {
            await host.AddApprovals(received, source.Id);
        }
        catch (Exception exception)
        {
            host.Log.AmendmentsUnavailable(exception);
        }
        finally
        {
            _inFlight.End(party);
        }
    }

    /// <summary>Reads the open proposals if they have changed. A push can be lost, and a chain that moves keeps only its own.</summary>
    private async Task Read(int version)
    {
        lock (_lock)
        {
            if (_version == version) return;
            _version = version;
        }

        try
        {
            _open = Array.ConvertAll(await host.ReadProposals(), open => new OpenProposal(open));
        }
        catch (Exception exception)
        {
            lock (_lock) _version = null;
            host.Log.AmendmentsUnavailable(exception);
        }
    }

    private void Repeat(RelayPeer peer)
    {
        peer.LastProposals = host.Time.GetTimestamp();
        var proposals = _open.Where(open => Counts(open.Proposal)).OrderByDescending(open => open.Proposal.Approvals.Count);
        foreach (var open in proposals.TakeWhile(_ => TryReserve(peer))) peer.Send(open.Frame);
    }

    private static bool TryReserve(RelayPeer peer) => peer.GetQueueLoad(0) < 0.25 && peer.Limits.TryTake(MessageType.Approvals);

    private sealed record OpenProposal(Proposal Proposal)
    {
        public SharedMessage Frame { get; } = new SharedMessage(MessageType.Approvals, Proposal.ToArray());
    }
}
