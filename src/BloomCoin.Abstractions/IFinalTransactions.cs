using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>Waits for transactions to become final. A service of each silo, which reads each final block once for all callers.</summary>
/// <remarks>
/// Each answer rests on a read of the store that began after its call. Calls throw <see cref="StoreUnavailableException"/>.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IFinalTransactions
{
    /// <summary>The longest wait, which leaves time for the answer within the limit of a request.</summary>
    const int MaxSeconds = 8;

    /// <summary>Returns a transaction as soon as it is final; null after <paramref name="longest"/>, and when the silo stops.</summary>
    Task<FinalTransaction?> Wait(Hash256 txid, TimeSpan longest, ReceiptNeed receipt, CancellationToken cancellation);

    /// <summary>Returns a transaction that is final now; null for any other.</summary>
    /// <param name="txid">The transaction.</param>
    /// <param name="receipt">The kind of receipt.</param>
    /// <param name="permit">Used if the receipt needs a block that no earlier caller has had read.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<FinalTransaction?> Find(Hash256 txid, ReceiptNeed receipt, ReadPermit permit, CancellationToken cancellation);

    /// <summary>Returns the outputs that a final transaction spends; null if the caller must read them alone.</summary>
    Task<TransactionOutput?[]?> ReadSpent(FinalTransaction final, CancellationToken cancellation);
}

/// <summary>Runs a long read as soon as the caller's limits allow it, or throws a refusal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public delegate Task ReadPermit(Func<Task> read);

/// <summary>Which receipt a caller wants with a final transaction.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ReceiptNeed
{
    None,

    /// <summary>One that has a source only on a public network.</summary>
    Usual,

    WithSource,
}

/// <summary>A transaction in a final block.</summary>
/// <param name="Found">The transaction and its block.</param>
/// <param name="Receipt">The parts of its receipt; null unless they were wanted and at hand. The store may have a receipt anyway.</param>
[GenerateSerializer, Immutable, Alias("ledger.final-transaction.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FinalTransaction([property: Id(0)] FoundTransaction Found, [property: Id(1)] ReceiptParts? Receipt)
{
    /// <summary>Its fee in units; null after a wait, and if it was not at hand.</summary>
    [Id(2)]
    public ulong? Fee { get; init; }
}

/// <summary>What a receipt has beside its transaction (spec/payments 6).</summary>
/// <param name="Genesis">The genesis hash.</param>
/// <param name="Index">The position of the transaction in its block.</param>
/// <param name="Path">The neighbour on each level of the merkle tree, from the txid up.</param>
/// <param name="Headers">The header of the block, and those after it up to the block with the votes.</param>
/// <param name="Votes">The votes.</param>
/// <param name="Source">The transaction that the first input spends; null if the receipt does not disclose it.</param>
[GenerateSerializer, Immutable, Alias("ledger.receipt-parts.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReceiptParts(
    [property: Id(0)] Hash256 Genesis,
    [property: Id(1)] int Index,
    [property: Id(2)] Hash256[] Path,
    [property: Id(3)] byte[][] Headers,
    [property: Id(4)] ReceiptVotes Votes,
    [property: Id(5)] byte[]? Source);
