using System.Text;
using BloomCoin.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace BloomCoin.Cli.Tests.Paying;

/// <summary>A node on loopback, which says about an order what a scenario says.</summary>
internal sealed class ScenarioServer(OrderScenario scenario) : IAsyncDisposable
{
    private static readonly OrderAnswer Network =
        new(200, "application/json", Encoding.UTF8.GetBytes($$"""{"name": "test", "genesis": "{{TestBlocks.Genesis.Hash}}"}"""));

    private WebApplication? _app;

    /// <summary>Starts the server, and returns its address.</summary>
    public async Task<string> Start()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0));
        _app = builder.Build();
        _app.Run(Answer);
        await _app.StartAsync();
        return _app.Urls.Single();
    }

    public ValueTask DisposeAsync() => _app?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task Answer(HttpContext http)
    {
        using var body = new StreamReader(http.Request.Body);
        var route = $"{http.Request.Path}{http.Request.QueryString}";
        var answer = scenario.Answer(http.Request.Method, route, await body.ReadToEndAsync()) ?? Network;
        if (answer.Status == 0)
        {
            http.Abort();
            return;
        }

        (http.Response.StatusCode, http.Response.ContentType) = (answer.Status, answer.ContentType);
        await http.Response.Body.WriteAsync(answer.Body);
    }
}
