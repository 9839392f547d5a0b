using System.Globalization;
using BloomCoin.Abstractions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Web.Api;

/// <summary>
/// Makes a node that is not current say so: in its health, in the headers of each answer, and in open streams. A node that knows
/// that it lacks blocks also says so instead of a "no". One that only may lack some keeps its answers, because that can last for ever.
/// </summary>
/// <remarks>The node stays ready, accepts the payments that it finds valid, and shows what it has.</remarks>
public sealed class SyncLag(IGrainFactory grains, TimeProvider time) : IHealthCheck
{
    /// <summary>The headers with the number of blocks that are known to be missing, which can be 0, and with the reason.</summary>
    internal const string Header = "Bloom-Behind", ReasonHeader = "Bloom-Behind-Reason";

    /// <summary>How long "current" holds, and how long a request waits for the sync, which may be on a silo that has failed.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1), Timeout = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a request waits for the first answer. A node that has just started is slow, and often not current.</summary>
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private Task _asking = Task.CompletedTask, _waiting = Task.CompletedTask;
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Answer? _last;

    /// <summary>Why the node was not current when it was last asked; null if it was.</summary>
    internal string? Reason => _last?.Reason;

    /// <summary>Completes when the node becomes current, or stops being so. Read it before <see cref="Reason"/>.</summary>
    internal Task Changed => _changed.Task;

    /// <remarks>A stalled chain and a failing store are conditions, which name their cause and remedy in the health already.</remarks>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await Read() is { Reason: { } reason, Status: { MissingBlocks: > 1 } or { Doubt: SyncDoubt.NoContact or SyncDoubt.SealerWaits } }
            ? HealthCheckResult.Degraded(reason)
            : HealthCheckResult.Healthy();

    /// <summary>The filter of all routes of the API, and of the streams for the pages.</summary>
    internal static async ValueTask<object?> Filter(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        var http = call.HttpContext;
        var lag = http.RequestServices.GetService<SyncLag>();
        if (lag is null || (await lag.Read() ?? await lag.ReadFirst()) is not { Reason: { } reason, Status: { } status })
            return await next(call);

        http.Response.Headers[Header] = status.MissingBlocks.ToString(CultureInfo.InvariantCulture);
        http.Response.Headers[ReasonHeader] = reason;
        var answer = await next(call);
        var route = http.GetEndpoint()?.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName;
        if (status.MissingBlocks <= 1 || !IsPremature(route, (answer as INestedHttpResult)?.Result)) return answer;
        return TypedResults.Problem($"{reason}; repeat the request later", statusCode: StatusCodes.Status503ServiceUnavailable);
    }

    /// <summary>Returns whether an answer denies a payment, or money, that a missing block may bring.</summary>
    private static bool IsPremature(string? route, IResult? answer) => answer switch
    {
        ProblemHttpResult { StatusCode: StatusCodes.Status404NotFound } =>
            route is "getTransaction" or "getTransactionBytes" or "getReceipt" or "search",
        ProblemHttpResult { StatusCode: StatusCodes.Status422UnprocessableEntity } refusal => route is "submitTransaction"
            && refusal.ProblemDetails.Extensions["outcome"] is nameof(SubmitOutcome.Invalid),
        Ok<SubmittedListFacts> batch => batch.Value!.Transactions.Any(one => one.Outcome == nameof(SubmitOutcome.Invalid)),
        _ => answer is Ok<AvailableFacts> { Value.Available: 0 } or Ok<ClaimsFacts> { Value.Claims: [] },
    };

    /// <summary>A busy node that is current asks once a second, and no request waits for that.</summary>
    private async ValueTask<Answer?> Read()
    {
        var age = _last is { Reason: null } last ? time.GetElapsedTime(last.At) : TimeSpan.MaxValue;
        if (age < Fresh) return _last;
        lock (_lock)
        {
            if (_asking.IsCompleted) _waiting = (_asking = Ask()).WaitAsync(Timeout, time);
        }

        if (age > 2 * Fresh) await _waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _last;
    }

    private async Task<Answer?> ReadFirst()
    {
        await _asking.WaitAsync(FirstTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _last;
    }

    private async Task Ask()
    {
        var before = _last;
        try
        {
            _last = new Answer(await grains.GetGrain<ISyncGrain>(0).GetStatus(), time.GetTimestamp());
        }
        catch (Exception exception) when (exception is OrleansException or TimeoutException or StoreUnavailableException)
        {
            _last = new Answer(before?.Status, time.GetTimestamp());   // the other health checks report the failure
        }

        if ((Reason is null) == (before?.Reason is null)) return;
        var changed = _changed;
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        changed.SetResult();
    }

    private sealed record Answer(SyncStatus? Status, long At)
    {
        public string? Reason { get; } = Status?.WhyNotCurrent();
    }
}
