using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The till in a real browser.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class TillTests(ShopNode shop) : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    private readonly PrivateKey _owner = PrivateKey.Generate();

    public void Dispose() => _owner.Dispose();

    [Fact]
    public async Task Requests_are_told_apart_add_up_their_own_outputs_and_survive_a_reload()
    {
        await using var first = await shop.OpenPhone(_owner, "/till");
        await using var second = await shop.OpenPhone(null, $"/till?address={_owner.Letters()}");
        var (one, other) = (await first.Charge("100", "Beer"), await second.Charge("100", "Beer"));

        // One transaction brings more than both ask for, but most of it for no request.
        await shop.Pay(Part(one, 60), new Payee(_owner.Address, 195 * Coin, "Beer"), new Payee(_owner.Address, 100 * Coin, null));
        await first.Says("Too little");
        await first.Page.ReloadAsync();
        await first.Shows(".verdict", "60 SHOP of 100 SHOP");
        Assert.Equal(one with { Amount = 40 * Coin }, await first.ReadCode());
        await first.SaveBothSchemes("till-short", isForDocs: true);

        await shop.Pay(Part(one, 40));
        await first.Says("Paid");
        await second.Page.ReloadAsync();
        await second.Says("Scan to pay");

        await shop.Pay(Part(one, 5), Part(other, 100), Part(other, 100));
        await second.Says("Paid twice");
        await Assertions.Expect(second.Page.Locator(".refund")).ToHaveCountAsync(0);   // this till has no key
        await second.SaveBothSchemes("till-twice");
        await first.Says("Paid too much");
        await first.SaveBothSchemes("till-over");
        await first.Page.GetByText("Refund 5", new() { Exact = true }).ClickAsync();
        await first.Confirm("You refunded");
        await first.Page.Locator("#done").ClickAsync();
        await first.Says("Paid");
        Assert.Empty(first.Complaints.Concat(second.Complaints));
    }

    [Fact]
    public async Task The_refund_of_a_part_is_called_a_refund_and_has_its_own_amount()
    {
        await using var till = await shop.OpenPhone(_owner, "/till");
        await shop.Pay(Part(await till.Charge("10", ""), 4));
        await till.Page.Locator("a.refund").ClickAsync();
        await till.Shows("#confirm", "Refund 4 SHOP");
        await till.Confirm("You refunded");
        await till.Page.Locator("#done").ClickAsync();
        await till.Says("Refunded");
        await Assertions.Expect(till.Page.Locator(".verdict .sum")).ToHaveTextAsync("4 SHOP");
    }

    [Fact]
    public async Task The_code_for_the_second_half_is_paid_once_by_the_phone_that_has_paid_the_first()
    {
        using var guest = PrivateKey.Generate();
        await shop.Pay(new Payee(guest.Address, 20 * Coin));
        await using var till = await shop.OpenPhone(_owner, "/till");
        await using var phone = await shop.OpenPhone(guest, $"/wallet#{await till.Charge("10", "") with { Amount = 5 * Coin }}");
        await phone.Confirm();
        await till.Says("Too little");
        await till.ReadCode();
        var rest = (await till.Page.Locator("#link").GetAttributeAsync("href"))!;

        await phone.Page.GotoAsync(rest);
        await phone.HasMainButton("Pay 5 SHOP");
        await phone.Confirm();
        await till.Says("Paid");
        await phone.Leave();
        await phone.Page.GotoAsync(rest);
        await phone.HasChoice("Pay 5 SHOP as well", "Already paid");
    }

    [Theory, InlineData(4, 6, "Partly refunded"), InlineData(12, 0, "Paid")]
    public async Task A_new_shop_refunds_a_whole_sale_in_two_steps(ulong first, ulong second, string between)
    {
        await using var till = await shop.OpenPhone(_owner, "/till");
        await till.Page.RouteAsync("**/available*", route => WalletSteps.Change(route, funds => funds["fee_rate"] = 1));
        var request = await till.Charge("10", "");
        await shop.Pay([.. ((ulong[])[first, second]).Where(coins => coins > 0).Select(coins => Part(request, coins))]);
        await till.Page.Locator("a.refund").First.ClickAsync();
        await till.Confirm("You refunded");
        await till.Page.ReloadAsync();
        await till.Says("You refunded before");
        await Assertions.Expect(till.Page.Locator("#again")).ToHaveCountAsync(0);
        await till.Page.Locator("#done").ClickAsync();
        await till.Says(between);
        await Assertions.Expect(till.Page.Locator(".code")).ToHaveCountAsync(0);
        await till.SaveBothSchemes($"till-refunded-{first}");

        await till.Page.Locator("a.refund").ClickAsync();
        await till.Page.Locator("#less").ClickAsync();
        await till.Shows("#confirm", ".99999");
        await till.Confirm("You refunded");
        await till.Page.Locator("#done").ClickAsync();
        await till.Says("Refunded");
        Assert.Equal(0, await shop.BalanceOf(_owner.Address));
        await till.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
    }

    [Fact]
    public async Task Another_browser_says_that_it_lacks_a_request()
    {
        await using var till = await shop.OpenPhone(_owner, "/till#K7M2P9QX");
        await till.Says("Request not known");
        await till.Shows(".verdict", "ends with #K7M2P9QX");
        await till.Page.Locator("#next").ClickAsync();
        await till.Page.Locator("#asked").WaitForAsync();
    }

    [Fact]
    public async Task A_till_takes_neither_the_stream_nor_the_history_of_another_network()
    {
        await using var proxy = await ReverseProxy.Start(Browser.At(shop.Node));
        await using var till = await shop.OpenPhone(null, "/icon.svg");
        var isHistoryForeign = false;
        proxy.Intercept = (context, answer) =>
        {
            var path = context.Request.Path.Value!;
            var isStream = path.StartsWith("/live/", StringComparison.Ordinal);
            if (!isStream && !(isHistoryForeign && path.EndsWith("/history", StringComparison.Ordinal))) return null;
            answer.Headers.Remove("Bloom-Network");
            answer.Headers.Add("Bloom-Network", new string('0', 64));
            return null;
        };
        await till.Page.GotoAsync($"{proxy.Address}till?address={_owner.Letters()}");
        var request = await till.Charge("1", "");
        await till.Shows("#status", "connected");   // and not "live"

        isHistoryForeign = true;
        await till.Shows("#trouble", "another network");
        await shop.Pay(Part(request, 1));
        await till.Shows("#status", "no connection");
        await till.Says("Scan to pay");
        isHistoryForeign = false;
        await till.Says("Paid");
    }

    [Fact]
    public async Task Without_its_stream_a_till_says_paid_only_for_a_final_payment_and_never_takes_that_back()
    {
        await using var till = await shop.OpenPhone(_owner, "/icon.svg");
        await till.Page.Clock.InstallAsync();
        await till.Page.RouteAsync("**/live/*", route => route.FulfillAsync(new() { Status = 503 }));
        await till.Page.GotoAsync(Browser.At(shop.Node, "/till").AbsoluteUri);
        var (request, txid) = (await till.Charge("3,50", "Beer"), new string('7', 64));
        var pending = new HistoryFacts(txid, null, "2025-01-01T00:00:00Z", request.Amount!.Value, 0, Coinbase: false)
        {
            Other = $"{shop.Treasury}",
            Payments = [new($"{txid}:0", $"{_owner.Address}", request.Amount.Value, request.Reference)],
        };
        HistoryFacts[] rows = [];
        await till.Page.RouteAsync("**/history?*", route => route.FulfillAsync(
            new() { Body = JsonSerializer.Serialize(new HistoryPage($"{_owner.Address}", 7, rows, null), ApiJson.Default.HistoryPage) }));

        await Becomes("Not final yet", "pending", pending);
        await till.SaveBothSchemes("till-pending");
        await Becomes("Not final yet", "contested", pending with { Contested = true });
        await Becomes("Not final yet", "not final yet", pending with { Height = 7, Final = false });

        // A node that is behind lacks the payment, which undoes nothing.
        await till.Page.RouteAsync("**/transactions/*", route => route.FulfillAsync(new()
        {
            Status = 404,
            Headers = new Dictionary<string, string>(StringComparer.Ordinal) { ["Bloom-Behind"] = "0" },
            Body = """{"status": 404, "detail": "unknown"}""",
        }));
        rows = [];
        await till.Page.ReloadAsync();
        await till.Says("Not final yet");
        await till.Page.UnrouteAsync("**/transactions/*");
        await Becomes("Payment undone", "undone");
        await till.Page.ReloadAsync();
        await till.Says("Payment undone");
        await till.SaveBothSchemes("till-undone");
        await Becomes("Paid", "final", pending with { Height = 8, Final = true });

        // The sealers have voted, so a node that lacks the payment or its refund is wrong, even if it calls itself current.
        foreach (var stale in (HistoryFacts[][])[[], [pending]]) await Stays("Paid", stale);
        var paid = pending with { Height = 8, Final = true };
        var refund = new HistoryFacts(new string('8', 64), null, pending.Time, 0, pending.Received, Coinbase: false)
        {
            Payments = [new($"{new string('8', 64)}:0", $"{shop.Treasury}", pending.Received, $"Refund {txid[..12]}:0")],
        };
        await Becomes("Refund not final yet", "being refunded", refund, paid);
        await Becomes("Refunded", "refunded", refund with { Height = 9, Final = true }, paid);
        await Stays("Refunded", paid);

        async Task Stays(string headline, params HistoryFacts[] history)
        {
            rows = history;
            await till.Page.ReloadAsync();
            await till.Says(headline);
        }

        async Task Becomes(string headline, string state, params HistoryFacts[] history)
        {
            rows = history;
            await till.Page.Clock.FastForwardAsync(5000);
            await Assertions.Expect(till.Page.Locator(".part .note")).ToHaveTextAsync(state);
            await till.Says(headline);
        }
    }

    [Fact]
    public async Task An_open_wallet_and_till_ask_nothing_after_blocks_that_do_not_concern_them()
    {
        await shop.Pay(new Payee(_owner.Address, Coin, null));
        await using Browser wallet = await shop.OpenPhone(_owner, "/wallet"), till = await shop.OpenPhone(_owner, "/till");
        await till.Charge("1", "");
        await wallet.Shows(".history", "final");
        await wallet.SaveBothSchemes("wallet-390");
        using var stranger = PrivateKey.Generate();
        foreach (var browser in (Browser[])[wallet, till]) await Assertions.Expect(browser.Page.Locator("#status")).ToHaveTextAsync("live");
        var (quiet, before) = (0, 0);
        await Eventually.True("after their first requests, the pages make none for three blocks", async () =>
        {
            await shop.Pay(new Payee(stranger.Address, Coin, null));
            var requests = wallet.Requests.Count + till.Requests.Count;
            (quiet, before) = (requests == before ? quiet + 1 : 0, requests);
            return quiet == 3;
        });
        await shop.Pay(new Payee(_owner.Address, Coin, null));
        await wallet.Shows(".balance .figure", "2 SHOP");

        await Assertions.Expect(wallet.Page.Locator("a.refund")).ToHaveCountAsync(2);
        await wallet.Page.Locator("a.refund").First.ClickAsync();
        await wallet.Confirm("You refunded");
        await wallet.Page.Locator("#done").ClickAsync();
        await Assertions.Expect(wallet.Page.Locator(".history .refund")).ToHaveTextAsync(["refunded", "Refund"]);
    }

    [Fact]
    public async Task Over_plain_HTTP_the_till_shows_no_code_and_an_empty_address_is_not_the_wallets()
    {
        await using var till = await shop.OpenPhone(_owner, "/till?address=");
        await till.Shows(".failure", "is empty");
        await till.Page.AddInitScriptAsync("Object.defineProperty(window, 'isSecureContext', { value: false })");
        await till.Page.GotoAsync(Browser.At(shop.Node, $"/till?address={_owner.Letters()}").AbsoluteUri);
        await till.Page.Locator("#asked").FillAsync("1");
        await till.Page.Locator("#charge").ClickAsync();
        await till.Shows("#till", "phones can pay only on pages with HTTPS");
        await Assertions.Expect(till.Page.Locator(".code")).ToHaveCountAsync(0);
        await till.SaveBothSchemes("till-http");
    }

    [Fact]
    public async Task With_the_token_of_a_private_network_in_their_bookmarks_till_and_checkout_work_and_the_code_lacks_it()
    {
        const string Token = "the-secret-of-the-till";
        using var store = NodeStore.Sqlite();
        using var network = new OwnNetwork(sealers: 1, allocation: 10 * Coin, change: own => own with { Members = [], Quorum = 1 });
        var settings = network.Sealer(0, store, roundsPerSecond: 2000);
        await using var node = await HostedNode.Start(settings with { More = [.. settings.More, $"--Bloom:Http:Token={Token}"] });
        await using Browser till = await Browser.Open(390, 720), phone = await Browser.Open(390, 720);
        var bookmark = $"http://till:{Token}@{node.Ports.HttpEndpoint}";
        await till.Page.GotoAsync($"{bookmark}/till?address={_owner.Letters()}");
        var request = await till.Charge("1", "");
        Assert.DoesNotContain(Token, await till.Page.ContentAsync(), StringComparison.Ordinal);

        await phone.Page.GotoAsync($"{bookmark}/wallet#{request}");
        await phone.Page.Locator("#file").SetInputFilesAsync(network.KeyPath(0));
        await phone.Confirm();
        await till.Says("Paid");
        await till.Page.Locator("#next").ClickAsync();
        await till.Charge("2", "");
    }

    private static Payee Part(PaymentRequest request, ulong coins) => new(request.Address, coins * Coin, request.Reference);
}
