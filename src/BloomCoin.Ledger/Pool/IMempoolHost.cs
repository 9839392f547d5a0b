using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>What the mempool needs from the rest of the node, and where its news go.</summary>
internal interface IMempoolHost
{
    /// <summary>The height up to which votes have made the chain final; null without votes, or if the host does not know it.</summary>
    int? FinalHeight => null;

    /// <summary>Returns the tip of the chain's writer.</summary>
    ValueTask<ChainTip> ReadTip();

    /// <summary>Waits briefly while a block is slow. New payments would take the processor or the database from it. Never fails.</summary>
    Task WaitForSlowBlocks();

    /// <summary>Announces transactions to peers.</summary>
    void Announce(TransactionNews news);

    /// <summary>Publishes events to client applications.</summary>
    void Publish(NodeEvent[] events);

    /// <summary>Reports after each change of the pool whether transactions wait for a block.</summary>
    void ReportPayments(bool areWaiting);
}
