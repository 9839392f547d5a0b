using System.Threading.RateLimiting;
using Microsoft.Net.Http.Headers;

namespace BloomCoin.Web.Limits;

/// <summary>
/// Limits the API requests of each address, because each request causes grain calls and reads of the store. An IPv6 /64 counts as one address. Callers with
/// a token have no limit: an operator's own services may need any rate.
/// </summary>
/// <remarks>
/// Long reads count separately, so that readers who repeat refused requests leave a payer at their address its whole rate.
/// An address is removed when its tokens are full again, so remote clients can only use memory for the addresses of the last seconds.
/// ASP.NET's own middleware never disposes its limiter, whose timer would keep a stopped host in memory.
/// </remarks>
internal sealed class ApiRate(WebSettings settings) : IMiddleware, IDisposable
{
    /// <summary>The metadata of the routes that are limited.</summary>
    public static readonly object Limited = new();

    /// <summary>The number of seconds for which unused requests are saved.</summary>
    private const int Burst = 5;

    private readonly PartitionedRateLimiter<Bucket> _limiter = PartitionedRateLimiter.Create((Bucket bucket) =>
        RateLimitPartition.GetTokenBucketLimiter(bucket, _ => new TokenBucketRateLimiterOptions
        {
            TokenLimit = Burst * settings.RequestsPerSecond,
            TokensPerPeriod = settings.RequestsPerSecond,
            ReplenishmentPeriod = TimeSpan.FromSeconds(1),
        }));

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.GetEndpoint()?.Metadata.Contains(Limited) != true || context.HasToken || TryTake(context)
            ? next(context)
            : Refuse(context);

    public void Dispose() => _limiter.Dispose();

    /// <remarks>The delay keeps callers that repeat at once from filling the processor. Like the buckets, it runs on real time.</remarks>
    private async Task Refuse(HttpContext context)
    {
        await Task.Delay(ReadLimiter.LongestWait, TimeProvider.System, context.RequestAborted)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        context.Response.Headers[HeaderNames.RetryAfter] = "1";
        var detail = FormattableString.Invariant($"more than {settings.RequestsPerSecond} requests per second from one address");
        await TypedResults.Problem(detail, statusCode: StatusCodes.Status429TooManyRequests).ExecuteAsync(context);
    }

    private bool TryTake(HttpContext context)
    {
        using var lease = _limiter.AttemptAcquire(new(CallerAccount.Of(context), RouteCost.Of(context) == RouteCost.Long));
        return lease.IsAcquired;
    }

    private readonly record struct Bucket(CallerAccount Caller, bool IsForLongReads);
}
