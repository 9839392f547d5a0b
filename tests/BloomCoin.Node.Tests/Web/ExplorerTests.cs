using System.Text.Json.Nodes;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The pages of blocks, transactions and addresses in a real browser, on a node that does not mine and has the reference chain.</summary>
[Collection<ExplorerNode>]
[Trait("Needs", "Browser")]
public sealed class ExplorerTests(ExplorerNode explorer)
{
    /// <summary>The colour of a bloom in the light scheme.</summary>
    private const int Bloom = 0xd1345f;

    [Fact]
    public async Task A_payment_leads_to_its_block_and_to_the_payee_and_its_history()
    {
        var (payment, title) = (explorer.Payment, $"Payment of {explorer.Payment.Amount / 1e8m:0.########} BLOOM");
        await using var browser = await Open("/");
        var page = browser.Page;
        await Search(page, payment.Txid);
        await IsAt(page, $"/tx/{payment.Txid}", title);

        await page.Locator(".state a").ClickAsync();
        await IsAt(page, $"/block/{payment.Height}", $"Block {payment.Height:N0}");
        await Eventually.True("the bloom is drawn", () => browser.Paints("bloomed", Bloom));
        await browser.Save("block");
        await page.Locator($".transaction a[href='address/{payment.To}']").First.ClickAsync();
        await IsAt(page, $"/address/{payment.To}", "Address");
        await LoadHistoryUntil(page, payment.Txid);
        await page.Locator($".history a[href='tx/{payment.Txid}']").ClickAsync();
        await IsAt(page, $"/tx/{payment.Txid}", title);
        IsQuietAndLocal(browser);
    }

    [Fact]
    public async Task Everything_has_a_URL_that_can_be_searched_reloaded_and_left_again()
    {
        var hash = ReferenceChain.Ids[1000].ToString();
        await using var browser = await Open("/block/1000");
        var page = browser.Page;
        await IsAt(page, "/block/1000", "Block 1,000");
        await Assertions.Expect(page.Locator(".facts").First).ToContainTextAsync(hash);
        await page.Locator("a[rel=next]").ClickAsync();
        await IsAt(page, "/block/1001", "Block 1,001");
        await page.ReloadAsync();
        await IsAt(page, "/block/1001", "Block 1,001");
        await page.Locator("a[rel=prev]").ClickAsync();
        await IsAt(page, "/block/1000", "Block 1,000");
        await page.GoBackAsync();
        await IsAt(page, "/block/1001", "Block 1,001");

        foreach (var (wanted, path, title) in ((string, string, string)[])[(hash, $"/block/{hash}", "Block 1,000"), (" 7 ", "/block/7", "Block 7"), (explorer.Payment.To, $"/address/{explorer.Payment.To}", "Address"),
            (AddressText.Format(Hash256.Parse(explorer.Payment.To)), $"/address/{explorer.Payment.To}", "Address"), (explorer.Payment.To.ToUpperInvariant(), $"/address/{explorer.Payment.To}", "Address")])
        {
            await Search(page, wanted);
            await IsAt(page, path, title);
        }

        await page.GotoAsync(Browser.At(explorer.Node, "/block/1,023").ToString());
        await browser.Shows("#page h1", "Block 1,023");
        await Search(page, "#1,024");
        await IsAt(page, "/block/1024", "Block 1,024");

        await page.GotoAsync(Browser.At(explorer.Node, $"/block/{ReferenceChain.TipHeight}").ToString());
        await IsAt(page, $"/block/{ReferenceChain.TipHeight}", $"Block {ReferenceChain.TipHeight:N0}");
        await Assertions.Expect(page.Locator("a[rel=next]")).ToBeHiddenAsync();
        IsQuietAndLocal(browser);
    }

    [Fact]
    public async Task A_page_that_could_not_be_shown_appears_when_the_node_answers_again()
    {
        await using var browser = await Browser.Open(390, 720);
        await browser.Page.RouteAsync("**/api/v1/blocks/7?*", route =>
            route.FulfillAsync(new() { Status = 503, Body = """{"status": 503, "detail": "no compute silo runs"}""" }));
        await browser.Page.GotoAsync(Browser.At(explorer.Node, "/block/7").AbsoluteUri);
        await browser.Shows("#page h1", "This cannot be shown");
        await browser.Page.UnrouteAllAsync();
        await browser.Shows("#page h1", "Block 7");
    }

    [Fact]
    public async Task A_search_without_a_result_says_what_does_not_exist()
    {
        await using var browser = await Open("/");
        await Search(browser.Page, "999999");
        await Assertions.Expect(browser.Page.Locator("#page h1")).ToHaveTextAsync("Not found");
        await Assertions.Expect(browser.Page.Locator("#page")).ToContainTextAsync("999999");
        var mistyped = AddressText.Format(Hash256.Parse(explorer.Payment.To)).ToCharArray();
        var letter = Array.FindIndex(mistyped, char.IsAsciiLetterUpper);
        mistyped[letter] = char.ToLowerInvariant(mistyped[letter]);
        await Search(browser.Page, new string(mistyped));
        await Assertions.Expect(browser.Page.Locator("#page")).ToContainTextAsync("is mistyped");
        await Search(browser.Page, "<b>satoshi</b>");
        await Assertions.Expect(browser.Page.Locator("#page")).ToContainTextAsync("<b>satoshi</b> is neither");
    }

