using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>A transaction in the pool, with its links to the others.</summary>
/// <param name="transaction">The transaction. Its bytes must not be a view of a larger array, which would stay in memory.</param>
/// <param name="fee">The fee in units: the sum of the inputs less that of the outputs.</param>
/// <param name="received">The time of arrival.</param>
/// <param name="isLocal">True if a client of this node sent it.</param>
internal sealed class PooledTransaction(Transaction transaction, ulong fee, DateTimeOffset received, bool isLocal)
{
    /// <summary>
    /// The fixed memory of an entry, in bytes: this object, the transaction object, and its places in the indexes and lists. PoolMemoryTests measures
    /// less.
    /// </summary>
    private const int EntryCost = 556;

    /// <summary>The memory of an input beside its serialized bytes: 56 bytes parsed, and its place in the index of spent outputs.</summary>
    private const int InputCost = 192;

    /// <summary>The memory of an output beside its serialized bytes: the parsed form has the same size, and its place in the index by owner has 72 bytes.</summary>
    private const int OutputCost = TransactionOutput.Length + 72;

    /// <summary>The memory of a claim, with its place in the index of claims.</summary>
    private const int ClaimCost = 128;

    public Transaction Transaction => transaction;

    /// <summary>Its claim; null if it has no mark.</summary>
    public PayerClaim? Claim { get; init; }

    /// <summary>The address whose signers it sets; null if it has no record.</summary>
    public Hash256? Changes => SignerRecord.IsIn(transaction) ? Claim?.Payer : null;

    public VerifiedSigners Signers { get; init; }

    public Hash256 Id => transaction.Id;

    public ulong Fee => fee;

    /// <summary>The serialized size, in bytes.</summary>
    public int Length => transaction.Bytes.Length;

    /// <summary>Whether a TX message can carry it. An undone block can return larger transactions to the pool.</summary>
    public bool IsRelayed => Length <= MempoolLimits.MaxTransactionLength;

    /// <summary>The memory that the entry takes, in bytes.</summary>
    public long Cost { get; } = transaction.Bytes.Length + EntryCost + (Mark.Of(transaction) is null ? 0 : ClaimCost)
        + ((long)transaction.Inputs.Count * InputCost) + ((long)transaction.Outputs.Count * OutputCost);

    public DateTimeOffset Received => received;

    public bool IsLocal => isLocal;

    /// <summary>True if another node may hold a transaction that spends one of the same outputs. A block can then contain that one instead.</summary>
    public bool IsContested { get; set; }

    /// <summary>The lowest height of a block that may contain it, by its locktime and the coinbases that it spends.</summary>
    public int ValidFrom { get; init; }

    /// <summary>The position in the order of arrival. Assigned by the pool.</summary>
    public long Arrival { get; set; }

    /// <summary>The transactions in the pool whose outputs it spends, each once.</summary>
    public List<PooledTransaction> Parents { get; } = [];

    /// <summary>The transactions in the pool that spend its outputs, each once.</summary>
    public List<PooledTransaction> Children { get; } = [];
}

/// <summary>Orders by fee per byte, highest first; equal rates by arrival, earliest first. Compares exactly, without division.</summary>
internal sealed class FeeRateOrder : IComparer<PooledTransaction>
{
    public static readonly FeeRateOrder BestFirst = new();

    public int Compare(PooledTransaction? x, PooledTransaction? y)
    {
        var (left, right) = ((UInt128)x!.Fee * (uint)y!.Length, (UInt128)y.Fee * (uint)x.Length);
        return left == right ? x.Arrival.CompareTo(y.Arrival) : right.CompareTo(left);
    }
}
