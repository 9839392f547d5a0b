using System.Globalization;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Net.Http.Headers;

namespace BloomCoin.Web.Api;

/// <summary>
/// Limits the API requests of each address, because each request causes grain calls and reads of the store. An IPv6 /64 counts as one address. Callers with
/// the token have no limit: an operator's own services may need any rate.
/// </summary>
/// <remarks>
/// An address is removed when its tokens are full again, so remote clients can only use memory for the addresses of the last seconds.
/// </remarks>
internal static class ApiRate
{
    public const string Policy = "api";

    /// <summary>The number of seconds for which unused requests are saved.</summary>
    private const int Burst = 5;

    public static void Configure(RateLimiterOptions limiter, int requestsPerSecond)
    {
        limiter.RejectionStatusCode = StatusCodes.Status429TooManyRequests;
        limiter.OnRejected = (rejected, cancellation) => Refuse(rejected.HttpContext, requestsPerSecond);
        limiter.AddPolicy(Policy, context => Caller.Of(context) is { HasToken: false } stranger
            ? RateLimitPartition.GetTokenBucketLimiter<CallerAccount?>(stranger.Account, _ => new TokenBucketRateLimiterOptions
            {
                TokenLimit = Burst * requestsPerSecond,
                TokensPerPeriod = requestsPerSecond,
                ReplenishmentPeriod = TimeSpan.FromSeconds(1),
                QueueLimit = 0,
            })
            : RateLimitPartition.GetNoLimiter<CallerAccount?>(null));
    }

    private static async ValueTask Refuse(HttpContext context, int requestsPerSecond)
    {
        context.Response.Headers[HeaderNames.RetryAfter] = "1";
        await TypedResults.Problem(string.Create(CultureInfo.InvariantCulture, $"more than {requestsPerSecond} requests per second from one address"), statusCode: 429)
            .ExecuteAsync(context);
    }
}
