using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Web.Api;

/// <summary>
/// Ends the open requests of a node that stops, because the host waits for them. The answer is 503, which makes the caller repeat the
/// request. An answer that has begun loses its connection instead.
/// </summary>
/// <remarks>A route that only waits ends at once, with <see cref="IHostApplicationLifetime.ApplicationStopping"/>.</remarks>
internal sealed class StoppingNode : IMiddleware, IDisposable
{
    /// <summary>How long requests can still finish. A healthy node needs much less for an answer.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>How long a backup or a table can still finish. The silo needs the rest of the host's 30 s to leave its cluster.</summary>
    private static readonly TimeSpan FileGrace = TimeSpan.FromSeconds(25);

    /// <summary>The end of the grace for each route.</summary>
    private readonly ConcurrentDictionary<Endpoint, CancellationToken> _ends = new();

    private readonly CancellationTokenSource _overdue, _fileOverdue;
    private readonly CancellationToken _stopping;
    private readonly CancellationTokenRegistration _onStop;

    public StoppingNode(IHostApplicationLifetime lifetime, TimeProvider time)
    {
        (_overdue, _stopping) = (new CancellationTokenSource(Timeout.InfiniteTimeSpan, time), lifetime.ApplicationStopping);
        _fileOverdue = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _onStop = _stopping.Register(() =>
        {
            _overdue.CancelAfter(Grace);
            _fileOverdue.CancelAfter(FileGrace);
        });
    }

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var (aborted, overdue) = (context.RequestAborted, EndOf(context.GetEndpoint()));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(aborted, overdue);
        await using var abort = overdue.UnsafeRegister(AbortIfBegun, context);
        context.RequestAborted = end.Token;
        try
        {
            await next(context);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested && !context.Response.HasStarted)
        {
            context.RequestAborted = aborted;   // or the answer would be cancelled too
            context.Response.Clear();
            await TypedResults.Problem("the node is stopping; repeat the request", statusCode: StatusCodes.Status503ServiceUnavailable)
                .ExecuteAsync(context);
        }
        finally
        {
            context.RequestAborted = aborted;
        }
    }

    public void Dispose()
    {
        _onStop.Dispose();
        _overdue.Dispose();
        _fileOverdue.Dispose();
    }

    /// <remarks>Only routes are remembered, because ASP.NET makes other endpoints for single refusals.</remarks>
    private CancellationToken EndOf(Endpoint? endpoint) => endpoint is not RouteEndpoint ? _overdue.Token
        : _ends.GetOrAdd(endpoint, static (route, node) => (IsForFile(route) ? node._fileOverdue : node._overdue).Token, this);

    private static bool IsForFile(Endpoint route) => route.Metadata.GetOrderedMetadata<IProducesResponseTypeMetadata>()
        .Any(answer => answer.ContentTypes.Any(type => type is BlockTransfer.Binary or "text/csv"));

    private static void AbortIfBegun(object? request)
    {
        if (request is HttpContext { Response.HasStarted: true } context) context.Abort();
    }
}
