using System.Collections.Concurrent;
using System.Runtime.Versioning;
using BloomCoin.Keys;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What a payer can do while a payment waits, and what other devices with the key know of it.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class UndecidedOrderTests(ShopNode shop) : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    private readonly PrivateKey _guest = PrivateKey.Generate(), _owner = PrivateKey.Generate();

    private string Request => $"/wallet#{new PaymentRequest(_owner.Address) { Amount = 2 * Coin, Reference = "INV-42" }}";

    public void Dispose()
    {
        _guest.Dispose();
        _owner.Dispose();
    }

    [Fact]
    public async Task A_payment_that_was_left_is_named_at_the_next_code_and_its_cancellation_keeps_its_bytes_out()
    {
        await using var phone = await Open(Request);
        var lost = new ConcurrentQueue<string>();
        await phone.Page.RouteAsync(WalletSteps.Submissions, route =>
        {
            lost.Enqueue(route.Request.PostData!);
            return route.AbortAsync();
        });
        await phone.Confirm("No answer yet");
        await phone.Leave();
        await phone.Page.UnrouteAllAsync();
        await shop.Pay(new Payee(_guest.Address, 30 * Coin));   // so that the cancellation spends another coin
        await phone.Page.GotoAsync(Browser.At(shop.Node, Request.Replace("INV-42", "INV-43", StringComparison.Ordinal)).AbsoluteUri);
        await phone.Shows("#undecided-0", "2 SHOP for \"INV-42\" is not decided");
        await phone.Page.GetByText("Leave this page").ClickAsync();
        await phone.Page.GetByText("Finish or cancel it").ClickAsync();
        await phone.Shows("#begun", "is not decided");
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Says("Cancelled");

        using var late = new StringContent(lost.First(), null, "application/json");
        Assert.Equal(System.Net.HttpStatusCode.UnprocessableEntity, await shop.Api.Status(HttpMethod.Post, "transactions", late));
        Assert.Equal(50, await shop.BalanceOf(_guest.Address));
        await using var explorer = await shop.OpenPhone(null, $"/address/{_guest.Address}");
        await explorer.Shows(".history .purpose", "cancellation of an order");
        await explorer.Page.Locator(".history tr:has(.purpose) a[href^=block]").ClickAsync();
        await explorer.Shows(".transaction:last-child h3", "Cancellation of an order");
        await explorer.SaveBothSchemes("block-cancellation");
        await phone.Page.Locator("#retry").ClickAsync();
        await phone.Confirm();
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task The_reminder_of_a_payment_that_another_browser_has_made_meanwhile_leads_to_its_cancellation()
    {
        await using Browser phone = await Open("/wallet"), laptop = await shop.OpenPhone(_guest, "/wallet");
        await phone.Page.RouteAsync(WalletSteps.Submissions, route => route.AbortAsync());
        await phone.Order(_owner.Address, "5");
        await phone.Confirm("No answer yet");
        await phone.Visit("/wallet");
        await phone.Page.UnrouteAllAsync();
        await laptop.Order(_owner.Address, "5");
        await laptop.Confirm();

        await phone.Page.GetByText("Finish or cancel it").ClickAsync();
        await phone.Shows("#earlier", "you paid 5 SHOP");
        await phone.HasChoice("Pay 5 SHOP as well", "Cancel this payment");
        await Assertions.Expect(phone.Page.Locator("#checkout")).Not.ToContainTextAsync("once");
        await phone.SaveBothSchemes("checkout-reminder");
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Says("Cancelled");
        await phone.HasMainButton("Done");
        await phone.SaveBothSchemes("checkout-cancelled");
        Assert.Equal(5, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task A_cancellation_that_comes_too_late_says_that_the_order_is_paid()
    {
        await using var phone = await Open(Request);
        await phone.Page.RouteAsync(WalletSteps.Submissions, async route =>
        {
            await phone.Page.RouteAsync(WalletSteps.LookUps, lookUp => lookUp.AbortAsync());
            await route.ContinueAsync();
        }, new() { Times = 1 });
        await phone.Confirm("No answer yet");
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Says("Cancelling…");
        await phone.Page.UnrouteAllAsync();
        await phone.Shows(".verdict", "too late to cancel");
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task Beside_a_node_that_hangs_a_payment_that_has_not_left_the_page_stops_at_once()
    {
        await using var phone = await Open(Request);
        await phone.Page.Locator("#confirm:enabled").WaitForAsync();
        var answers = new TaskCompletionSource();
        await phone.Page.RouteAsync(WalletSteps.LookUps, async route =>
        {
            await answers.Task;
            await route.ContinueAsync();
        });
        await phone.Confirm("Paying…");
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Says("Stopped");

        answers.SetResult();
        await phone.Page.Locator("#retry").ClickAsync();
        await phone.Shows("#confirm", "Pay 2 SHOP");
        Assert.DoesNotContain(phone.Requests, url => url.AbsolutePath == "/api/v1/transactions");
    }

    [Fact]
    public async Task A_phone_that_reconnects_learns_that_the_laptop_has_paid_and_the_search_finds_the_id()
    {
        await using Browser phone = await Open(Request), laptop = await shop.OpenPhone(_guest, Request);
        await phone.Page.RouteAsync(WalletSteps.Submissions, route => route.AbortAsync());
        await phone.Confirm("No answer yet");
        await laptop.Confirm();
        await phone.Page.UnrouteAllAsync();
        await phone.Says("You paid before");
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));

        var id = (await laptop.Page.InnerTextAsync("#order-id")).Split(' ')[^1];
        await using var stranger = await shop.OpenPhone(null, $"/search?q={_guest.Address}+{id}");
        await stranger.Says("Paid");
        await stranger.Page.Locator("#claims a").ClickAsync();
        await stranger.Shows("#page h1", "Payment of 2 SHOP");
        await Assertions.Expect(stranger.Page.Locator("[aria-label=to] li")).ToHaveCountAsync(2);   // the mark is no payee
        await laptop.Page.GotoAsync(Browser.At(shop.Node, $"/search?q={id}").AbsoluteUri);
        await laptop.Shows("#order .verdict + .ticket", id);
        await stranger.Page.GotoAsync(Browser.At(shop.Node, $"/search?q={_owner.Address}+{id}").AbsoluteUri);
        await stranger.Shows(".failure", "knows no payment of that key");
        await stranger.Shows(".failure", "Capital and small letters differ");
        await stranger.Page.AddInitScriptAsync("Object.defineProperty(window, 'isSecureContext', { value: false })");
        await stranger.Page.ReloadAsync();
        await stranger.Shows(".failure", "over HTTPS, or run bloom order");
    }

    [Fact]
    public async Task A_payment_without_a_reference_keeps_its_id_until_it_is_decided_and_a_repeat_gets_a_warning()
    {
        var link = Browser.At(shop.Node, $"/wallet#{new PaymentRequest(_owner.Address) { Amount = 2 * Coin }}").AbsoluteUri;
        await using var phone = await Open(link[link.IndexOf("/wallet", StringComparison.Ordinal)..]);
        var id = await phone.Page.GetByText("pay-").InnerTextAsync();
        await phone.Page.RouteAsync(WalletSteps.Submissions, route => route.AbortAsync());
        await phone.Confirm("No answer yet");
        await phone.Page.ReloadAsync();
        await phone.Shows("#order-id", id);
        await phone.Leave();
        await phone.Page.UnrouteAllAsync();
        await phone.Page.GotoAsync(link);
        await phone.Shows("#order-id", id);
        await phone.Confirm();

        await phone.Leave();
        await phone.Page.GotoAsync(link);
        await phone.Shows("#earlier", "you paid 2 SHOP");
        await phone.Shows("#confirm", "Pay 2 SHOP as well");
    }

    [Fact]
    public async Task A_page_whose_token_may_not_pay_says_so_before_it_signs()
    {
        await using var phone = await Open(Request);
        await phone.Page.RouteAsync(WalletSteps.LookUps, async funds =>
            await funds.FulfillAsync(new() { Response = await funds.FetchAsync(), Headers = [new("Bloom-May-Pay", "no")] }));
        await phone.Page.ReloadAsync();
        await phone.Shows(".fault:visible", "no right to pay");
        await phone.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
    }

    [Fact]
    public async Task An_open_page_hides_a_raw_refusal_and_asks_before_it_pays_a_higher_fee()
    {
        await using var phone = await Open(Request);
        var rate = 0;
        await phone.Page.RouteAsync(WalletSteps.LookUps, route => WalletSteps.Change(route, funds => funds["fee_rate"] = rate));
        await phone.Page.RouteAsync(WalletSteps.Submissions, route =>
            route.FulfillAsync(new() { Status = 422, Body = """{"outcome": "FeeTooLow", "detail": "it breaks rule 9"}""" }));
        await phone.Confirm("Not decided yet");
        Assert.DoesNotContain("rule 9", await phone.Page.InnerTextAsync("#checkout"), StringComparison.Ordinal);
        await Assertions.Expect(phone.Page.Locator("#leave")).ToHaveAttributeAsync("href", "wallet");

        rate = 1000;
        await phone.Shows(".verdict", "The fee has risen");
        await phone.Page.UnrouteAsync(WalletSteps.Submissions);
        await phone.Page.Locator("#retry").ClickAsync();
        await phone.Shows(".ticket", "0.00276 SHOP");
        await phone.Confirm();
        Assert.Equal(17.99724m, await shop.BalanceOf(_guest.Address));
        await phone.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
    }

    private async Task<Browser> Open(string url)
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        return await shop.OpenPhone(_guest, url);
    }
}
