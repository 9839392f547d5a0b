using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Keys;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The orders that a browser stores, when its storage, the network or the fee changes.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class StoredOrderTests(ShopNode shop) : IDisposable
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
    public async Task An_old_phone_that_closes_the_database_in_the_background_pays()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        await using var phone = await shop.OpenPhone(_guest, "/icon.svg");
        await phone.Page.AddInitScriptAsync("""
            for (const name of ["fromHex", "fromBase64", "toHex"]) delete Uint8Array[name], delete Uint8Array.prototype[name];
            const open = indexedDB.open.bind(indexedDB), requests = window.requests = [];
            indexedDB.open = (...all) => requests[requests.push(open(...all)) - 1];
            """);
        await phone.Page.GotoAsync(Browser.At(shop.Node, Request).AbsoluteUri);
        await phone.Page.Locator("#confirm").WaitForAsync();
        await phone.Page.EvaluateAsync("requests.forEach(request => request.result.close())");
        await phone.Confirm();
    }

    [Fact]
    public async Task An_order_of_version_0_3_0_is_continued_and_not_paid_again()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await StoreAsVersion030(phone, signedAt: "Date.now()");
        await phone.Page.GotoAsync(Browser.At(shop.Node, Request).AbsoluteUri);
        await phone.Says("You paid before");
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task The_orders_of_another_network_at_the_same_URL_are_left_alone()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await StoreAsVersion030(phone, signedAt: "0");
        await phone.Page.GotoAsync(Browser.At(shop.Node, Request).AbsoluteUri);
        await phone.Confirm();

        await phone.Page.EvaluateAsync("""
            async () => {
              const journal = await import("/journal.js"), id = location.hash.split("=")[1];
              await journal.write({ ...await journal.read(id), network: "0".repeat(64) });
            }
            """);
        await phone.Leave();
        await phone.Page.GotoAsync(Browser.At(shop.Node, Request).AbsoluteUri);
        await Assertions.Expect(phone.Page.Locator("#confirm")).ToHaveTextAsync("Pay 2 SHOP");
    }

    [Fact]
    public async Task A_page_signs_nothing_after_its_network_was_replaced()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        await using var phone = await shop.OpenPhone(_guest, Request);
        await phone.Page.Locator("#confirm:enabled").WaitForAsync();
        await phone.Page.RouteAsync("**/api/v1/network", route => WalletSteps.Change(route, one => one["genesis"] = new string('0', 64)));
        await phone.Confirm("Not paid");
        await phone.Shows(".verdict", "another network");
        Assert.Equal(20, await shop.BalanceOf(_guest.Address));
    }

    [Fact]
    public async Task A_page_whose_token_may_not_pay_says_so_before_it_signs()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        await using var phone = await shop.OpenPhone(_guest, Request);
        await phone.Page.Locator("#confirm:enabled").WaitForAsync();
        await phone.Page.RouteAsync("**/api/v1/network", async route =>
        {
            await phone.Page.RouteAsync("**/available", async funds => await funds.FulfillAsync(
                new() { Response = await funds.FetchAsync(), Headers = [new("Bloom-May-Pay", "no")] }));
            await route.ContinueAsync();
        });
        await phone.Confirm("Not paid");
        await phone.Shows(".verdict", "no right to pay");
    }

    [Fact]
    public async Task An_open_page_asks_before_it_pays_a_higher_fee_hides_the_raw_refusal_and_can_be_left()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        await using var phone = await shop.OpenPhone(_guest, Request);
        var signed = new System.Collections.Concurrent.ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        await phone.Page.RouteAsync("**/available", route =>
            WalletSteps.Change(route, funds => funds["fee_rate"] = signed.IsEmpty ? 0 : 1000));
        await phone.Page.RouteAsync(WalletSteps.Submissions, route =>
        {
            signed[route.Request.PostData!] = true;
            return route.FulfillAsync(new() { Status = 422, Body = """{"outcome": "FeeTooLow", "detail": "it breaks rule 9"}""" });
        });
        await phone.Confirm("Not decided yet");
        Assert.DoesNotContain("rule 9", await phone.Page.InnerTextAsync("#checkout"), StringComparison.Ordinal);
        await Assertions.Expect(phone.Page.Locator("#leave")).ToHaveAttributeAsync("href", "wallet");

        await phone.Page.Locator("#raise").ClickAsync();
        await phone.Shows(".ticket", "Fee");
        Assert.Single(signed);
        await phone.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
    }

    [Theory, InlineData(false), InlineData(true)]   // another node may still have the first transaction
    public async Task A_payment_whose_fee_has_become_too_low_is_replaced_with_the_same_coins(bool firstWins)
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin));
        await using var phone = await shop.OpenPhone(_guest, Request);
        var (signed, isRaised, isCut) = (new List<string>(), false, true);
        await phone.Page.RouteAsync(WalletSteps.Submissions, route =>
        {
            var hex = route.Request.PostDataJSON()!.Value.GetProperty("hex").GetString()!;
            if (!signed.Contains(hex)) signed.Add(hex);
            return isRaised && hex == signed[0] ? route.FulfillAsync(new() { Status = 422, Body = """{"outcome": "FeeTooLow"}""" })
                : isCut ? route.AbortAsync()
                : route.ContinueAsync();
        });
        await phone.Confirm("No answer yet");
        await shop.Pay(new Payee(_guest.Address, 100 * Coin));
        await phone.Page.RouteAsync("**/available", route => WalletSteps.Change(route, funds => funds["fee_rate"] = 2));
        await phone.Leave();   // the page has just heard of the coins, and submits again
        isRaised = true;
        await phone.Page.GotoAsync(Browser.At(shop.Node, Request).AbsoluteUri);
        await phone.Says("Not decided yet");
        await phone.Page.Locator("#raise").ClickAsync();
        await phone.Confirm("No answer yet");

        if (firstWins)
            await shop.Api.Post("transactions", new(signed[0]), ApiJson.Default.SignedTransaction, ApiJson.Default.SubmittedFacts);
        isCut = false;
        await phone.Says("You paid");
        Assert.Equal((2, signed[0][16..88]), (signed.Count, signed[1][16..88]));   // the first input
        Assert.Equal(firstWins ? 118 : 117.99999528m, await shop.BalanceOf(_guest.Address));
    }

    [Fact]
    public async Task Without_a_block_that_frees_the_coins_the_page_says_after_a_minute_that_nothing_was_sent()
    {
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await phone.Page.RouteAsync("**/available", route => WalletSteps.Change(route, funds => funds["waiting"] = Coin));
        await phone.Order(_owner.Address, "all");
        await phone.Shows("#confirm", "Pay 1 SHOP");
        await phone.Confirm("Paying…");
        await phone.Page.WaitForRequestAsync("**/available");   // so the minute has begun

        // Only the date moves. Timers that move too would end a request in flight.
        await phone.Page.EvaluateAsync("() => { const { now } = Date; Date.now = () => now() + 61_000; }");
        await phone.Shows(".verdict", "Nothing was sent");
    }

    /// <summary>Stores the request with the id and the fields of that version, and with a transaction that no node has.</summary>
    private async Task StoreAsVersion030(Browser phone, string signedAt)
    {
        await phone.Page.Locator("#address").WaitForAsync();
        var hex = (await shop.Api.Sign(_guest, new Payee(_owner.Address, 2 * Coin, "INV-42"))).Hex!;
        Assert.True(Chain.Transaction.TryParse(Convert.FromHexString(hex), out var transaction, out _));
        await phone.Page.EvaluateAsync($$"""
            async () => {
              const payer = "{{_guest.Address}}", address = "{{_owner.Address}}", amount = 200000000;
              const outputs = [{ address, amount }, { address: "494e562d3432".padEnd(64, "0"), amount: 0 }];
              const text = JSON.stringify([payer, false, outputs.map(output => [output.address, output.amount])]);
              const id = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text)), 0, 16).toHex();
              await (await import("/journal.js")).write({
                id, payer, order: { payees: [{ address, amount, reference: "INV-42" }], outputs },
                signedAt: {{signedAt}}, hex: "{{hex}}", txid: "{{transaction.Id}}", amount: 200000000n, fee: 236n,
              });
            }
            """);
    }
}
