using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The live view of a mining node in a real browser.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Browser")]
public sealed class LiveViewTests
{
    /// <summary>The number of blocks that the page lists.</summary>
    private const int FullList = 12;

    private const string Oscillators = "document.getElementById('circle').toDataURL()", Newest = "document.querySelector('#blocks tr')?.dataset.hash";

    /// <summary>Trusts the other node, so that the two mine together.</summary>
    private const string Neighbours = "Trusted=127.0.0.0/8";

    /// <summary>The colour of the chart's line in the dark scheme.</summary>
    private const int Line = 0xa294ff;

    [Fact]
    public async Task The_page_shows_moving_oscillators_and_new_blocks_without_requests_to_other_sites()
    {
        using var network = new OwnNetwork(sealers: 3);
        using NodeStore store = NodeStore.Sqlite(), other = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(Sharing(network.Sealer(0, store)) with { Trust = Neighbours });
        await using var peer = await HostedNode.Start(Sharing(network.Sealer(1, other, node.Ports.GatewayAddress)) with { Trust = Neighbours });
        await using var browser = await Browser.Open(1400, 900);
        await browser.Page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.NoPreference });
        await Watch(browser, node);
        await IsOtherThan(browser, Oscillators, await Read(browser, Oscillators));
        await IsOtherThan(browser, Newest, await Read(browser, Newest));
        await Assertions.Expect(browser.Page.Locator("#contributors")).ToHaveTextAsync("2");
        await Assertions.Expect(browser.Page.Locator("#contributions tr")).ToHaveCountAsync(2);
        await Assertions.Expect(browser.Page.Locator("#contributions")).ToContainTextAsync($"sealer {network.Keys[1].Address.ToString()[..8]}");
        await Assertions.Expect(browser.Page.Locator("#cluster")).ToBeHiddenAsync();
        await Assertions.Expect(browser.Page.Locator("#networks li")).ToHaveCountAsync(1);
        await Assertions.Expect(browser.Page.Locator("#peers")).ToHaveTextAsync("1");

        await Assertions.Expect(browser.Page.Locator("#blocks .confirmed").Nth(1)).ToHaveTextAsync("final");
        await Assertions.Expect(browser.Page.Locator("#doing")).ToContainTextAsync("The bloom that sealed block");
        await ShowsPayments(browser, node, network);
        using (var client = new ApiClient(Browser.At(node)))
            await Eventually.True("the miner has adopted phases of the other node", async () => (await client.Get("miners", ApiJson.Default.MinersFacts)).Miners[0].Merges > 0);
        await browser.SaveWhen("live-view", async () => await HeightOf(browser) >= 4 * FullList && await browser.Page.Locator("#bloom").IsVisibleAsync(), isWhole: false);
        await ShowsTheBlockThatIsClicked(browser);
        Assert.Empty(browser.Complaints);
        Assert.All(browser.Requests, request => Assert.Equal("127.0.0.1", request.Host));
    }

    [Fact]
    public async Task On_a_phone_the_page_is_complete_as_soon_as_it_is_opened_and_reconnects_after_the_node_was_away()
    {
        using var store = NodeStore.Sqlite();
        var settings = Mining(store);
        var node = await HostedNode.Start(settings);
        await using var browser = await Browser.Open(390, 844, ColorScheme.Dark);
        int reached;
        await using (node)
        {
            await Watch(browser, node);
            await Assertions.Expect(browser.Page.Locator("#contributors")).ToHaveTextAsync("1");
            await Eventually.True("the chart's line begins at its left edge", () => browser.Paints("chart", Line, 0, 0.2));
            Assert.Equal(390, await browser.Page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
            await browser.SaveWhen("live-view-phone", async () => await HeightOf(browser) >= FullList, isWhole: false);
            Assert.Empty(browser.Complaints);
            reached = await HeightOf(browser);
        }

        await Assertions.Expect(browser.Page.Locator("#status")).ToHaveAttributeAsync("data-state", "lost");
        await using var again = await HostedNode.Start(settings, node.Ports);
        await Assertions.Expect(browser.Page.Locator("#status")).ToHaveAttributeAsync("data-state", "live");
        await Eventually.True("the page shows the blocks that were mined in the meantime", async () => await HeightOf(browser) > reached);
    }

    [Fact]
    public async Task The_page_claims_nothing_that_the_node_has_not_said()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(Mining(store));
        await using var browser = await Browser.Open(1400, 900);
        var payment = $$"""{"txid":"{{new string('a', 64)}}","to":"{{new string('b', 64)}}","amount":1}""";
        var block = $$"""{"height":0,"hash":"0","time":"2026-01-01T00:00:00Z","transactions":2,"payments":[{{payment}},{{payment}},{{payment}}]}""";
        await browser.Page.RouteAsync("**/live", route =>
            route.FulfillAsync(new() { ContentType = "text/event-stream", Body = $"event: blocks\ndata: [{block}]\n\n" }));
        await browser.Page.GotoAsync(Browser.At(node).ToString());

        await Assertions.Expect(browser.Page.Locator("#blocks .paid > a")).ToHaveTextAsync("and more");   // a transaction can pay any number
        Assert.DoesNotContain("Nobody has paid", await browser.Page.InnerTextAsync("#latest"), StringComparison.Ordinal);
        Assert.Equal("Not known yet.", await browser.Page.InnerTextAsync("#peers-note"));
    }

    private static NodeSettings Mining(NodeStore store) => Sharing(new NodeSettings(store, Network: "devnet", RoundsPerSecond: 150));

    private static NodeSettings Sharing(NodeSettings settings) => settings with { More = [.. settings.More, "--Bloom:Gossip:Interval=00:00:00.200", "--Bloom:Http:RequestsPerSecond=1000"] };

    private static async Task Watch(Browser browser, TestNode node)
    {
        await browser.Page.GotoAsync(Browser.At(node).ToString());
        await Assertions.Expect(browser.Page.Locator("#status")).ToHaveAttributeAsync("data-state", "live");
        await Eventually.True("blocks are shown", async () => await HeightOf(browser) > 0 && await Read(browser, Newest) is not null);
    }

    /// <summary>Pays with the rewards of a sealer, which shows up as pending or in a block at once.</summary>
    private static async Task ShowsPayments(Browser browser, TestNode node, OwnNetwork network)
    {
        foreach (var amount in (string[])["1.5", "0.25", "2"])
        {
            await Eventually.True("a reward can be spent", async () => (await Bloom.Run(node, "pay", network.KeyPath(0), network.Keys[2].Address.ToString(), amount)).Code == 0);
            await Assertions.Expect(browser.Page.Locator("#payments li").First).ToContainTextAsync($"{amount} BLOOM");
        }

        await Assertions.Expect(browser.Page.Locator("#median")).ToContainTextAsync("s");
    }

    private static async Task ShowsTheBlockThatIsClicked(Browser browser)
    {
        await browser.OpenBlock(row: 2);
        await Assertions.Expect(browser.Page.Locator(".state")).ToContainTextAsync("Final.");
        await Assertions.Expect(browser.Page.Locator(".transaction")).Not.ToHaveCountAsync(0);
    }

    private static Task IsOtherThan(Browser browser, string what, string? before) =>
        Eventually.True($"{what} changes", async () => await Read(browser, what) is { } now && now != before);

    private static Task<string?> Read(Browser browser, string expression) => browser.Page.EvaluateAsync<string?>(expression);

    private static async Task<int> HeightOf(Browser browser) => int.TryParse(
        await browser.Page.Locator("#height").TextContentAsync(), System.Globalization.NumberStyles.AllowThousands, System.Globalization.CultureInfo.InvariantCulture, out var height) ? height : -1;
}
