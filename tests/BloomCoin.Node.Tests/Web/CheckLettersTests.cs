using System.Runtime.Versioning;
using BloomCoin.Keys;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The pages pay an address without its check letters only after a tick, and never add the letters to it.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class CheckLettersTests(ShopNode shop) : IDisposable
{
    private readonly PrivateKey _payer = PrivateKey.Generate(), _payee = PrivateKey.Generate();

    public void Dispose()
    {
        _payer.Dispose();
        _payee.Dispose();
    }

    [Fact]
    public async Task The_form_a_link_and_a_new_table_need_the_tick_and_a_begun_table_does_not()
    {
        await shop.Pay(new Payee(_payer.Address, 30 * ShopNode.Coin));
        await using var phone = await shop.OpenPhone(_payer, "/wallet");
        var page = phone.Page;
        await page.Locator("#to").FillAsync($"{_payee.Address}");
        await page.Locator("#amount").FillAsync("1");
        await page.Keyboard.PressAsync("Enter");
        await Refuses(phone, "letters-form");
        await page.Locator("#unchecked").CheckAsync();
        await page.Locator("#to").FillAsync($"{_payee.Address}".ToUpperInvariant());
        await page.Keyboard.PressAsync("Enter");
        await Refuses(phone, "letters-form");
        await page.Locator("#unchecked").CheckAsync();
        await page.Locator("#pay .primary").ClickAsync();
        await Expect(page.Locator(".party")).ToHaveAttributeAsync("title", $"{_payee.Address}");
        await phone.Confirm();

        await phone.Visit($"/wallet#bloom:{_payee.Address}?amount=2");
        await Refuses(phone, "letters-link");
        await Admit(phone);
        await phone.Confirm();

        await phone.EnterTable("wages", $"{_payee.Address}\t4");
        await Refuses(phone, "letters-table");
        await page.Locator("#unchecked-table").CheckAsync();
        await page.Locator("#pay-many button").ClickAsync();
        await phone.Confirm();
        await phone.EnterTable("wages", $"{_payee.Address}\t4");
        await phone.Says("You paid before");
        await phone.EnterTable("wages", $"{_payee.Address}\t4\n{shop.Treasury}\t1");
        await Refuses(phone, "letters-table");
        Assert.Equal(7, await shop.BalanceOf(_payee.Address));
    }

    [Fact]
    public async Task The_till_needs_the_tick_and_its_codes_and_refunds_have_the_letters()
    {
        await using var till = await shop.OpenPhone(null, $"/address/{_payee.Address}");
        await till.Shows(".hash.whole", $"{_payee.Address}");
        await till.Visit($"/till?address={_payee.Address}");
        await Refuses(till, "letters-till");
        await till.AssertAccessible();
        await Admit(till);
        var request = await till.Charge("2", "");
        var link = till.Page.Locator($"#link[href*='#bloom:{_payee.Letters()}?']");
        await link.WaitForAsync();
        await shop.Pay(new Payee(_payee.Address, ShopNode.Coin, request.Reference));
        await till.Says("Too little");
        await link.WaitForAsync();

        await using var wallet = await shop.OpenPhone(_payee, "/wallet");
        await wallet.Page.Locator($".refund[href*='#bloom:{shop.TreasuryKey.Letters()}?']").WaitForAsync();
    }

    private static async Task Admit(Browser browser)
    {
        await Expect(browser.Page.Locator("#admit")).ToBeDisabledAsync();
        await browser.Page.Locator("#unchecked").CheckAsync();
        await browser.Page.Locator("#admit").ClickAsync();
    }

    private async Task Refuses(Browser browser, string picture)
    {
        await browser.Shows("#page", "Get the address from its owner again");
        var refusal = await browser.Page.Locator("section:has(.tick)").InnerHTMLAsync();
        Assert.DoesNotContain(_payee.Letters(), refusal, StringComparison.Ordinal);
        await browser.SaveBothSchemes(picture);
    }
}
