using System.Diagnostics.CodeAnalysis;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Facts;

namespace BloomCoin.Client;

/// <summary>Submits transactions.</summary>
public interface ITransactionsClient
{
    /// <summary>
    /// Submits transactions and returns a verdict for each, in the same order. An accepted transaction is stored durably. Submitting one
    /// again is harmless, also when it is already in a block; <see cref="SubmitVerdicts.IsHeld"/> is true in both cases.
    /// </summary>
    /// <param name="transactions">At most 1000, of at most 100 000 bytes each.</param>
    /// <param name="cancellation">Ends the wait; the node may still accept the transactions.</param>
    Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation = default);
}

/// <inheritdoc cref="ITransactionsClient"/>
/// <remarks>
/// The node must receive a whole call before it can refuse it. So an application's further payments wait here, and are dropped if their
/// caller leaves. The HTTP API limits its requests itself, and its silo gathers them.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never used holds no resource.")]
internal sealed class TransactionsClient(IGrainFactory grains, NodeCalls calls, IGatheredSubmissions? gathered = null)
    : ITransactionsClient
{
    /// <summary>The most calls in flight with one transaction, and with more.</summary>
    public const int MaxSingles = 128, MaxBatches = 16;

    private readonly SemaphoreSlim _singles = new(MaxSingles), _batches = new(MaxBatches);

    private IMempoolGrain Mempool => field ??= grains.GetGrain<IMempoolGrain>(0);

    public Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation = default)
    {
        if (calls.IsInSilo)
            return calls.Retry(() => gathered?.Submit(transactions, cancellation) ?? Mempool.Submit(transactions, null), cancellation);
        var report = SubmitInTurn(transactions, cancellation);
        report.Ignore();   // it may fail after its caller has left
        return report.WaitAsync(cancellation);
    }

    /// <remarks>A cancelled call is not repeated, but keeps its place until the node has answered.</remarks>
    private async Task<SubmitReport> SubmitInTurn(TransactionBatch transactions, CancellationToken cancellation)
    {
        var places = transactions.Split().Count > 1 ? _batches : _singles;
        await places.WaitAsync(cancellation);
        try
        {
            return await calls.Retry(Call, CancellationToken.None);
        }
        finally
        {
            places.Release();
        }

        Task<SubmitReport> Call() => cancellation.IsCancellationRequested
            ? Task.FromCanceled<SubmitReport>(cancellation)
            : Mempool.Submit(transactions, source: null);
    }
}

/// <summary>Interprets verdicts.</summary>
public static class SubmitVerdicts
{
    /// <summary>
    /// Returns whether the node has the transaction, pending or in a block. This includes a transaction that the node already had, because
    /// the answer to an earlier attempt may have been lost.
    /// </summary>
    public static bool IsHeld(this SubmitVerdict verdict) =>
        verdict.Outcome is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld or SubmitOutcome.Confirmed;

    /// <summary>
    /// Returns the <see cref="Api.RefusalCause"/> of a rejection that another node or a later block may not make; otherwise null.
    /// </summary>
    internal static string? FindCause(this SubmitVerdict verdict) =>
        verdict.HasMissingInput() ? Api.RefusalCause.MissingInput : verdict.HasWrongSigners ? Api.RefusalCause.WrongSigners : null;

    /// <summary>
    /// Explains a rejection in one line: the broken rule or the mempool's reason, followed by the node's own explanation.
    /// </summary>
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

/// <summary>Finds the block that has made a submitted transaction invalid.</summary>
internal static class Rivals
{
    /// <summary>Submits a transaction, and returns its verdict with the block of its rival, if it has one.</summary>
    /// <remarks>
    /// A verdict names only a height, and a reorganisation can replace that block before it is read. A payer signs anew when the block is
    /// final, so such a block counts only if a verdict after the read names the same height.
    /// </remarks>
    public static async Task<(SubmitVerdict Verdict, BlockPlaceFacts? Rival)> SubmitOne(
        this IBloomClient node, ReadOnlyMemory<byte> transaction, CancellationToken cancellation)
    {
        for (BlockPlaceFacts? final = null; ;)
        {
            var verdict = (await node.Transactions.Submit(TransactionBatch.Of([transaction]), cancellation)).Verdicts[0];
            if (verdict.RivalHeight is not { } height) return (verdict, null);
            if (height == final?.Height) return (verdict, final);
            if (await node.Chain.ListBlocks(height, 1, cancellation) is not [var block]) return (verdict, null);
            var rival = BlockPlaceFacts.Of(height, block.Header, block.Confirmations);
            if (block.Confirmations is { IsFinal: false }) return (verdict, rival);
            final = rival;
        }
    }
}
