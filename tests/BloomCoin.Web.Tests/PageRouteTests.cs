using System.Net;
using BloomCoin.Chain;
using BloomCoin.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class PageRouteTests
{
    [Theory]   // the links of the page must reach the root of the node, wherever a proxy puts it
    [InlineData("/", "./")]
    [InlineData("/wallet", "./")]
    [InlineData("/wallet/", "../")]
    [InlineData("/block/5", "../")]
    public async Task The_links_of_a_page_are_relative_to_the_root_of_the_node(string path, string root)
    {
        using var web = await WebServer.Start();
        var page = await (await web.Get(path)).Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Contains($"<base href=\"{root}\">", page, StringComparison.Ordinal);
        Assert.DoesNotContain("=\"/", page, StringComparison.Ordinal);
    }

    [Theory, InlineData("BLOOM", null), InlineData("SHOP", "SHOP")]
    public async Task A_page_and_the_API_say_what_follows_amounts(string symbol, string? header)
    {
        using var web = await WebServer.Start(network: ChainParameters.Sealed(NetworkDefinition.Devnet with { Symbol = symbol }));
        foreach (var path in (string[])["/", "/block/5"])
            Assert.Contains($"data-symbol=\"{symbol}\"", await (await web.Get(path)).Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
        using var answer = await web.Get("/api/v1/network");
        Assert.Equal(header, answer.Headers.TryGetValues("Bloom-Symbol", out var values) ? values.Single() : null);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_wallet_offers_coins_only_where_the_key_of_the_devnet_has_some(bool isAllocated)
    {
        var owner = isAllocated ? NetworkDefinition.Devnet.Sealers[0] : new Hash256([.. Enumerable.Repeat((byte)1, Hash256.Length)]);
        var network = NetworkDefinition.Devnet with { Name = "demo", Allocations = [new TransactionOutput(1, owner)] };
        using var web = await WebServer.Start(network: ChainParameters.Sealed(network));
        var page = await (await web.Get("/wallet")).Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Equal(isAllocated, page.Contains("data-gifts=\"true\"", StringComparison.Ordinal));
    }

    [Theory, InlineData("/wallet"), InlineData("/style.css")]   // a proxy that compresses makes entity tags weak
    public async Task An_unchanged_file_is_not_sent_again_also_for_a_weak_tag_or_a_list(string path)
    {
        using var web = await WebServer.Start();
        var tag = (await web.Get(path)).Headers.ETag!.Tag;
        foreach (var known in (string[])[tag, $"W/{tag}", $"\"other\", {tag}"])
            Assert.Equal(HttpStatusCode.NotModified, (await web.Get(path, headers: ("If-None-Match", known))).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await web.Get(path, headers: ("If-None-Match", "\"other\""))).StatusCode);
    }

    [Fact]
    public async Task Without_an_open_page_no_service_of_the_web_calls_the_node()
    {
        var (node, time) = (SilentNode.Make(), new FakeTimeProvider());
        await using var application = Build(node.Client, time);
        await application.StartAsync(TestContext.Current.CancellationToken);
        for (var second = 0; second < 600; second++, await Task.Yield()) time.Advance(TimeSpan.FromSeconds(1));
        await application.StopAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, node.Calls);
    }

    [Fact]
    public async Task The_API_page_leads_back_to_the_live_view_and_has_the_version_of_the_node()
    {
        using var web = await WebServer.Start();
        using var page = await web.Get("/api/index.html", HttpVersion.Version11, HttpMethod.Get);
        using var description = await web.Get("/openapi/v1.json", HttpVersion.Version11, HttpMethod.Get);
        var cancellation = TestContext.Current.CancellationToken;
        Assert.Contains("<body><nav><a href=\"../\">", await page.Content.ReadAsStringAsync(cancellation), StringComparison.Ordinal);
        var version = typeof(EventStream).Assembly.GetName().Version!.ToString(3);
        Assert.Contains($"\"version\": \"{version}\"", await description.Content.ReadAsStringAsync(cancellation), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_script_of_the_API_page_arrives_whole_when_that_takes_longer_than_a_request_may()
    {
        await using var application = Build(SilentNode.Make().Client, TimeProvider.System);
        application.Services.GetRequiredService<IOptionsMonitor<RequestTimeoutOptions>>().CurrentValue.DefaultPolicy =
            new RequestTimeoutPolicy { Timeout = TimeSpan.FromTicks(1) };
        application.MapBloomCoinWeb();
        await application.StartAsync(TestContext.Current.CancellationToken);
        using var http = new HttpClient();

        var script = new Uri($"{application.Urls.Single()}/api/swagger-ui-bundle.js");
        Assert.InRange((await http.GetByteArrayAsync(script, TestContext.Current.CancellationToken)).Length, 1_000_000, int.MaxValue);
    }

    [Theory]
    [InlineData("/", 200)]
    [InlineData("/api/v1/peers", 200)]
    [InlineData("/live", 200)]
    [InlineData("/nothing", 404)]
    public async Task HEAD_is_answered_like_GET_without_a_body(string path, int status)
    {
        using var web = await WebServer.Start();
        using var answer = await web.Get(path, HttpVersion.Version11, HttpMethod.Head);
        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Empty(await answer.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_browser_of_a_visitor_gets_a_page_instead_of_the_dashboard()
    {
        using var web = await WebServer.Start("a token for this test");
        var answer = await web.Get("/dashboard/", headers: ("Accept", "text/html,*/*;q=0.8"));
        Assert.Equal((HttpStatusCode.Unauthorized, "text/html"), (answer.StatusCode, answer.Content.Headers.ContentType?.MediaType));
        Assert.Equal("application/problem+json", (await web.Get("/dashboard/")).Content.Headers.ContentType?.MediaType);
    }

    internal static WebApplication Build(IBloomClient node, TimeProvider time)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddSingleton(time).AddSingleton(ChainParameters.Devnet).AddSingleton(node).AddRouting();
        builder.Services.AddBloomCoinWeb(new WebSettings(IsLoopback: true, Token: null, [], HasDashboard: false, RequestsPerSecond: 1));
        return builder.Build();
    }
}