    [Fact]   // JavaScript rounds numbers above 2^53
    public async Task A_balance_is_shown_to_the_last_unit_however_large_it_is()
    {
        await using var browser = await Browser.Open(1200, 800);
        await browser.Page.RouteAsync($"**/api/v1/addresses/{explorer.Payment.To}", route => route.FulfillAsync(
            new() { ContentType = "application/json", Body = """{ "total": 9007199254740993, "immature": 0 }""" }));
        await browser.Page.GotoAsync(Browser.At(explorer.Node, $"/address/{explorer.Payment.To}").ToString());
        await Assertions.Expect(browser.Page.Locator(".balance .figure")).ToHaveTextAsync("90,071,992.54740993 BLOOM");
        IsQuietAndLocal(browser);
    }

    [Fact]
    public async Task A_payment_that_gets_into_a_block_while_its_page_loads_does_not_stay_pending()
    {
        await using var browser = await Browser.Open(1200, 800);
        await browser.Page.RouteAsync(WalletSteps.LookUps, async route =>
        {
            var pending = JsonNode.Parse(await (await route.FetchAsync()).BodyAsync())!.AsObject();
            pending.Remove("block", out var block);
            pending["received"] = (string?)block!["time"];
            await browser.Page.Locator("#status[data-state=live]").WaitForAsync();   // so the news of the block has come
            await route.FulfillAsync(new() { Body = pending.ToJsonString() });
        }, new() { Times = 1 });
        await browser.Page.GotoAsync(Browser.At(explorer.Node, $"/tx/{explorer.Payment.Txid}").ToString());
        await browser.Shows(".state", "In block");
    }

    [Fact]
    public async Task Without_a_miner_the_page_shows_the_sync_and_turns_to_older_blocks()
    {
        await using var browser = await Open("/");
        var (page, rows) = (browser.Page, browser.Page.Locator("#blocks tr"));
        await Assertions.Expect(page.Locator("#sync")).ToBeVisibleAsync();
        await Assertions.Expect(page.Locator("#oscillators")).ToBeHiddenAsync();
        await Assertions.Expect(page.Locator("#payments li")).Not.ToHaveCountAsync(0);
        await ListsFrom(ReferenceChain.TipHeight);
        await page.Locator("#older").ClickAsync();
        await ListsFrom(ReferenceChain.TipHeight - 12);
        await page.Locator("#newest").ClickAsync();
        await ListsFrom(ReferenceChain.TipHeight);
        IsQuietAndLocal(browser);

        Task ListsFrom(int height) =>
            Assertions.Expect(rows.Locator("th")).ToHaveTextAsync(Enumerable.Range(0, 12).Select(i => $"{height - i:N0}"));
    }

    [Fact]
    public async Task Every_page_fits_a_phone()
    {
        const int width = 390;
        await using var browser = await Browser.Open(width, 844);
        var payment = explorer.Payment;
        string[] paths =
            ["/", $"/block/{payment.Height}", $"/tx/{payment.Txid}", $"/address/{payment.To}", "/block/999999", "/wallet", "/till"];
        foreach (var path in paths)
        {
            await browser.Page.GotoAsync(Browser.At(explorer.Node, path).ToString());
            var isFollowed = path is not ("/wallet" or "/till");   // without a key, these have no address to follow
            if (isFollowed) await Assertions.Expect(browser.Page.Locator("#status")).ToHaveAttributeAsync("data-state", "live");
            await Assertions.Expect(browser.Page.Locator("main:visible section:visible").First).ToBeVisibleAsync();
            Assert.Equal(width, await browser.Page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        }
    }

    private static async Task Search(IPage page, string wanted)
    {
        await page.GetByRole(AriaRole.Searchbox).FillAsync(wanted);
        await page.Keyboard.PressAsync("Enter");
    }

    private static async Task IsAt(IPage page, string path, string title)
    {
        await Assertions.Expect(page).ToHaveURLAsync(new System.Text.RegularExpressions.Regex($"{path}$", default, TimeSpan.FromSeconds(1)));
        await Assertions.Expect(page.Locator("h1")).ToHaveTextAsync(title);
    }

    private static Task LoadHistoryUntil(IPage page, string txid) => Eventually.True("the payment is in the history", async () =>
    {
        await page.Mouse.WheelAsync(0, 5000);
        return await page.Locator($".history a[href='tx/{txid}']").CountAsync() > 0;
    });

    private static void IsQuietAndLocal(Browser browser)
    {
        Assert.Empty(browser.Complaints);
        Assert.All(browser.Requests, request => Assert.Equal("127.0.0.1", request.Host));
    }

    private async Task<Browser> Open(string path)
    {
        var browser = await Browser.Open(1200, 800);
        await browser.Page.GotoAsync(Browser.At(explorer.Node, path).ToString());
        return browser;
    }
}

/// <summary>A node with the reference chain that does not mine.</summary>
[CollectionDefinition]
public sealed class ExplorerNode : ICollectionFixture<ExplorerNode>, IAsyncLifetime
{
    private readonly NodeStore _store = NodeStore.Sqlite();
    private HostedNode? _node;

    internal HostedNode Node => _node!;

    /// <summary>A payment in the middle of the chain.</summary>
    internal PaymentFacts Payment { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await HostedNode.Start(new NodeSettings(_store) { More = ["--Bloom:Http:RequestsPerSecond=100000"] });
        using var client = new ApiClient(Browser.At(_node));
        await ApiClient.Read(await client.Import(ReferenceChain.File), ApiJson.Default.ImportFacts);
        Payment = (await client.Get("blocks?before=2400&limit=50", ApiJson.Default.BlockPage)).Blocks.First(block => block.Payments is not null).Payments![0];
    }

    public async ValueTask DisposeAsync()
    {
        if (_node is not null) await _node.DisposeAsync();
        _store.Dispose();
    }
}
