using System.Threading.RateLimiting;
using BloomCoin.Web.Api;

namespace BloomCoin.Web.Limits;

/// <summary>Limits the submissions of payments that are in progress. Further ones wait briefly, and are then refused.</summary>
/// <remarks>
/// Without a limit, all requests share the processor until none ends before its caller has left. Single payments and batches have a limiter
/// each, so that a bulk sender keeps no till waiting. A refusal throws no exception, which would cost more than the payment. While a
/// single payment waits, the <see cref="FundsLine"/> lets fewer new orders begin.
/// </remarks>
internal sealed class PaymentGate(ReadLimiter reads, NodeProblems problems, TimeProvider time) : IMiddleware, IDisposable
{
    /// <summary>The places of each kind of request, and the places for which requests can wait. A small request takes one.</summary>
    public const int SinglePlaces = 256, BatchPlaces = 64, MaxWaiting = 1024;

    /// <summary>A long batch takes several places, but leaves room for three others.</summary>
    private const int BytesPerPlace = 4096, MostPlaces = BatchPlaces / 4;

    /// <summary>The longest wait for a place. It leaves time to answer a client that gives up after a second.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(300);

    /// <summary>The further delay of a refusal. Clients that repeat at once would otherwise fill the processor with refusals.</summary>
    public static readonly TimeSpan RefusalDelay = TimeSpan.FromMilliseconds(400);

    private readonly ConcurrencyLimiter _singles = NewLimiter(SinglePlaces), _batches = NewLimiter(BatchPlaces);

    /// <summary>Drops a submission whose caller has left. Must come before the middleware that adds time limits to the request.</summary>
    /// <remarks>
    /// From here on, only the gate notices that the caller leaves. The mempool finishes what it was given, so a request that ended early
    /// would free its place while its work goes on.
    /// </remarks>
    public static Task WatchCaller(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<Submits>() is not { } route) return next(context);
        if (context.RequestAborted.IsCancellationRequested)
        {
            context.Abort();   // or the server would try to read the body
            return Task.CompletedTask;
        }

        context.Features.Set(new Caller(route, context.RequestAborted));
        context.RequestAborted = CancellationToken.None;
        return next(context);
    }

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.Features.Get<Caller>() is { } caller ? Admit(context, next, caller) : next(context);

    public void Dispose()
    {
        _singles.Dispose();
        _batches.Dispose();
    }

    private static ConcurrencyLimiter NewLimiter(int places) => new(new() { PermitLimit = places, QueueLimit = MaxWaiting });

    private async Task Admit(HttpContext context, RequestDelegate next, Caller caller)
    {
        var length = RequestBodies.LengthOf(context);   // the body has arrived, so a slow sender holds no place
        var (limiter, places) = caller.Route.IsBatch ? (_batches, (int)Math.Clamp(length / BytesPerPlace, 1, MostPlaces)) : (_singles, 1);
        using var lease = await Enter(limiter, places, caller.Left);
        if (caller.Left.IsCancellationRequested) context.Abort();
        else await (lease is not null ? next(context) : problems.RefuseBusy(context, "too many payments are in progress"));
    }

    /// <summary>Returns null if too many wait, the wait was too long, or the caller has left.</summary>
    private async ValueTask<RateLimitLease?> Enter(ConcurrencyLimiter limiter, int places, CancellationToken left)
    {
        if (limiter.AttemptAcquire(places) is { IsAcquired: true } free) return free;
        using var timeout = new CancellationTokenSource(LongestWait, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(left, timeout.Token);
        var waiting = limiter.AcquireAsync(places, end.Token).AsTask();
        await (limiter == _singles ? reads.Funds.GiveWayTo(waiting) : waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!waiting.IsCanceled && await waiting is { IsAcquired: true } lease) return lease;
        await Task.Delay(RefusalDelay, time, left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    /// <summary>The metadata of a route that submits payments.</summary>
    public sealed record Submits(bool IsBatch);

    private sealed record Caller(Submits Route, CancellationToken Left);
}
