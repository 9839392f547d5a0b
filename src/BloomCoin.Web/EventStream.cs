using System.Net.ServerSentEvents;
using BloomCoin.Client;
using BloomCoin.Web.Api;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Web;

/// <summary>
/// Sends server-sent events through proxies: nginx collects an answer before it passes it on, unless a header tells it not to, and closes a
/// connection on which nothing has arrived for 60 s. The stream ends when the client disconnects or the host stops.
/// </summary>
/// <remarks>A comment says when the node is not current, and when it is again. Clients would misread a new kind of event.</remarks>
internal sealed class EventStream(IAsyncEnumerable<SseItem<string>> events, TimeProvider time) : IResult
{
    /// <summary>How long a stream is silent before it gets a heartbeat.</summary>
    public static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(20);

    /// <summary>Completes when <see cref="_reason"/> may be outdated; null on a host without <see cref="SyncLag"/>.</summary>
    private Task? _changed;

    /// <summary>Why the node is not current, as the client was last told.</summary>
    private string? _reason;

    /// <summary>
    /// Returns an id to send first, without data. It is no event, but a browser that reconnects before the first one continues after it.
    /// </summary>
    public Func<CancellationToken, Task<string>>? FirstId { get; init; }

    /// <summary>Makes an event of <see cref="FirstId"/>, for readers that forget an id without data; null to send only the id.</summary>
    public Func<string, SseItem<string>>? FirstEvent { get; init; }

    /// <summary>
    /// The type of the heartbeat, for pages, which see no comments. Its data is why the node is not current, or is empty.
    /// </summary>
    public string? HeartbeatEvent { get; init; }

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var response = httpContext.Response;
        response.ContentType = "text/event-stream";
        response.Headers["X-Accel-Buffering"] = "no";
        httpContext.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        if (HeadRequest.Is(httpContext)) return;

        // A host that stops waits for open requests, and this one does not end by itself.
        var stopping = httpContext.RequestServices?.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(httpContext.RequestAborted, stopping);
        try
        {
            var lag = httpContext.RequestServices?.GetService<SyncLag>();
            await ReportLag(lag, response, end.Token);
            if (FirstId?.Invoke(end.Token) is { } id)
            {
                if (!id.IsCompleted) await response.Body.FlushAsync(end.Token);   // the client waits only briefly for the headers
                var first = await Await(id, lag, response, end.Token);
                await (FirstEvent is null ? response.WriteAsync($"id: {first}\n\n", end.Token)
                    : Write(FirstEvent(first), response, end.Token));
            }

            await using var reader = events.GetAsyncEnumerator(end.Token);
            while (await Await(reader.MoveNextAsync().AsTask(), lag, response, end.Token))
                await Write(reader.Current, response, end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // This is how every stream ends.
        }
        catch (ChainReorganisedException) when (response.HasStarted)
        {
            // The client is told the reason when it reconnects.
        }
    }

    private static Task Write(SseItem<string> item, HttpResponse response, CancellationToken end) =>
        SseFormatter.WriteAsync(new[] { item }.ToAsyncEnumerable(), response.Body, end);

    /// <summary>Waits for the next event. It must not return before, because an enumerator cannot be disposed while it moves.</summary>
    private async Task<T> Await<T>(Task<T> next, SyncLag? lag, HttpResponse response, CancellationToken end)
    {
        for (var news = Task.CompletedTask; ;)
        {
            if (news.IsCompleted) news = _changed is null || end.IsCancellationRequested ? next : Task.WhenAny(next, _changed);
            await news.WaitAsync(Heartbeat, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_changed?.IsCompletedSuccessfully == true) await ReportLag(lag, response, end);
            if (next.IsCompleted) return await next;
            if (!news.IsCompleted) await WriteHeartbeat(response, comment: null);
        }
    }

    private Task ReportLag(SyncLag? lag, HttpResponse response, CancellationToken end)
    {
        _changed = lag?.Changed.WaitAsync(end);   // a task of its own, because thousands of streams wait for the same change
        var before = _reason;
        _reason = lag?.Reason;
        return _reason == before ? Task.CompletedTask : WriteHeartbeat(response, _reason is null ? ": current" : $": behind: {_reason}");
    }

    private Task WriteHeartbeat(HttpResponse response, string? comment) => response.WriteAsync(
        HeartbeatEvent is null ? $"{comment ?? ":"}\n\n"
            : $"{(comment is null ? "" : $"{comment}\n")}event: {HeartbeatEvent}\ndata:{_reason}\n\n",
        CancellationToken.None);
}
