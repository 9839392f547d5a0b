using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Web.Api;

/// <summary>
/// The requests that wait until a transaction is final. Each costs a query for each final block, so their number is limited.
/// </summary>
internal sealed class FinalityWaits(IBloomClient node, IHostApplicationLifetime lifetime, TimeProvider time)
{
    /// <summary>The longest wait, which leaves time for the answer within the limit of a request.</summary>
    public const int MaxSeconds = 8;

    /// <summary>The most requests that wait, in total and for one address.</summary>
    public const int Limit = 512, LimitPerAddress = 256;

    private readonly OpenStreams _open = new(Limit, LimitPerAddress);

    /// <summary>Returns the transaction when it is final; null when the time is over, and at once if too many requests wait.</summary>
    /// <exception cref="OperationCanceledException">The node stops, and <see cref="StoppingNode"/> answers.</exception>
    public async Task<FoundTransaction?> Wait(HttpContext request, Hash256 txid, TimeSpan longest, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lifetime.ApplicationStopping);
        return _open.Enter(request) is null ? await FinalityWait.Of(node, time).FindWhenFinal(txid, longest, end.Token) : null;
    }
}
