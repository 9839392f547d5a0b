using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>A fake OpenTelemetry collector that accepts all requests with 200, unless it has a refusal.</summary>
internal sealed class Collector : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly ConcurrentQueue<Post> _posts = new();

    private Collector(WebApplication application) => _application = application;

    public IReadOnlyCollection<Post> Posts => _posts;

    /// <summary>Writes the answer instead; null to accept.</summary>
    public Func<HttpResponse, Task>? Refusal { get; set; }

    public string Address => _application.Urls.Single();

    /// <param name="protocols">HTTP/2 for gRPC, which is used without TLS here.</param>
    public static async Task<Collector> Start(HttpProtocols protocols = HttpProtocols.Http1)
    {
        var collector = new Collector(TestWebServer.Create(protocols));
        collector._application.Run(collector.Take);
        await collector._application.StartAsync();
        return collector;
    }

    /// <summary>Returns whether a request to a path contains all these texts. Protobuf encodes strings as plain bytes.</summary>
    public bool Holds(string path, params string[] texts) => Array.TrueForAll(
        texts, text => _posts.Any(post => post.Path == path && post.Body.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0));

    /// <summary>
    /// Returns the traces with a span of this name. In an encoded span, the trace id is the last 16-byte field with number 1 before the name, which
    /// has number 5.
    /// </summary>
    public IEnumerable<string> TracesOf(string span)
    {
        byte[] name = [0x2A, (byte)span.Length, .. Encoding.ASCII.GetBytes(span)];
        foreach (var body in _posts.Where(post => post.Path == "/v1/traces").Select(post => post.Body))
        {
            for (var at = body.AsSpan().IndexOf(name); at >= 0;)
            {
                if (body.AsSpan(0, at).LastIndexOf((byte[])[0x0A, 0x10]) is var trace and >= 0) yield return Convert.ToHexString(body, trace + 2, 16);
                var next = body.AsSpan(at + name.Length).IndexOf(name);
                at = next < 0 ? -1 : at + name.Length + next;
            }
        }
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task Take(HttpContext context)
    {
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize = null;
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        if (Refusal is { } refuse)
        {
            await refuse(context.Response);
            return;
        }

        _posts.Enqueue(new Post(context.Request.Path, context.Request.ContentType ?? "", body.ToArray()));
        context.Response.ContentType = context.Request.ContentType;
        if (!context.Response.SupportsTrailers()) return;
        await context.Response.Body.WriteAsync(new byte[5]);   // an empty gRPC message
        context.Response.AppendTrailer("grpc-status", "0");
    }

    public sealed record Post(string Path, string ContentType, byte[] Body);
}
