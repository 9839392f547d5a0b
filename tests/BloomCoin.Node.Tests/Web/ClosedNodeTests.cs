using System.Net;
using System.Net.Http.Headers;
using System.Runtime.Versioning;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The HTTP server of a whole node whose network is private (spec/members 4).</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Needs", "Time")]
public sealed class ClosedNodeTests
{
    private const string Reader = "the secret of the auditor";

    private static readonly string[] HttpSettings =
        [$"--Bloom:Http:Token={NodeProcess.Token}", $"--Bloom:Http:Tokens:auditor:Token={Reader}",
            "--Bloom:Http:Tokens:auditor:Rights=read", HostedNode.WithDashboard];

    private static readonly HttpClient Http = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Needs", "Browser")]
    public async Task When_members_appear_streams_end_and_every_route_but_health_needs_a_token_which_a_browser_can_send()
    {
        using var network = new OwnNetwork(sealers: 1);
        using var store = NodeStore.Sqlite();
        var settings = network.Sealer(0, store);
        await using var node = await HostedNode.Start(settings with { More = [.. settings.More, .. HttpSettings], HasMetrics = true });
        using var stream = await Send(node, "GET /api/v1/events");
        var reading =
            (await stream.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(Cancellation)).CopyToAsync(Stream.Null, Cancellation);

        await File.WriteAllTextAsync(network.Network, (network.Definition with { Members = [] }).ToJson(), Cancellation);
        await Assert.ThrowsAnyAsync<IOException>(() => reading.WaitAsync(Eventually.Limit, Cancellation));

        var routes = RouteList.Of(node.Services).Append("GET /api/index.html").ToList();
        Assert.Contains("GET /metrics", routes);
        foreach (var route in routes)
        {
            using var answer = await Send(node, route);
            if (route is "GET /health/live" or "GET /health/ready")
                Assert.Equal("Healthy", await answer.Content.ReadAsStringAsync(Cancellation));
            else Assert.True(answer.StatusCode == HttpStatusCode.Unauthorized, $"{route}: {answer.StatusCode}");
        }

        using var metrics = await Send(node, "GET /metrics", Reader);
        Assert.Equal(HttpStatusCode.OK, metrics.StatusCode);

        await using var browser = await Browser.Open(1300, 900, token: Reader);
        await browser.Page.GotoAsync(Browser.At(node, "/block/0").ToString());
        await Assertions.Expect(browser.Page.Locator("body"))
            .ToContainTextAsync($"{Chain.ChainParameters.Sealed(network.Definition).GenesisHash}"[..8]);

        await browser.Page.GotoAsync(Browser.At(node).AbsoluteUri);
        await Assertions.Expect(browser.Page.Locator("#status")).ToHaveAttributeAsync("data-state", "live");
        await Assertions.Expect(browser.Page.Locator("#height")).Not.ToHaveTextAsync("–");
        await browser.Page.Locator("#blocks th a").First.WaitForAsync();
    }

    [Fact]
    public async Task A_public_node_of_a_private_network_lets_everybody_read_and_pay_and_nothing_else()
    {
        using var network = new OwnNetwork(sealers: 1);
        using var store = NodeStore.Sqlite();
        await File.WriteAllTextAsync(network.Network, (network.Definition with { Members = [] }).ToJson(), Cancellation);
        await using var node =
            await HostedNode.Start(new NodeSettings(store, network.Network) { More = [.. HttpSettings, "--Bloom:Http:Public=true"] });
        Assert.Equal(HttpStatusCode.OK, (await Send(node, "GET /api/v1/tip")).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await Send(node, "POST /api/v1/transactions")).StatusCode);   // it has no body
        Assert.Equal(HttpStatusCode.Forbidden, (await Send(node, "POST /api/v1/transactions/batch")).StatusCode);
    }

    [Fact]
    public async Task A_node_key_that_cannot_be_read_stops_the_start_with_its_setting()
    {
        using var store = NodeStore.Sqlite();
        var failure = await Assert.ThrowsAsync<StartupException>(
            () => HostedNode.Start(new NodeSettings(store) { More = ["--Bloom:NodeKeyFile=missing.key"] }));
        Assert.StartsWith("Bloom:NodeKeyFile = \"missing.key\" cannot be used", Assert.Single(failure.Lines), StringComparison.Ordinal);
    }

    private static async Task<HttpResponseMessage> Send(TestNode node, string route, string? token = null)
    {
        using var request = RouteList.RequestFor(route, Browser.At(node, "/"));
        if (token is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
    }
}
