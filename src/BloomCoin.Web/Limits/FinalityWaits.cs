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
    /// <remarks>Without seconds, it only looks for a transaction whose receipt is needed.</remarks>
    /// <exception cref="OperationCanceledException">The node stops, and <see cref="StoppingNode"/> answers.</exception>
    public async Task<FinalTransaction?> Wait(HttpContext request, Hash256 txid, int? seconds, ReceiptNeed need)
    {
        if (seconds > 0)
        {
            var final = await finals.Wait(txid, TimeSpan.FromSeconds(seconds.Value), need, request.RequestAborted);
            if (final is null) lifetime.ApplicationStopping.ThrowIfCancellationRequested();
            if (need == ReceiptNeed.None || final is not { Receipt: null, Found.Confirmations.Quorum: not null }) return final;
        }

        // A wait reads no older block, which a receipt needs.
        return need == ReceiptNeed.None
            ? null
            : await finals.Find(txid, need, read => reads.ReadForPayment(request, read), request.RequestAborted);
    }

    /// <inheritdoc cref="IFinalTransactions.ReadSpent"/>
    public Task<TransactionOutput?[]?> ReadSpent(FinalTransaction final, CancellationToken cancellation) =>
        finals.ReadSpent(final, cancellation);

    /// <summary>Returns the receipt that has come with a transaction, or else one from the store; or why there is none.</summary>
    /// <param name="request">The request, which needs a permit to read the store.</param>
    /// <param name="txid">The transaction.</param>
    /// <param name="need">The kind of receipt.</param>
    /// <param name="final">The result of <see cref="Wait"/>.</param>
    public async Task<(Receipt? Receipt, string? WhyNot)> FindReceipt(
        HttpContext request, Hash256 txid, ReceiptNeed need, FinalTransaction? final)
    {
        (Receipt? Receipt, string? WhyNot) found = (final?.ToReceipt(), null);
        if (found.Receipt is not null) return found;
        await reads.ReadForPayment(
            request, async () => found = await node.Chain.FindReceipt(txid, need == ReceiptNeed.WithSource, request.RequestAborted));
        return found;
    }
}
