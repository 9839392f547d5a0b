using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using BloomCoin.Keys;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What the explorer and the live view say if some answers come from a node that is behind, or of another network.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class IgnorantNodeTests(ShopNode shop)
{
    private static readonly RouteFulfillOptions Unknown = new()
    {
        Status = 404,
        Headers = new Dictionary<string, string>(StringComparer.Ordinal) { ["Bloom-Behind"] = "0" },
        Body = """{"status": 404, "detail": "unknown"}""",
    };

    [Fact]
    public async Task A_pending_payment_that_a_node_lacks_is_not_known_and_then_final()
    {
        var txid = await PayOneself();
        await using var browser = await shop.OpenPhone(null, "/icon.svg");
        var answers = 0;
        await browser.Page.RouteAsync($"**/transactions/{txid}", async route =>
        {
            var pending = JsonNode.Parse(await (await route.FetchAsync()).BodyAsync())!.AsObject();
            pending.Remove("block", out var block);
            pending["received"] = (string?)block!["time"];
            await route.FulfillAsync(Interlocked.Increment(ref answers) == 1 ? new() { Body = pending.ToJsonString() } : Unknown);
        });
        await browser.Page.GotoAsync(Browser.At(shop.Node, $"/tx/{txid}").AbsoluteUri);
        await browser.Shows(".state", "Not known: this node is behind");
        await browser.Shows("#page h1", "Payment of 5 SHOP");

        await browser.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.Wait });
        await PayOneself();
        await browser.Shows(".state", ", final.");
    }

    [Theory, InlineData(3, "Payment of 5 SHOP"), InlineData(4, "This node does not know")]
    public async Task The_search_asks_again_and_does_not_deny_what_a_node_that_is_behind_lacks(int denials, string headline)
    {
        var txid = await PayOneself();
        await using var browser = await shop.OpenPhone(null, "/icon.svg");
        await browser.Page.RouteAsync("**/api/v1/search?*", route => route.FulfillAsync(Unknown), new() { Times = denials });
        await browser.Page.GotoAsync(Browser.At(shop.Node, $"/search?q={txid}").AbsoluteUri);
        await browser.Shows("#page h1", headline);
    }

    [Fact]
    public async Task The_live_view_shows_nothing_of_another_network()
    {
        await using var browser = await shop.OpenPhone(null, "/icon.svg");
        var foreign = $$"""
            event: hello
            data: {"genesis": "{{new string('0', 64)}}"}

            event: proposals
            data: ["foreign"]


            """.ReplaceLineEndings("\n");
        var streams = 0;
        await browser.Page.RouteAsync("**/live", route =>
        {
            Interlocked.Increment(ref streams);
            return route.FulfillAsync(new() { ContentType = "text/event-stream", Body = foreign });
        });
        await browser.Page.GotoAsync(Browser.At(shop.Node).AbsoluteUri);
        await Eventually.True("the page has read a stream, and tries again", () => Volatile.Read(ref streams) > 1);
        Assert.Equal("", await browser.Page.Locator("#proposal-ids").TextContentAsync());

        await browser.Page.UnrouteAsync("**/live");
        await Assertions.Expect(browser.Page.Locator("#status")).ToHaveAttributeAsync("data-state", "live");
    }

    private async Task<string> PayOneself()
    {
        var txid = await shop.Api.Pay(shop.TreasuryKey, new Payee(shop.Treasury, 5 * ShopNode.Coin));
        await shop.Api.AwaitFinal(txid);
        return txid;
    }
}
