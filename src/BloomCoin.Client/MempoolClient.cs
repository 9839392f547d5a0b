using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Queries pending transactions.</summary>
public interface IMempoolClient
{
    /// <summary>Returns the size of the mempool and its transactions with the highest fee rates.</summary>
    /// <param name="count">1 to 1000.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<MempoolView> List(int count, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the first of the requested transactions that fit <paramref name="maxBytes"/>, and at least one. Those that are not pending are
    /// reported as missing.
    /// </summary>
    /// <param name="txids">1 to 1000 txids.</param>
    /// <param name="maxBytes">The answer ends with the transaction that reaches this size.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<TransactionAnswer> Find(IReadOnlyList<Hash256> txids, int maxBytes, CancellationToken cancellation = default);

    /// <summary>Returns for each output whether a pending transaction spends it. A payment that spends it too would be rejected.</summary>
    /// <param name="outputs">At most 1000 outputs.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<bool[]> FindSpent(OutPoint[] outputs, CancellationToken cancellation = default);

    /// <summary>
    /// Returns for each txid whether it is a pending transaction that can still be lost, because another node has accepted one that spends the same output.
    /// A node learns this about a second after it has accepted the transaction.
    /// </summary>
    /// <param name="txids">At most 1000 txids.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<bool[]> FindContested(Hash256[] txids, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the txids of up to 500 transactions that pay an address, those with the largest amounts. <see cref="PaymentFollowing.FollowPayments"/> also says
    /// what becomes of them.
    /// </summary>
    Task<Hash256[]> FindPaying(Hash256 address, CancellationToken cancellation = default) => throw new NotSupportedException("this client does not find payments to an address");
}

/// <inheritdoc cref="IMempoolClient"/>
internal sealed class MempoolClient(IGrainFactory grains, NodeCalls calls) : IMempoolClient
{
    private IMempoolGrain Mempool => field ??= grains.GetGrain<IMempoolGrain>(0);

    public Task<MempoolView> List(int count, CancellationToken cancellation = default) => calls.Retry(() => Mempool.List(count), cancellation);

    public Task<TransactionAnswer> Find(IReadOnlyList<Hash256> txids, int maxBytes, CancellationToken cancellation = default)
    {
        var blob = Hash256.Join([.. txids]);
        return calls.Retry(() => Mempool.Find(blob, maxBytes), cancellation);
    }

    public Task<bool[]> FindSpent(OutPoint[] outputs, CancellationToken cancellation = default) => calls.Retry(() => Mempool.FindSpent(outputs), cancellation);

    public async Task<bool[]> FindContested(Hash256[] txids, CancellationToken cancellation = default)
    {
        try
        {
            return await calls.Retry(() => Mempool.FindContested(txids), cancellation);
        }
        catch (TypeLoadException)
        {
            return new bool[txids.Length];   // during an upgrade: the mempool is on a silo of an earlier build, which does not know this call
        }
    }

    public async Task<Hash256[]> FindPaying(Hash256 address, CancellationToken cancellation = default)
    {
        try
        {
            return await calls.Retry(() => Mempool.FindPaying(address), cancellation);
        }
        catch (TypeLoadException)
        {
            return [];   // as above
        }
    }
}

/// <summary>Submits transactions.</summary>
public interface ITransactionsClient
{
    /// <summary>
    /// Submits transactions and returns a verdict for each, in the same order. An accepted transaction is stored durably. Submitting one again is
    /// harmless, also when it is already in a block; <see cref="SubmitVerdicts.IsHeld"/> is true in both cases.
    /// </summary>
    /// <param name="transactions">At most 1000, of at most 100 000 bytes each.</param>
    /// <param name="cancellation">Ends the wait; the node may still accept the transactions.</param>
    Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation = default);
}

/// <inheritdoc cref="ITransactionsClient"/>
internal sealed class TransactionsClient(IGrainFactory grains, NodeCalls calls) : ITransactionsClient
{
    private IMempoolGrain Mempool => field ??= grains.GetGrain<IMempoolGrain>(0);

    public Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation = default) =>
        calls.Retry(() => Mempool.Submit(transactions, source: null), cancellation);
}

/// <summary>Interprets verdicts.</summary>
public static class SubmitVerdicts
{
    /// <summary>
    /// Returns whether the node has the transaction, pending or in a block. This includes a transaction that the node already had, because the
    /// answer to an earlier attempt may have been lost.
    /// </summary>
    public static bool IsHeld(this SubmitVerdict verdict) =>
        verdict.Outcome is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld or SubmitOutcome.Confirmed;

    /// <summary>Explains a rejection in one line: the broken rule or the mempool's reason, followed by the node's own explanation.</summary>
    public static string Explain(this SubmitVerdict verdict) => verdict.Outcome switch
    {
        SubmitOutcome.Invalid => $"it breaks rule {verdict.Rule}: {verdict.Reason}",
        SubmitOutcome.Conflict => $"it conflicts with a pending transaction: {verdict.Reason}",
        SubmitOutcome.FeeTooLow => $"its fee is too low: {verdict.Reason}",
        SubmitOutcome.NotRelayed => $"peers would not relay it: {verdict.Reason}",
        SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld => "it is pending",
        SubmitOutcome.Confirmed => FormattableString.Invariant($"it is already in block {verdict.Height}"),
        _ => $"{verdict.Outcome}: {verdict.Reason}",
    };
}
