using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Web.Api;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Web.Limits;

/// <summary>The requests that wait until a transaction is final, and their receipts. A wait costs only its connection.</summary>
internal sealed class FinalityWaits(IFinalTransactions finals, IBloomClient node, ReadGate reads, IHostApplicationLifetime lifetime)
{
    /// <summary>The most requests that wait, in total and for one address.</summary>
    public const int Limit = 20_000, LimitPerAddress = 5_000;

    private readonly OpenStreams _open = new(Limit, LimitPerAddress);

    /// <summary>Counts a request that is about to wait. Returns its refusal if too many do.</summary>
    public ProblemHttpResult? Enter(HttpContext request) => _open.Enter(request);

    /// <summary>Returns the transaction when it is final; null when the time is over.</summary>
    /// <exception cref="OperationCanceledException">The node stops, and <see cref="StoppingNode"/> answers.</exception>
    public async Task<FinalTransaction?> Wait(Hash256 txid, int seconds, ReceiptNeed receipt, CancellationToken cancellation)
    {
        var final = await finals.Wait(txid, TimeSpan.FromSeconds(seconds), receipt, cancellation);
        if (final is null) lifetime.ApplicationStopping.ThrowIfCancellationRequested();
        return final;
    }

    /// <summary>Returns a receipt from the blocks that were read for waits, or else from the store; or why there is none.</summary>
    /// <param name="request">The request, which needs a permit to read the store.</param>
    /// <param name="txid">The transaction.</param>
    /// <param name="need">The kind of receipt.</param>
    /// <param name="final">The result of the request's wait; null if it has none.</param>
    public async Task<(Receipt? Receipt, string? WhyNot)> FindReceipt(
        HttpContext request, Hash256 txid, ReceiptNeed need, FinalTransaction? final) =>
        (final ?? await finals.FindRecent(txid, need, request.RequestAborted))?.ToReceipt() is { } receipt
            ? (receipt, null)
            : await reads.ReadForPayment(
                request, () => node.Chain.FindReceipt(txid, need == ReceiptNeed.WithSource, request.RequestAborted));
}
