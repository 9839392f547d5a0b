using System.Runtime.Versioning;
using BloomCoin.Keys;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>On a phone, the screen before paying shows what was paid, and the payer decides.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class ReviewTests(ShopNode shop) : IDisposable
{
    private const string AsWell = "Pay 3.50 SHOP as well", CancelEarlier = "Cancel the earlier payment";

    private readonly PrivateKey _payer = PrivateKey.Generate(), _payee = PrivateKey.Generate();

    public void Dispose()
    {
        _payer.Dispose();
        _payee.Dispose();
    }

    [Fact]
    public async Task A_sale_that_got_stuck_is_cancelled_before_the_next_code_is_paid()
    {
        await using Browser till = await shop.OpenPhone(_payee, "/till"), phone = await Open();
        await GetStuck(till, phone);
        await phone.Page.UnrouteAllAsync();
        await phone.HasChoice(AsWell, CancelEarlier);
        await Expect(phone.Page.Locator("#settle")).ToBeInViewportAsync(new() { Ratio = 1 });
        await phone.SaveBothSchemes("review-stuck");
        await phone.AssertAccessible();
        await phone.Page.Locator("#settle").ClickAsync();
        await phone.Shows("#settled", "was not made");
        await phone.HasMainButton("Pay 3.50 SHOP");
        await phone.SaveBothSchemes("review-settled");
        await phone.Confirm();
        await till.Says("Paid");
        await phone.Page.Locator("#done").ClickAsync();
        await Expect(phone.Page.Locator(".history tbody tr")).ToHaveCountAsync(3);
        await Expect(phone.Page.Locator(".undecided:visible")).ToHaveCountAsync(0);
        Assert.Equal(3.5m, await shop.BalanceOf(_payee.Address));
    }

    [Fact]
    public async Task A_stuck_payment_that_wins_is_named_and_the_till_finds_it()
    {
        await using Browser till = await shop.OpenPhone(_payee, "/till"), phone = await Open();
        var (first, lost) = await GetStuck(till, phone);
        await phone.Page.Locator("#settle").ClickAsync();
        await phone.Says("Cancelling…");
        using var late = new StringContent(lost, null, "application/json");
        (await shop.Api.Send(HttpMethod.Post, "transactions", late)).EnsureSuccessStatusCode().Dispose();
        await phone.Shows(".verdict", "Earlier requests");
        await phone.Shows(".ticket", first.Reference!);
        await phone.SaveBothSchemes("review-too-late");
        await phone.Page.Locator("#next").ClickAsync();
        await phone.HasChoice(AsWell, "Already paid");
        await Expect(phone.Page.Locator("#cancel")).ToBeInViewportAsync(new() { Ratio = 1 });
        await phone.SaveBothSchemes("checkout-doubt", isForDocs: true);

        await till.Page.Locator("#next").ClickAsync();
        await till.Page.GetByText("Earlier requests").ClickAsync();
        await till.Page.Locator(".payees li", new() { HasText = first.Reference }).Locator("a").ClickAsync();
        await till.Says("Paid");
    }

    [Fact]
    public async Task The_reminder_of_a_stuck_sale_shows_the_later_payment_and_a_reload_keeps_its_cancellation()
    {
        await using Browser till = await shop.OpenPhone(_payee, "/till"), phone = await Open();
        await GetStuck(till, phone);
        await phone.Page.UnrouteAllAsync();
        await phone.Confirm();
        await phone.Page.Locator("#done").ClickAsync();
        await phone.Page.GetByText("Finish or cancel it").ClickAsync();
        await phone.HasChoice(AsWell, "Cancel this payment");
        await phone.SaveBothSchemes("review-resumed");

        await phone.Page.RouteAsync(WalletSteps.Submissions, route => route.AbortAsync());
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Says("Cancelling…");
        await phone.Page.ReloadAsync();
        await phone.Shows("#begun", "Your cancellation has not arrived");
        await phone.HasMainButton("Cancel this payment");
        await phone.SaveBothSchemes("review-cancelling");
        await phone.Page.UnrouteAllAsync();
        await phone.Page.Locator("#cancel-order").ClickAsync();
        await phone.Says("Cancelled");
        Assert.Equal(3.5m, await shop.BalanceOf(_payee.Address));
    }

    [Fact]
    public async Task A_link_that_was_paid_shows_its_price_and_is_paid_again_with_one_tap()
    {
        await using var phone = await Open();
        for (var count = 0; count < 3; count++)
        {
            await phone.Visit($"/wallet#{new PaymentRequest(_payee.Address) { Amount = 35 * ShopNode.Coin / 10, Reference = "Coffee" }}");
            await phone.Shows(".sum", "3.50 SHOP");
            await Expect(phone.Page.Locator(".entry:visible")).ToHaveCountAsync(count);
            if (count > 0) await phone.HasChoice(AsWell, "Already paid");
            await phone.SaveBothSchemes($"review-regular-{count}");
            await phone.Confirm();
        }

        Assert.Equal(10.5m, await shop.BalanceOf(_payee.Address));
        Assert.True(await phone.Page.Locator("#order-id").EvaluateAsync<bool>("id => id.offsetHeight < 20"));   // one line
        Assert.True(await phone.Page.Locator("nav [href=till]").EvaluateAsync<bool>("a => Math.min(a.offsetWidth, a.offsetHeight) >= 44"));
    }

    [Fact]
    public async Task The_next_month_is_paid_with_one_tap_and_the_last_months_name_says_so()
    {
        using PrivateKey ben = PrivateKey.Generate(), cem = PrivateKey.Generate();
        await using var phone = await Open();
        await phone.EnterTable("Salaries 2027-01", Table("January"));
        await phone.Confirm();
        for (var count = 0; count < 2; count++)
        {
            await phone.Visit("/wallet");
            await phone.Page.Locator("#reference").FillAsync($"Difference {count}");
            await phone.Order(_payee.Address, "1");
            if (count == 0) await phone.Confirm();
        }

        await phone.HasChoice("Pay 1 SHOP as well", "Already paid");
        await Expect(phone.Page.Locator(".entry:visible bdi")).ToHaveTextAsync(["Difference 0", "January"]);
        await phone.SaveBothSchemes("review-difference");

        await phone.EnterTable("Salaries 2027-01", Table("February"));
        await Expect(phone.Page.Locator("#checkout > :first-child")).ToContainTextAsync("This name paid 17 SHOP on");
        await phone.Shows("#used", "needs a new name");
        await phone.SaveBothSchemes("review-used-name");
        await phone.EnterTable("Salaries 2027-02", Table("February"));
        await phone.HasChoice("Pay 17 SHOP as well", "Already paid");
        await Expect(phone.Page.Locator("#cancel")).ToBeInViewportAsync(new() { Ratio = 1 });
        await Expect(phone.Page.Locator(".entry:visible .amount")).ToHaveTextAsync(["1 SHOP", "12 SHOP", "2 SHOP", "3 SHOP"]);
        await Expect(phone.Page.Locator("#checkout .warning")).ToHaveCountAsync(0);
        await phone.AssertNoListScrolls();
        await phone.SaveBothSchemes("review-next-month");
        await phone.AssertAccessible();
        await phone.Confirm();
        Assert.Equal(25, await shop.BalanceOf(_payee.Address));

        string Table(string month) => $"name\taddress\tamount\treference\nAnna\t{_payee.Letters()}\t12\t{month}\n"
            + $"Ben\t{ben.Letters()}\t2\t{month}\nCem\t{cem.Letters()}\t3\t{month}";
    }

    [Fact]
    public async Task The_balance_counts_each_payment_that_the_history_shows()
    {
        await using var phone = await Open();
        await phone.Page.RouteAsync("**/live/*", _ => { });   // so that no news mends the first answer
        await phone.Page.RouteAsync($"**/addresses/{_payer.Address}",
            route => WalletSteps.Change(route, held => (held["height"], held["total"]) = (0, 0)), new() { Times = 1 });
        await phone.Page.ReloadAsync();
        Assert.Equal("100 SHOP", await phone.Page.InnerTextAsync(".balance .figure"));
    }

    private async Task<Browser> Open()
    {
        await shop.Pay(new Payee(_payer.Address, 100 * ShopNode.Coin));
        var phone = await shop.OpenPhone(_payer, "/wallet");
        await phone.Page.Locator("#to").WaitForAsync();
        return phone;
    }

    /// <summary>Pays a sale while submissions are lost, and scans the next code. Returns the first request and its submission.</summary>
    private static async Task<(PaymentRequest First, string Lost)> GetStuck(Browser till, Browser phone)
    {
        string? lost = null;
        await phone.Page.RouteAsync(WalletSteps.Submissions, route =>
        {
            lost ??= route.Request.PostData;
            return route.AbortAsync();
        });
        var first = await till.Charge("3.50", "Coffee");
        await phone.Visit($"/wallet#{first}");
        await phone.Confirm("No answer yet");
        await till.Page.Locator("#next").ClickAsync();
        await phone.Visit($"/wallet#{await till.Charge("3.50", "Coffee")}");
        return (first, lost!);
    }
}
