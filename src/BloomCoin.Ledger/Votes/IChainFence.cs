using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>Writes the best chain only while the store is as this writer has left it.</summary>
internal interface IChainFence
{
    /// <summary>Returns whether the store's tip is the given one, and this writer still the only one.</summary>
    Task<bool> IsAt(ChainTip tip);

    /// <summary>Returns whether the store is in another place than at the last comparison.</summary>
    Task<bool> HasMoved();

    /// <summary>Appends blocks; false if the store's tip is another one.</summary>
    Task<bool> Append(ChainTip expected, IReadOnlyList<StoredBlock> blocks);

    /// <summary>Makes the branch of some blocks the best chain, and returns the fork; null if the store's tip is another one.</summary>
    Task<int?> Reorganise(ChainTip expected, IReadOnlyList<StoredBlock> blocks);
}
