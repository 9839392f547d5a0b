using BloomCoin.Abstractions;
using BloomCoin.Grains.Chain;

namespace BloomCoin.Grains.Orders;

/// <inheritdoc cref="IGatheredSubmissions"/>
internal sealed class GatheredSubmissions(IGrainFactory grains, TimeProvider time) : IGatheredSubmissions
{
    /// <summary>The most payments of one call, and the most bytes of each. A longer one goes alone.</summary>
    public const int MaxPayments = 256, MaxBytes = 4096;

    private readonly GatheredCall<ReadOnlyMemory<byte>, SubmitVerdict> _call = new(time, MaxPayments, async payments =>
        [.. (await grains.GetGrain<IMempoolFeed>(0).SubmitSingles(TransactionBatch.Of(payments))).Verdicts]);

    public async Task<SubmitReport> Submit(TransactionBatch transactions, CancellationToken cancellation) =>
        transactions.Split() is [{ Length: <= MaxBytes } payment]
            ? new SubmitReport([await _call.Ask(payment, cancellation)])
            : await grains.GetGrain<IMempoolGrain>(0).Submit(transactions, source: null);
}
