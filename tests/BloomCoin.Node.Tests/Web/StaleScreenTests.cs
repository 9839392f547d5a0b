using System.Runtime.Versioning;
using BloomCoin.Keys;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What a screen shows, and what its buttons do, when the world has changed since the page asked the node.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class StaleScreenTests(ShopNode shop) : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    private readonly PrivateKey _guest = PrivateKey.Generate(), _owner = PrivateKey.Generate();

    public void Dispose()
    {
        _guest.Dispose();
        _owner.Dispose();
    }

    [Fact]   // neither device sees the other's refund when it signs, and a larger coin arrives between the two
    public async Task Of_two_refunds_of_one_payment_from_two_devices_one_is_paid()
    {
        await shop.Pay(new Payee(_guest.Address, 13 * Coin));
        await using var till = await shop.OpenPhone(_owner, "/till");
        var request = await till.Charge("10", "");
        await shop.Api.Pay(_guest, new Payee(_owner.Address, (13 * Coin) - 1000, request.Reference));
        await till.Says("Paid too much");
        var all = await till.Page.GetByText("All", new() { Exact = true }).GetAttributeAsync("href");
        await using var other = await shop.OpenPhone(_owner, $"/{all}");
        await using var late = await shop.OpenPhone(_owner, $"/{all}");

        await till.Page.RouteAsync(WalletSteps.Submissions, route => route.AbortAsync());
        await till.Page.Locator(".refund").First.ClickAsync();
        await till.Confirm("No answer yet");
        await shop.Pay(new Payee(_owner.Address, 100 * Coin));
        await other.Confirm("You refunded");
        await till.Page.UnrouteAllAsync();
        await till.Says("Not paid");
        await till.Shows(".verdict", "Another refund of this payment came first");
        await late.Says("You refunded before");
        await till.Page.Locator("#retry").ClickAsync();
        await till.Shows(".fault:visible", "is refunded by now");
        await Assertions.Expect(till.Page.Locator("#confirm")).ToBeDisabledAsync();
        Assert.Equal(100, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task A_refund_that_arrives_while_the_checkout_looks_for_one_is_shown()
    {
        await shop.Pay(new Payee(_guest.Address, 7 * Coin));
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await shop.Pay(new Payee(_owner.Address, Coin));   // for the fee that the refund offers
        await phone.Order(_owner.Address, "5");
        await phone.Page.Locator("#confirm").WaitForAsync();
        await phone.Page.RouteAsync("**/history?limit=100", async route =>
        {
            var history = await route.FetchAsync();
            var txid = (await history.JsonAsync())!.Value.GetProperty("transactions")[0].GetProperty("txid").GetString()!;
            var refund = new Payee(_guest.Address, 5 * Coin, $"Refund {txid[..12]}:0");
            await phone.Page.RunAndWaitForRequestAsync(   // by which the wallet behind the checkout shows that the page has the news
                async () => await shop.Api.AwaitFinal(await shop.Api.Pay(_owner, refund)), "**/history?limit=25");
            await route.FulfillAsync(new() { Response = history });
        }, new() { Times = 1 });
        await phone.Confirm("Refunded");
    }

    [Fact]
    public async Task A_tab_does_not_replace_the_key_of_another_tab_and_follows_its_removal()
    {
        await using var phone = await shop.OpenPhone(null, "/wallet");
        var tab = await phone.OpenTab();
        await tab.Locator("#make").ClickAsync();
        await Assertions.Expect(tab.Locator(".terminal")).ToContainTextAsync("Put a copy somewhere else");
        await phone.MakeKey();
        var first = await phone.Page.Locator("#address").TextContentAsync();
        await tab.RunAndWaitForDownloadAsync(() => tab.Locator("#save").ClickAsync());
        await tab.Locator("#saved").ClickAsync();
        await tab.Locator("#continue").ClickAsync();
        await Assertions.Expect(tab.Locator("#address")).ToHaveTextAsync(first!);

        phone.Page.Context.Dialog += (_, dialog) => _ = dialog.AcceptAsync();
        await phone.Page.Locator("#remove").ClickAsync();
        await tab.Locator("#make").WaitForAsync();
    }

    [Fact]
    public async Task All_never_pays_more_than_it_has_shown()
    {
        await shop.Pay(new Payee(_guest.Address, 75 * Coin));
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await phone.Order(_owner.Address, "all");
        await phone.Shows("#confirm", "Pay 75 SHOP");
        await phone.Page.RouteAsync(WalletSteps.LookUps, route => route.AbortAsync());
        await phone.Confirm("No answer yet");
        await shop.Pay(new Payee(_guest.Address, 5 * Coin));   // between the click and the signature
        await phone.Page.UnrouteAllAsync();
        await phone.Says("Not paid");
        await phone.Page.Locator("#retry").ClickAsync();
        await phone.Shows("#confirm", "Pay 80 SHOP");
        await phone.Confirm();
        Assert.Equal(80, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task The_list_of_the_till_shows_what_was_paid_after_its_code_was_gone_and_its_own_key_cannot_pay()
    {
        await using var till = await shop.OpenPhone(_owner, "/till");
        var request = await till.Charge("10", "");
        await till.Page.Locator("#next").ClickAsync();
        await till.Page.GetByText("Earlier requests").ClickAsync();
        await Assertions.Expect(till.Page.Locator("details .payees .note")).ToHaveTextAsync("Not paid yet");
        await shop.Pay(new Payee(_owner.Address, 10 * Coin, request.Reference));
        await Assertions.Expect(till.Page.Locator("details .payees .note")).ToHaveTextAsync("Paid");

        await till.Page.GotoAsync(Browser.At(shop.Node, $"/wallet#{request}").AbsoluteUri);
        await till.Shows(".fault:visible", "This request is your own");
        await Assertions.Expect(till.Page.Locator("#confirm")).ToBeDisabledAsync();
    }
}
