using System.Net.ServerSentEvents;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace BloomCoin.Web;

/// <summary>
/// Sends server-sent events through proxies: nginx collects an answer before it passes it on, unless a header tells it not to, and closes a connection on
/// which nothing has arrived for 60 s.
/// </summary>
internal sealed class EventStream(IAsyncEnumerable<SseItem<string>> events, TimeProvider time) : IResult
{
    /// <summary>How long a stream is silent before it gets a comment, which clients ignore.</summary>
    public static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(20);

    private static readonly byte[] Comment = [.. ":\n\n"u8];

    /// <summary>Whether to send the headers before the first event, which can be far. If that event fails, the client then gets no error.</summary>
    public bool StartsAtOnce { get; init; }

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var response = httpContext.Response;
        response.ContentType = "text/event-stream";
        response.Headers[HeaderNames.CacheControl] = "no-cache,no-store";
        response.Headers["X-Accel-Buffering"] = "no";
        httpContext.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        if (HeadRequest.Is(httpContext)) return;
        if (StartsAtOnce) await response.Body.FlushAsync(httpContext.RequestAborted);

        // The enumerator ends by itself when the client disconnects, and must not be disposed before.
        await using var reader = events.GetAsyncEnumerator(httpContext.RequestAborted);
        for (var next = reader.MoveNextAsync().AsTask(); await Arrives(next, response.Body); next = reader.MoveNextAsync().AsTask())
            await SseFormatter.WriteAsync(Only(reader.Current), response.Body, httpContext.RequestAborted);
    }

    private async Task<bool> Arrives(Task<bool> next, Stream body)
    {
        while (true)
        {
            try
            {
                return await next.WaitAsync(Heartbeat, time);
            }
            catch (TimeoutException) when (!next.IsCompleted)
            {
                await body.WriteAsync(Comment);
            }
        }
    }

    private static async IAsyncEnumerable<SseItem<string>> Only(SseItem<string> item)
    {
        await Task.CompletedTask;
        yield return item;
    }
}
