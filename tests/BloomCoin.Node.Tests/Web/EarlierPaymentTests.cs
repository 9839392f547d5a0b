using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Keys;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Before anybody pays, the checkout says what the key has already paid or sent for the same thing.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class EarlierPaymentTests(ShopNode shop) : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    private readonly PrivateKey _payer = PrivateKey.Generate(), _payee = PrivateKey.Generate();

    public void Dispose()
    {
        _payer.Dispose();
        _payee.Dispose();
    }

    [Fact]
    public async Task An_open_request_follows_what_this_key_has_paid_and_calls_no_amount_due()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin), new Payee(_payee.Address, Coin));
        await using var phone = await shop.OpenPhone(_payer, Link(10, "INV-1"));
        await phone.Page.Locator("#confirm:enabled").WaitForAsync();
        await shop.Api.Pay(_payer, new Payee(_payee.Address, 4 * Coin, "INV-1"));
        await phone.Says("You have paid");
        await phone.Shows(".verdict .sum", "4 SHOP");
        await Expect(phone.Page.Locator("#confirm")).ToHaveCountAsync(0);
        await phone.SaveBothSchemes("checkout-partly");
        await phone.AssertAccessible();

        await shop.Pay(new Payee(_payee.Address, 6 * Coin, "INV-1"));   // a friend
        await phone.Shows(".verdict", "others may have paid too");
        await phone.HasMainButton("Done");
        await using (var laptop = await shop.OpenPhone(_payer, Link(10, "INV-1")))
        {
            await laptop.Shows("#earlier", "only the payee knows what is due");
            await laptop.HasChoice("Pay 10 SHOP as well", "Already paid");
        }

        await Expect(phone.Page.Locator("#checkout")).Not.ToContainTextAsync("6 SHOP");

        await shop.Api.Pay(_payer, new Payee(_payee.Address, 6 * Coin, "INV-1"));
        await phone.Says("You paid before");
        await Expect(phone.Page.Locator(".verdict .sum")).ToHaveTextAsync("10 SHOP");

        var history = await shop.Api.Get($"addresses/{_payee.Address}/history", ApiJson.Default.HistoryPage);
        var sales = history.Transactions.Where(row => row.Other == $"{_payer.Address}").SelectMany(row => row.Payments!);
        await shop.Api.Pay(_payee,
            [.. sales.Select(sale => new Payee(_payer.Address, sale.Amount - 306, $"Refund {sale.Output[..12]}{sale.Output[64..]}"))]);
        await phone.Says("Refunded");
        await phone.Shows(".verdict", "9.99999388 SHOP of it was sent back");   // all, less the fees
        await Expect(phone.Page.Locator("#checkout > button")).ToHaveTextAsync(["Pay this again"]);
        await phone.SaveBothSchemes("checkout-refunded");
        await phone.Page.Locator("#again").ClickAsync();
        await phone.Shows("#earlier", "9.99999388 SHOP of it was sent back");
        await phone.Page.Locator("#cancel").ClickAsync();
        await phone.Shows(".history tbody tr:first-child", "Refund ");
        await Expect(phone.Page.Locator(".history tbody tr:first-child .refund")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_stranger_cannot_make_the_checkout_forget_a_payment()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        await shop.Api.AwaitFinal(await shop.Api.Pay(_payer, new Payee(_payee.Address, 12 * Coin, "INV-42")));
        await shop.Api.Flood(shop.TreasuryKey, _payer.Address, 1000);
        await using var phone = await shop.OpenPhone(_payer, Link(12, "INV-42"));
        await phone.Shows("#earlier", "with this reference, you paid 12 SHOP");
        await phone.Visit(Link(11, "INV-43"));
        await phone.HasMainButton("Pay 11 SHOP");

        // The earlier payment raises no doubt even if its block is dated ahead of the node's clock.
        await phone.Page.RouteAsync("**/history?sent=true*", route => WalletSteps.Change(route, page =>
        {
            foreach (var row in page["transactions"]!.AsArray()) row!["time"] = "2106-01-01T00:00:00Z";
        }));
        await phone.Page.ReloadAsync();
        await phone.HasMainButton("Pay 11 SHOP");

        await phone.Page.RouteAsync("**/history?sent=true*", route => WalletSteps.Change(route, page => page["incomplete"] = true));
        await phone.Page.ReloadAsync();
        await phone.Shows("#reach", "you may have paid this before");
        await phone.HasChoice("Pay 11 SHOP as well", "Already paid");
        await phone.SaveBothSchemes("checkout-cut-short");
        await phone.Page.UnrouteAllAsync(new() { Behavior = Microsoft.Playwright.UnrouteBehavior.IgnoreErrors });
    }

    [Fact]
    public async Task The_pasted_link_for_the_rest_of_a_request_pays_the_rest()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        await using var till = await shop.OpenPhone(_payee, "/till");
        await using var phone = await shop.OpenPhone(_payer, $"/wallet#{await till.Charge("10", "") with { Amount = 5 * Coin }}");
        await phone.Confirm();
        await till.Says("Too little");
        await phone.Visit("/wallet");
        await phone.Page.Locator("#to").FillAsync((await till.Page.Locator("#link").GetAttributeAsync("href"))!);
        await Expect(phone.Page.Locator("#amount")).ToHaveValueAsync("5");
        await phone.Page.Keyboard.PressAsync("Enter");
        await phone.Shows("#earlier", "This request has counted that");
        await phone.HasMainButton("Pay 5 SHOP");
        await phone.SaveBothSchemes("checkout-more");
        await phone.Confirm();
        await till.Says("Paid");
    }

    [Fact]
    public async Task Messages_keep_what_was_typed_and_a_payment_to_oneself_is_no_change()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        await using var phone = await shop.OpenPhone(_payer, "/search?q=inv-7");
        await Expect(phone.Page.Locator(".failure p").First).ToContainTextAsync("inv-7 is neither");
        await phone.Visit("/wallet");
        await phone.Order(_payee.Address, "99999999999");
        await phone.Shows("#pay + .result", "and the most is");
        await Expect(phone.Page.Locator("#pay + .result")).Not.ToContainTextAsync("rule");

        await phone.Order(_payer.Address, "5");
        await phone.Confirm();
        await phone.Page.Locator("#checkout a[href^=tx]").ClickAsync();
        await phone.Shows("#page h1", "Payment of 5 SHOP");
        await Expect(phone.Page.Locator("[aria-label=to] li:has(.note) .amount")).ToHaveTextAsync("25 SHOP");
    }

    [Fact]
    public async Task Neither_a_mark_nor_a_reference_is_found_as_an_address()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        await using var phone = await shop.OpenPhone(_payer, "/wallet");
        var txid = await phone.PayWithMark("rent", new Payee(_payee.Address, Coin, "Flat 7"));
        await shop.Api.AwaitFinal(txid);
        var outputs = (await shop.Api.Get($"transactions/{txid}", ApiJson.Default.FoundTransactionFacts)).Transaction.Outputs;
        foreach (var data in (OutputFacts[])[outputs[0], outputs[2]])
        {
            await phone.Visit($"/search?q={data.Address}");
            await phone.Shows("#page h1", "Not found");
        }
    }

    private string Link(ulong coins, string reference) =>
        $"/wallet#{new PaymentRequest(_payee.Address) { Amount = coins * Coin, Reference = reference }}";
}
