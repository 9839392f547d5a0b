using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>The best chain, read through the silo's own connection to the store. A service of each silo, and no grain.</summary>
/// <remarks>Its calls fill no cache and need no other silo. They throw <see cref="StoreUnavailableException"/>.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoredChain
{
    /// <summary>Returns the balance of an address at the tip.</summary>
    Task<Balance> ReadBalance(Hash256 address, CancellationToken cancellation);

    /// <summary>Returns consecutive blocks from a height on; none beyond the tip.</summary>
    /// <param name="start">The height of the first block.</param>
    /// <param name="count">The most blocks.</param>
    /// <param name="maxBytes">The answer ends with the block that reaches this size.</param>
    /// <param name="cancellation">Ends the query.</param>
    Task<IReadOnlyList<Block>> ReadBlocks(int start, int count, int maxBytes, CancellationToken cancellation);

    /// <summary>Returns outputs in the order given, spent or not; null for an output that is not on the best chain.</summary>
    Task<TransactionOutput?[]> ReadOutputs(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation);

    /// <summary>Returns the signers that hold after the block at a height. Addresses that have set none have no entry.</summary>
    Task<IReadOnlyDictionary<Hash256, SignerChange>> FindSigners(
        IEnumerable<Hash256> addresses, int height, CancellationToken cancellation);
}
