using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Restore;

/// <summary>A restored chain differs from what the network's file, its votes and its blocks imply. The node must not work on it.</summary>
/// <param name="difference">The first difference.</param>
public sealed class RestoredChainException(string difference) : StorageException(
    $"the restored chain is wrong: {difference}. Compare the network's file with that of other nodes, and restore another backup "
    + "or let the node sync from empty storage");
