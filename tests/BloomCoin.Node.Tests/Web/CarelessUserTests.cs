using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Keys;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>
/// A user with two tabs and a second device opens, corrects, confirms and reloads orders and refunds at random, while requests and answers
/// get lost.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class CarelessUserTests(ShopNode shop) : IDisposable
{
    private const int Steps = 40;
    private const ulong Coin = ShopNode.Coin;

    /// <summary>Presses the button unless the screen says that its reference is paid, and returns its text.</summary>
    private const string Confirm = """
        () => {
          const isPaid = document.querySelector("#earlier")?.textContent.includes("with this reference");
          const button = isPaid ? null : document.querySelector("#confirm:enabled");
          button?.click();
          return button?.textContent ?? "";
        }
        """;

    /// <summary>Cancels the payment that is shown, and returns whether it has ended.</summary>
    private const string Cancel = """
        () => {
          document.querySelector("#cancel-order")?.click();
          return document.querySelector("#done, #pay, [data-tone=undone]") !== null;
        }
        """;

    private const string FindPaid = """() => document.querySelector("#checkout:has([data-tone=sent]) a[href^=tx]")?.title ?? "" """;

    private readonly PrivateKey _user = PrivateKey.Generate(), _payee = PrivateKey.Generate();
    private volatile Loss _loss;

    private enum Loss { Nothing, Requests, Answers }

    public void Dispose()
    {
        _user.Dispose();
        _payee.Dispose();
    }

    [Theory, InlineData(2), InlineData(3), Trait("Part", "Shipping")]
    public Task Other_users_fare_as_well(int seed) => Nobody_gets_more_than_was_meant_only_what_is_final_is_paid_and_every_wait_ends(seed);

    [Theory, InlineData(1)]
    public async Task Nobody_gets_more_than_was_meant_only_what_is_final_is_paid_and_every_wait_ends(int seed)
    {
        var received = await shop.Api.Pay(shop.TreasuryKey, new Payee(_user.Address, 13 * Coin), new Payee(_user.Address, 500 * Coin));
        await shop.Api.AwaitFinal(received);
        await using Browser phone = await shop.OpenPhone(_user, "/wallet"), laptop = await shop.OpenPhone(_user, "/wallet");
        IPage[] tabs = [phone.Page, await phone.OpenTab(), laptop.Page];
        foreach (var device in (Browser[])[phone, laptop]) await device.Page.Context.RouteAsync("**/api/v1/transactions**", Carry);

        var (random, agreed) = (new Random(seed), new List<string>());
        for (var step = 0; step < Steps; step++)
        {
            var tab = random.GetItems(tabs, 1)[0];
            var action = random.Next(10);
            if (action < 2) _loss = random.GetItems([Loss.Nothing, Loss.Nothing, Loss.Requests, Loss.Answers], 1)[0];
            else if (action < 3) await Open(tab, tab.Url);
            else if (action < 5) await Open(tab, RefundOf(received, random.GetItems<ulong>([3, 7, 13], 1)[0]));
            else if (action < 7) await Open(tab, LinkTo(1, $"INV-{random.Next(2)}"));
            else if (action < 8) await Correct(tab);
            if (random.Next(4) > 0) agreed.Add(await tab.EvaluateAsync<string>(Confirm));
            foreach (var one in tabs) await AssertTruthful(one);
        }

        _loss = Loss.Nothing;
        foreach (var tab in tabs)
        {
            await Assertions.Expect(tab.Locator("[data-tone=pending], [data-tone=unsure]")).ToHaveCountAsync(0);
            await AssertTruthful(tab);
        }

        foreach (var tab in tabs)
        {
            await Open(tab, Browser.At(shop.Node, "/wallet").AbsoluteUri);
            foreach (var url in await tab.Locator(".undecided a").EvaluateAllAsync<string[]>("all => all.map(link => link.href)"))
            {
                await Open(tab, url);
                await Eventually.True("the payment is cancelled, or was made", () => tab.EvaluateAsync<bool>(Cancel));
            }

            await Open(tab, Browser.At(shop.Node, "/wallet").AbsoluteUri);
            await Assertions.Expect(tab.GetByText("is not final yet")).ToHaveCountAsync(0);
        }

        var history = await shop.Api.Get($"addresses/{_user.Address}/history?limit=100", ApiJson.Default.HistoryPage);
        var paid = history.Transactions.Where(row => row.Sent > 0).SelectMany(row => row.Payments ?? [])
            .Where(payment => payment.To != $"{_user.Address}").ToList();
        Report.Line($"agreed: {string.Join(", ", agreed)}; paid: {string.Join(", ", paid.Select(one => (one.Amount, one.Reference)))}");
        Assert.NotEmpty(paid);
        Assert.Distinct(paid.Select(payment => payment.Reference).OfType<string>());   // all refunds were offered before the first
        Assert.InRange(
            paid.Count(payment => payment.Reference is null), 0, agreed.Count(button => button.StartsWith("Pay 2 ", StringComparison.Ordinal)));
    }

    private static async Task Open(IPage tab, string url)
    {
        await tab.GotoAsync("about:blank");
        await tab.GotoAsync(url);
        await tab.Locator("#checkout, #pay").WaitForAsync();
    }

    private string LinkTo(ulong coins, string reference) =>
        Browser.At(shop.Node, $"/wallet#{new PaymentRequest(_payee.Address) { Amount = coins * Coin, Reference = reference }}").AbsoluteUri;

    private string RefundOf(string txid, ulong coins)
    {
        var link = new PaymentRequest(shop.Treasury) { Amount = coins * Coin, Reference = $"Refund {txid[..12]}:0" };
        return Browser.At(shop.Node, $"/wallet?refunded=0#{link}").AbsoluteUri;
    }

    /// <summary>Types an amount that is too large, goes back, and types the right one.</summary>
    private async Task Correct(IPage tab)
    {
        await Open(tab, Browser.At(shop.Node, "/wallet").AbsoluteUri);
        await tab.Order(_payee.Address, "2000");
        await tab.Locator("#cancel").ClickAsync();
        await tab.Order(_payee.Address, "2");
        await tab.Locator("#checkout").WaitForAsync();
    }

    private async Task AssertTruthful(IPage tab)
    {
        if (await tab.EvaluateAsync<string>(FindPaid) is not { Length: > 0 } txid) return;
        Assert.True((await shop.Api.Get($"transactions/{txid}", ApiJson.Default.FoundTransactionFacts)).Block?.Confirmations?.Final);
    }

    private async Task Carry(IRoute route)
    {
        var loss = route.Request.Method == "POST" ? _loss : Loss.Nothing;
        if (loss == Loss.Answers)
        {
            using var http = new HttpClient();
            using var body = new StringContent(route.Request.PostData!, null, "application/json");
            (await http.PostAsync(route.Request.Url, body)).Dispose();
        }

        await (loss == Loss.Nothing ? route.ContinueAsync() : route.AbortAsync());
    }
}
