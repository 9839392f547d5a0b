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

    [Theory, InlineData(5, 5), InlineData(12, 0)]
    public async Task A_request_that_was_paid_with_other_amounts_says_so_in_any_browser(ulong first, ulong second)
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        foreach (var coins in ((ulong[])[first, second]).Where(coins => coins > 0))
            await shop.Api.AwaitFinal(await shop.Api.Pay(_payer, new Payee(_payee.Address, coins * Coin, "INV-1")));
        await using var phone = await shop.OpenPhone(_payer, Link(10, "INV-1"));
        await phone.Says("You paid before");
        await Expect(phone.Page.Locator(".verdict .sum")).ToHaveTextAsync($"{first + second} SHOP");
        await phone.SaveBothSchemes($"checkout-earlier-{first}");
        await phone.Page.Locator("#again").ClickAsync();
        await Expect(phone.Page.Locator("#confirm")).ToHaveTextAsync("Pay 10 SHOP more");

        await phone.Visit(Link(10, "INV-2"));
        await Expect(phone.Page.Locator("#confirm")).ToHaveTextAsync("Pay 10 SHOP");
        await Expect(phone.Page.Locator("#earlier")).ToBeHiddenAsync();
    }

    [Theory, InlineData(5), InlineData(6)]
    public async Task The_pasted_link_for_the_rest_of_a_request_pays_the_rest(ulong first)
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        await using var till = await shop.OpenPhone(_payee, "/till");
        await using var phone = await shop.OpenPhone(_payer, $"/wallet#{await till.Charge("10", "") with { Amount = first * Coin }}");
        await phone.Confirm();
        await till.Says("Too little");
        await phone.Visit("/wallet");
        await phone.Page.Locator("#to").FillAsync((await till.Page.Locator("#link").GetAttributeAsync("href"))!);
        await Expect(phone.Page.Locator("#amount")).ToHaveValueAsync($"{10 - first}");
        await phone.Page.Keyboard.PressAsync("Enter");
        await Expect(phone.Page.Locator("#confirm")).ToHaveTextAsync($"Pay {10 - first} SHOP more");
        await phone.SaveBothSchemes("checkout-more");
        await phone.Confirm();
        await till.Says("Paid");
    }

    [Fact]
    public async Task A_payment_that_arrives_while_the_payer_is_asked_takes_the_button_away()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * Coin));
        await using var phone = await shop.OpenPhone(_payer, Link(10, "INV-1"));
        await phone.Page.Locator("#confirm:enabled").WaitForAsync();
        await shop.Api.Pay(_payer, new Payee(_payee.Address, 4 * Coin, "INV-1"));
        await phone.Says("You paid before");
        await Expect(phone.Page.Locator("#confirm")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_predecessor_counts_up_to_the_move_of_its_coins_and_only_with_what_its_outputs_pay()
    {
        using var old = PrivateKey.Generate();
        await shop.Pay(new Payee(old.Address, 30 * Coin), new Payee(_payer.Address, 30 * Coin));
        await using Browser before = await shop.OpenPhone(old, "/wallet"), phone = await shop.OpenPhone(_payer, "/wallet");
        var (wage, own) = (new Payee(_payee.Address, Coin), new Payee(old.Address, 1));
        await shop.Api.AwaitFinal(await before.PayWithMark("faked", own, named: wage));
        for (var number = 1; number <= 21; number++)
        {
            using var other = PrivateKey.Generate();
            var record = new Payee(number == 21 ? old.Address : other.Address, 1);
            var txid = await phone.PayWithMark($"bloom: predecessor {number}", record);
            if (number % 7 == 0) await shop.Api.AwaitFinal(txid);
        }

        await shop.Api.AwaitFinal(await before.PayWithMark("paid", wage));
        await shop.Api.AwaitFinal(await shop.Api.Pay(old, new Payee(_payer.Address, 20 * Coin)));
        await shop.Api.AwaitFinal(await before.PayWithMark("late", own, named: wage));

        var table = $"{_payee.Address}\t1";
        await phone.EnterTable("paid", table);
        await phone.Says("You paid before");
        await phone.EnterTable("faked", table);
        await phone.Says("Not paid");
        await phone.EnterTable("late", table);
        await phone.Confirm();
        Assert.Equal(2, await shop.BalanceOf(_payee.Address));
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
