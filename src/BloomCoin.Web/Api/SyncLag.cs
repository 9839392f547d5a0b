using System.Globalization;
using BloomCoin.Abstractions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Web.Api;

/// <summary>Makes a node that is catching up say so: in its health, in a header of each answer, and instead of a "no".</summary>
/// <remarks>The node stays ready, accepts the payments that it finds valid, and shows what it has.</remarks>
public sealed class SyncLag(IGrainFactory grains, TimeProvider time) : IHealthCheck
{
    /// <summary>The header with the number of missing blocks.</summary>
    private const string Header = "Bloom-Behind";

    /// <summary>Every node lacks one block while that block travels.</summary>
    private const int LeastMissing = 2;

    /// <summary>How long "not behind" holds, and how long a request waits for the sync, which may be on a silo that has failed.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1), Timeout = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private Task _asking = Task.CompletedTask, _waiting = Task.CompletedTask;
    private volatile Answer? _last;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await CountMissing() is > 0 and var missing ? HealthCheckResult.Degraded(Describe(missing)) : HealthCheckResult.Healthy();

    /// <summary>The filter of all routes of the API.</summary>
    internal static async ValueTask<object?> Filter(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        var http = call.HttpContext;
        var missing = http.RequestServices.GetService<SyncLag>() is { } lag ? await lag.CountMissing() : 0;
        if (missing == 0) return await next(call);

        http.Response.Headers[Header] = missing.ToString(CultureInfo.InvariantCulture);
        var answer = await next(call);
        var route = http.GetEndpoint()?.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName;
        if (!IsPremature(route, (answer as INestedHttpResult)?.Result)) return answer;
        http.Response.Headers.RetryAfter = NodeProblems.RetryAfter;
        return TypedResults.Problem($"{Describe(missing)}; repeat the request later", statusCode: StatusCodes.Status503ServiceUnavailable);
    }

    /// <summary>Returns whether an answer denies a payment, or money, that a missing block may bring.</summary>
    private static bool IsPremature(string? route, IResult? answer) => answer switch
    {
        ProblemHttpResult { StatusCode: StatusCodes.Status404NotFound } =>
            route is "getTransaction" or "getTransactionBytes" or "getReceipt" or "search",
        ProblemHttpResult { StatusCode: StatusCodes.Status422UnprocessableEntity } => route is "submitTransaction",
        Ok<SubmittedListFacts> batch => batch.Value!.Transactions.Any(one => one.Outcome == nameof(SubmitOutcome.Invalid)),
        _ => answer is Ok<AvailableFacts> { Value.Available: 0 },
    };

    private static string Describe(int missing) => $"the node is at least {missing} blocks behind, and is catching up";

    /// <summary>A busy node that is not behind asks once a second, and no request waits for that.</summary>
    private async ValueTask<int> CountMissing()
    {
        var age = _last is { Missing: 0 } last ? time.GetElapsedTime(last.At) : TimeSpan.MaxValue;
        if (age < Fresh) return 0;
        lock (_lock)
        {
            if (_asking.IsCompleted) _waiting = (_asking = Ask()).WaitAsync(Timeout, time);
        }

        if (age > 2 * Fresh) await _waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _last?.Missing ?? 0;
    }

    private async Task Ask()
    {
        try
        {
            var missing = (await grains.GetGrain<ISyncGrain>(0).GetStatus()).MissingBlocks;
            _last = new Answer(missing < LeastMissing ? 0 : missing, time.GetTimestamp());
        }
        catch (Exception exception) when (exception is OrleansException or TimeoutException or StoreUnavailableException)
        {
            _last = new Answer(_last?.Missing ?? 0, time.GetTimestamp());   // the other health checks report the failure
        }
    }

    private sealed record Answer(int Missing, long At);
}
