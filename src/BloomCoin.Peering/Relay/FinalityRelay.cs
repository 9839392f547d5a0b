namespace BloomCoin.Peering.Relay;

/// <summary>Exchanges votes, approvals and proofs between a node's replica and the peers of one gateway. It knows no socket.</summary>
public sealed class FinalityRelay
{
    public FinalityRelay(IRelayHost host)
    {
        (Votes, Ids) = (new VoteRelay(host), new NodeIdExchange(host));
        (Proofs, Approvals) = (new ProofRelay(host, Votes), new ApprovalRelay(host, Votes));
    }

    public VoteRelay Votes { get; }

    public ProofRelay Proofs { get; }

    public ApprovalRelay Approvals { get; }

    public NodeIdExchange Ids { get; }

    /// <summary>Runs one heartbeat. Must not run concurrently.</summary>
    public async Task Refresh()
    {
        await Votes.Refresh();
        await Ids.Follow(Votes.View?.NodeId);
    }

    public void OnEstablished(RelayPeer peer)
    {
        Votes.OnEstablished(peer);
        Ids.SendDue(peer);
        if (peer.KnowsAmendments) peer.Proofs.Ask();
        Approvals.OnEstablished(peer);
    }

    /// <summary>Follows a new definition of the network.</summary>
    public void OnRedefined()
    {
        Votes.OnRedefined();
        Proofs.OnRedefined();
    }

    /// <summary>Does what is due once a second.</summary>
    public void Beat()
    {
        Votes.Beat();
        Proofs.Beat();
        Approvals.Beat();
    }
}
