using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Votes;
using BloomCoin.Keys;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Amendments;

/// <summary>Passes the approvals of peers to the chain, and those that it keeps to other peers (spec/amendments 3).</summary>
/// <remarks>
/// New approvals are pushed. Peers take turns in getting all open proposals again, which repairs what they have lost or dropped.
/// </remarks>
internal sealed class ApprovalRelay(GatewayContext context, SessionRegistry sessions, VoteRelay votes) : IPeerFeature
{
    /// <summary>The most calls that wait for the chain. Further approvals are dropped, and their senders repeat them.</summary>
    public const int MaxInFlight = 100;

    /// <summary>The most peers that get the open proposals again in one second.</summary>
    public const int MaxRepeats = 16;

    /// <summary>The least time after which a peer gets them again.</summary>
    public static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(10);

    /// <summary>The most proposals that the chain keeps: four of each sealer.</summary>
    private const int MaxOpen = 4 * NetworkDefinition.MaxSealers;

    private readonly PeerState<PeerApprovals> _peers = new(peer => new PeerApprovals(peer));
    private readonly SeenVotes _seen = new(context.Time);
    private readonly Lock _lock = new();

    /// <summary>The open proposals. Replaced, never modified.</summary>
    private volatile OpenProposal[] _open = [];

    /// <summary>Their <see cref="FinalityView.ProposalsVersion"/>; null if approvals were pushed since they were read.</summary>
    private int? _version = 0;

    private Task _reading = Task.CompletedTask;
    private int _inFlight;

    private IAmendmentGrain Chain => context.Grains.GetGrain<IAmendmentGrain>(0);

    public void Register(MessageTable messages)
    {
        messages.Add(_peers);
        messages.OnRequest<ApprovalsMessage>(OnApprovals);
    }

    public void OnEstablished(PeerSession peer)
    {
        if (peer.KnowsAmendments && _open.Length > 0) Repeat(_peers[peer]);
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

        foreach (var peer in sessions.AllEstablished.Where(peer => peer.KnowsAmendments && peer.Connection.Id != source))
            _peers[peer].Relay(news.Frame);
    }

    public void Beat()
    {
        if (votes.View is { } view && _reading.IsCompleted) _reading = Read(view.ProposalsVersion);
        if (_open.Length == 0) return;
        var due = sessions.AllEstablished.Where(peer => peer.KnowsAmendments).Select(peer => _peers[peer])
            .Where(peer => peer.Repeated is not { } last || context.Time.GetElapsedTime(last) >= RepeatAfter)
            .OrderByDescending(peer => peer.Session.Trust.Role == KeyRole.Sealer).ThenBy(peer => peer.Repeated);
        foreach (var peer in due.Take(MaxRepeats)) Repeat(peer);
    }

    private void OnApprovals(PeerSession peer, ApprovalsMessage message)
    {
        if (!peer.KnowsAmendments) return;
        Proposal received;
        try
        {
            received = Proposal.Read(message.Payload);
        }
        catch (FormatException fault)
        {
            peer.Violate(MessageType.Approvals, ViolationKind.InvalidAmendment, fault.Message);
            return;
        }

        if (!Counts(received)) return;

        // Approvals are remembered like votes for a block that has the amendment's id as its hash.
        var amendment = received.Amendment;
        var all = new VoteSet(new Ballot(VoteKind.Commit, 1, amendment.Id, amendment.Replaces), received.Approvals);
        if (_seen.FindUnverified(all) is { } fresh
            && !AmendmentRules.IsSigned(new Proposal(amendment, fresh.Votes), SignatureCheck.Verifies))
            peer.Violate(MessageType.Approvals, ViolationKind.InvalidAmendment, "the signature of an approval is wrong");
        else if (_seen.Record(all, isQuorum: false) && !IsOpen(received) && votes.View?.KnowsAmendments != false)
            _ = Count(received, peer.Connection.Id);
    }

    private bool Counts(Proposal proposal) => AmendmentRules.Screen(
        proposal, AmendmentRules.FindList(context.Network.Definition), context.Network.GenesisHash, context.Time.GetUtcNow()) is null;

    /// <summary>Returns whether the chain is known to have all these approvals.</summary>
    private bool IsOpen(Proposal received) =>
        Array.Exists(_open, open => open.Proposal.Amendment.Id == received.Amendment.Id && !received.Keys.Except(open.Proposal.Keys).Any());

    private async Task Count(Proposal received, Guid source)
    {
        try
        {
            if (Interlocked.Increment(ref _inFlight) <= MaxInFlight) await Chain.AddApprovals(received, source);
        }
        catch (Exception exception)
        {
            context.Log.AmendmentsUnavailable(exception);
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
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
            _open = Array.ConvertAll((await Chain.GetAmendments()).Open, open => new OpenProposal(open));
        }
        catch (Exception exception)
        {
            lock (_lock) _version = null;
            context.Log.AmendmentsUnavailable(exception);
        }
    }

    private void Repeat(PeerApprovals peer) => peer.Repeat(
        _open.Where(open => Counts(open.Proposal)).OrderByDescending(open => open.Proposal.Approvals.Count).Select(open => open.Frame));

    private sealed record OpenProposal(Proposal Proposal)
    {
        public SharedFrame Frame { get; } = new ConstantFrame(MessageType.Approvals, Proposal.ToArray());
    }
}
