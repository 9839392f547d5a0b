using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Primitives;

namespace BloomCoin.Node.Tests.Web;

/// <summary>A reverse proxy on another port, as an ingress is: it streams requests and answers, and adds X-Forwarded-For.</summary>
internal sealed class ReverseProxy : IAsyncDisposable
{
    public const string Body = "body";

    private static readonly string[] PerConnection = ["Connection", "Host", "Transfer-Encoding"];

    private readonly WebApplication _application;
    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });

    private ReverseProxy(WebApplication application) => _application = application;

    public Uri Address => new(_application.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single());

    /// <summary>Sees each answer of the node. Returns null to pass it on, or the task that answers instead.</summary>
    public Func<HttpContext, HttpResponseMessage, Task?>? Intercept { get; set; }

    /// <summary>Whether <see cref="Intercept"/> finds the bytes of a request's body in the context's item <see cref="Body"/>.</summary>
    public bool KeepsBodies { get; set; }

    /// <param name="node">The address of the node.</param>
    /// <param name="prefix">The path under which the proxy serves the node.</param>
    public static async Task<ReverseProxy> Start(Uri node, string prefix = "")
    {
        var proxy = new ReverseProxy(TestWebServer.Create());
        proxy._application.UsePathBase(prefix);
        proxy._application.Run(context => proxy.Forward(context, node));
        await proxy._application.StartAsync();
        return proxy;
    }

    public async ValueTask DisposeAsync()
    {
        await _application.DisposeAsync();
        _http.Dispose();
    }

    private async Task Forward(HttpContext context, Uri node)
    {
        if (KeepsBodies && context.Request.ContentLength > 0)
        {
            var bytes = new byte[context.Request.ContentLength.Value];
            await context.Request.Body.ReadExactlyAsync(bytes, context.RequestAborted);
            (context.Items[Body], context.Request.Body) = (bytes, new MemoryStream(bytes));
        }

        using var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), new Uri(node, context.Request.Path.ToUriComponent() + context.Request.QueryString));
        if (context.Request.ContentLength > 0 || context.Request.Headers.TransferEncoding.Count > 0) request.Content = new StreamContent(context.Request.Body);
        foreach (var (name, values) in context.Request.Headers.Where(header => !PerConnection.Contains(header.Key, StringComparer.OrdinalIgnoreCase)))
        {
            if (!request.Headers.TryAddWithoutValidation(name, values.AsEnumerable())) request.Content?.Headers.TryAddWithoutValidation(name, values.AsEnumerable());
        }

        request.Headers.Add("X-Forwarded-For", "203.0.113.7");
        using var answer = await _http.SendAsync(request, context.RequestAborted);
        if (Intercept?.Invoke(context, answer) is { } instead)
        {
            await instead;
            return;
        }

        context.Response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.Concat(answer.Content.Headers).Where(header => !PerConnection.Contains(header.Key, StringComparer.OrdinalIgnoreCase)))
            context.Response.Headers[name] = new StringValues([.. values]);

        // Copy without a buffer, so that each event arrives at once.
        var body = await answer.Content.ReadAsStreamAsync(context.RequestAborted);
        var buffer = new byte[64 * 1024];
        for (int count; (count = await body.ReadAsync(buffer, context.RequestAborted)) > 0;)
        {
            await context.Response.Body.WriteAsync(buffer.AsMemory(0, count), context.RequestAborted);
            await context.Response.Body.FlushAsync(context.RequestAborted);
        }
    }
}
