using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Replica;

/// <summary>The outputs of a <see cref="ChainReplica"/>, and its questions. A method without a task must neither wait nor fail.</summary>
internal interface IReplicaHost
{
    /// <summary>Passes a stored tip to the mempool and the gateways. Must not fail.</summary>
    Task PublishTip(TipChange change);

    /// <summary>Passes a stored step of finality to the miners and the clients.</summary>
    void PublishFinality(FinalityChange change);

    void SendVotes(VoteNews news);

    /// <summary>Sends a proposal that has got a new approval to all peers, except to the connection <paramref name="source"/>.</summary>
    void SendApprovals(Proposal proposal, Guid? source);

    /// <summary>Lets the sync fetch a block, even if it is not better than the tip.</summary>
    void Fetch(BlockId block);

    /// <summary>Lets the sync ask the other sealers for a block, even if it is on nobody's best chain.</summary>
    void FetchFromSealers(Hash256 block);

    /// <summary>Lets the sync examine the chains of all peers again.</summary>
    void ExaminePeers();

    /// <summary>Lets the gateways report their peers to the sync now, instead of within two seconds.</summary>
    void RequestReports();

    /// <summary>Returns what the sync knows of the peers.</summary>
    Task<SyncStatus> ReadSync();

    /// <summary>Returns whether the address book has other nodes.</summary>
    Task<bool> HasAddresses();

    /// <summary>Returns whether payments wait for a block.</summary>
    Task<bool> HasPayments();

    /// <summary>Makes a call after a delay, and again after each pause that the call returns, until the replica ends.</summary>
    void Repeat(TimeSpan delay, Func<CancellationToken, Task<TimeSpan>> call);

    /// <summary>Ends the replica, because another one has taken over the store.</summary>
    void End(SupersededException reason);
}
