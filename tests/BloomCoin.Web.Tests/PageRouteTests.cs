using System.Net;
using BloomCoin.Chain;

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
}
