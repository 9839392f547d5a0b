using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Guests pay with their phones, in a real browser.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class CheckoutTests(ShopNode shop) : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    private readonly PrivateKey _guest = PrivateKey.Generate(), _owner = PrivateKey.Generate();

    public void Dispose()
    {
        _guest.Dispose();
        _owner.Dispose();
    }

    [Fact]
    public async Task A_guest_without_a_key_scans_the_till_makes_a_key_pays_and_is_refunded()
    {
        await using var till = await shop.OpenPhone(_owner, "/till");
        foreach (var key in "3.50") await till.Page.Locator(".keypad").GetByText($"{key}", new() { Exact = true }).ClickAsync();
        await till.Page.Locator("#purpose").FillAsync("Coffee");
        await till.SaveBothSchemes("till-amount", isForDocs: true);
        await till.Page.Locator("#charge").ClickAsync();
        var request = await till.ReadCode();
        await Assertions.Expect(till.Page.Locator(".code")).ToBeInViewportAsync(new() { Ratio = 1 });
        await till.SaveBothSchemes("till-code", isForDocs: true);

        await using var phone = await shop.OpenPhone(null, $"/wallet#{request}");
        await phone.Shows(".sum", "3.50 SHOP");
        await phone.SaveBothSchemes("checkout-no-key");
        await phone.MakeKey();
        await phone.Shows("#checkout", "You have 0 SHOP, which is not enough for 3.50 SHOP.");
        await phone.SaveBothSchemes("checkout-no-coins");
        var guest = Hash256.Parse((await phone.Page.Locator("#address").TextContentAsync())!);
        await shop.Pay(new Payee(guest, 20 * Coin, null));
        await Assertions.Expect(phone.Page.Locator("#confirm")).ToBeEnabledAsync();
        await Assertions.Expect(phone.Page.Locator("#confirm")).ToBeInViewportAsync(new() { Ratio = 1 });
        foreach (var word in (string[])["festival", request.Reference!, AddressText.Format(_owner.Address)[..8]])
            await phone.Shows(".ticket", word);
        await Assertions.Expect(phone.Page.GetByRole(AriaRole.Searchbox)).ToBeHiddenAsync();
        await phone.SaveBothSchemes("checkout", isForDocs: true);
        await phone.Confirm();
        await Assertions.Expect(phone.Page.Locator("[data-tone=paid]")).ToHaveCountAsync(0);   // only the till looks so
        await SavesTheReceipt(phone);
        await phone.SaveBothSchemes("checkout-paid", isForDocs: true);

        await till.Says("Paid");
        await till.Shows(".parts", AddressText.Format(guest)[..8]);
        await till.SaveBothSchemes("till-paid", isForDocs: true);
        await till.Page.Locator(".refund").ClickAsync();
        await till.Confirm("You refunded");
        await till.Page.Locator("#done").ClickAsync();
        await till.Says("Refunded");
        await phone.Says("Refunded");
        await till.SaveBothSchemes("till-refunded");
        Assert.Equal((20, 0), (await shop.BalanceOf(guest), await shop.BalanceOf(_owner.Address)));   // this network has no fees

        await phone.Page.GetByRole(AriaRole.Link, new() { Name = "…" }).ClickAsync();
        await phone.Shows(".flow bdi", request.Reference!);
        await SavesTheReceipt(phone);
        await phone.SaveBothSchemes("payment");
        await phone.Page.Locator(".brand").ClickAsync();
        await Assertions.Expect(phone.Page.Locator("#payments bdi").Nth(1)).ToHaveTextAsync(request.Reference!);
        await shop.Pay(new Payee(guest, 12_345_612_345_678, null));
        await phone.Page.SetViewportSizeAsync(1250, 800);   // where the list of payments is narrowest
        await phone.Shows("#payments", "123,456.12345678");
        Assert.True(await phone.Page.Locator("#payments .amount").First.EvaluateAsync<bool>("sum => sum.scrollWidth <= sum.clientWidth"));
        Assert.Empty(phone.Complaints.Concat(till.Complaints));
        Assert.DoesNotContain(till.Requests, url => url.AbsolutePath == "/live");   // which has the advice for operators
    }

    [Fact]
    public async Task An_order_is_paid_once_despite_a_503_a_reload_another_tab_and_another_scan()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin, null));
        var url = $"/wallet#{new PaymentRequest(_owner.Address) { Amount = 2 * Coin, Reference = "INV-42 שלום" }}";
        await using var phone = await shop.OpenPhone(_guest, url);
        var page = phone.Page;
        await page.Locator("#confirm").WaitForAsync();
        var tab = await phone.OpenTab();
        await tab.Locator("#confirm").WaitForAsync();

        var unavailable = new RouteFulfillOptions { Status = 503, Body = """{"status": 503, "detail": "the standby is away"}""" };
        await page.RouteAsync(WalletSteps.Submissions, async route =>
        {
            await page.RouteAsync(WalletSteps.LookUps, lookUp => lookUp.FulfillAsync(unavailable));
            await route.FetchAsync();
            await route.FulfillAsync(unavailable);
        });
        await page.Locator("#confirm").EvaluateAsync("button => { button.click(); button.click(); }");
        await phone.Says("No answer yet");
        await Assertions.Expect(page.Locator("body")).Not.ToContainTextAsync("standby");
        await phone.SaveBothSchemes("checkout-no-answer");
        await page.ReloadAsync();
        await phone.Says("No answer yet");

        await Assertions.Expect(tab.Locator(".terminal h1")).ToHaveTextAsync("You paid before");
        await page.UnrouteAllAsync();
        await page.GotoAsync(Browser.At(shop.Node, url).AbsoluteUri);
        await phone.HasChoice("Pay 2 SHOP as well", "Already paid");
        Assert.Equal(2, await shop.BalanceOf(_owner.Address));

        await phone.Shows("#earlier", "with this reference, you paid 2 SHOP on");
        await phone.Confirm();
        await phone.Shows("#order-id", "#2");
        Assert.Equal(4, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task A_second_link_replaces_the_first_and_a_damaged_one_is_refused()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin, null));
        var first = new PaymentRequest(shop.Treasury) { Amount = 9 * Coin, Reference = "first" };
        await using var phone = await shop.OpenPhone(_guest, $"/wallet#{first}");
        var page = phone.Page;
        await phone.Shows("#confirm", "Pay 9 SHOP");
        await page.EvaluateAsync($"location.hash = 'bloom:{_owner.Letters()}'");
        await page.Locator("#amount").FillAsync("1,500");
        await page.Keyboard.PressAsync("Enter");
        await phone.Shows(".fault", "1,500 can mean 1500 or 1.500");
        await phone.SaveBothSchemes("checkout-amount");
        await page.Locator("#amount").FillAsync("3,50");
        await page.Keyboard.PressAsync("Enter");
        await phone.Confirm();
        var row = (await shop.Api.Get($"addresses/{_owner.Address}/history", ApiJson.Default.HistoryPage)).Transactions.Single();
        Assert.Equal((35 * Coin / 10, null), (row.Received, row.References));

        await page.EvaluateAsync($"location.hash = 'bloom:{_owner.Letters()}?Reference=INV-1&amount=1'");
        await phone.Says("This link cannot be paid");
        await phone.SaveBothSchemes("checkout-refused");

        await page.GetByText("Open the wallet").ClickAsync();
        await page.Locator("#to").FillAsync($"{first}");
        await Assertions.Expect(page.Locator("#reference")).ToHaveValueAsync("first");
        await page.Locator("#to").FillAsync($"bloom:{_owner.Letters()}");
        Assert.Equal(("", ""), (await page.Locator("#amount").InputValueAsync(), await page.Locator("#reference").InputValueAsync()));

        // What was typed stays, unless the link has a value for it.
        await page.Locator("#amount").FillAsync("7");
        await page.Locator("#to").FillAsync($"bloom:{_owner.Letters()}?reference=second");
        await Assertions.Expect(page.Locator("#reference")).ToHaveValueAsync("second");
        Assert.Equal("7", await page.Locator("#amount").InputValueAsync());
    }

    [Fact]
    public async Task Back_on_the_confirmation_leads_to_the_form_with_what_was_typed()
    {
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await phone.Order(_owner.Address, "7");
        await phone.Shows("#confirm", "Pay 7 SHOP");
        await phone.Page.GoBackAsync();
        await Assertions.Expect(phone.Page.Locator("#amount")).ToHaveValueAsync("7");
    }

    [Fact]
    public async Task A_key_of_another_type_is_refused_with_a_reason()
    {
        using var other = System.Security.Cryptography.ECDsa.Create();
        await using var phone = await shop.OpenPhone(null, "/wallet");
        var pem = System.Text.Encoding.ASCII.GetBytes(other.ExportPkcs8PrivateKeyPem());
        await phone.Page.Locator("#file").SetInputFilesAsync(new FilePayload { Name = "other.pem", MimeType = "text/plain", Buffer = pem });
        await phone.Shows(".steps .fault", "not an Ed25519 key");
    }

    [Fact]
    public async Task The_wallet_opens_although_one_read_loses_its_connection()
    {
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await phone.Page.Locator("#to").WaitForAsync();
        var reads = 0;
        await phone.Page.RouteAsync("**/history?*", route =>
            Interlocked.Increment(ref reads) == 1 ? route.AbortAsync("connectionreset") : route.ContinueAsync());

        await phone.Page.ReloadAsync();

        await phone.Page.Locator("#to").WaitForAsync();
        Assert.True(reads > 1);
    }

    [Fact]
    public async Task All_pays_everything_also_with_more_coins_than_fit_in_a_transaction()
    {
        await shop.Pay([.. Enumerable.Repeat(new Payee(_guest.Address, Coin / 100, null), 1100)]);
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await phone.Order(_owner.Address, "all");
        await phone.Shows("#confirm", "Pay 11 SHOP");
        await phone.Confirm();
        Assert.Equal((0, 11), (await shop.BalanceOf(_guest.Address), await shop.BalanceOf(_owner.Address)));
    }

    [Fact]
    public async Task A_table_says_what_was_understood_and_ignored_and_only_the_checked_one_is_paid()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin, null));
        using var deleted = PrivateKey.Generate();
        await using var phone = await shop.OpenPhone(_guest, "/wallet");
        await phone.Page.GetByText("Pay several at once").ClickAsync();
        await phone.Page.Locator("#table-name").FillAsync("wages");
        await Check($"address\tamount\n{_owner.Letters()}\t0.1\n{deleted.Letters()}");
        await phone.Shows("#pay-many + .result .fault", "line 3");

        await Check($"address\tamount\treference\tdepartment\n{_owner.Letters()}\t0.1\tJanuary\tbar\n{deleted.Letters()}\t0.2\t\tkitchen");
        await phone.Shows("#confirm", "Pay 0.30 SHOP");
        await phone.Shows(".payees", "January");
        await phone.Shows(".notes li:not(.warning):has(bdi)", "department");
        await Assertions.Expect(phone.Page.Locator("#payees")).ToHaveCountAsync(0);   // the table cannot change under its summary
        await phone.SaveBothSchemes("checkout-table");

        await phone.Page.Locator("#cancel").ClickAsync();
        await Check($"address\tamount\n{_owner.Letters()}\t0.1\n{_owner.Letters()}\t0.4");
        await phone.Page.Locator("#confirm").DblClickAsync();
        await phone.Says("You paid");
        Assert.Equal((0.5m, 0), (await shop.BalanceOf(_owner.Address), await shop.BalanceOf(deleted.Address)));

        async Task Check(string table)
        {
            await phone.Page.Locator("#payees").FillAsync(table);
            await phone.Page.Locator("#pay-many button").ClickAsync();
        }
    }

    [Fact]
    public async Task A_table_of_three_parts_is_continued_on_another_device()
    {
        await shop.Pay(new Payee(_guest.Address, 20 * Coin, null));
        await using Browser phone = await shop.OpenPhone(_guest, "/wallet"), laptop = await shop.OpenPhone(_guest, "/wallet");
        string? first = null;
        await phone.Page.RouteAsync(WalletSteps.Submissions, route =>
            (first ??= route.Request.PostData) == route.Request.PostData ? route.ContinueAsync() : route.AbortAsync());
        var table = string.Concat(Enumerable.Repeat($"{_owner.Letters()}\t0.01\n", 450));
        await phone.EnterTable("bonus", table);
        await phone.Confirm("No answer yet");
        await phone.Leave();

        await laptop.EnterTable("bonus", table);
        await laptop.Says("Partly paid");
        await laptop.Shows(".verdict + .ticket", "2 SHOP to 200 payees");
        await laptop.Page.Locator("#rest").ClickAsync();
        await Assertions.Expect(laptop.Page.Locator("#confirm")).ToHaveTextAsync("Pay 2.50 SHOP");
        await laptop.Confirm();
        Assert.Equal(4.5m, await shop.BalanceOf(_owner.Address));
    }

    [Fact]
    public async Task An_encrypted_key_stays_encrypted_in_the_browser_and_pays_with_its_password()
    {
        var folder = StoreFolder.Create("bloom-wallet-");
        var path = Path.Combine(folder.FullName, "my.key");
        using var key = PrivateKey.Generate();
        KeyFile.Create(path, key, "sécret");

        await using var browser = await Browser.Open(1200, 900);
        var page = browser.Page;
        await page.GotoAsync(Browser.At(shop.Node, "/wallet").ToString());
        var other = Path.Combine(folder.FullName, "other.key");
        await File.WriteAllTextAsync(other, """
            -----BEGIN ENCRYPTED PRIVATE KEY-----
            MIGaMFYGCSqGSIb3DQEFDTBJMCgGCSqGSIb3DQEFDDAbBAi08g+wgaZxmwIBATAM
            BggqhkiG9w0CCQUAMB0GCWCGSAFlAwQBKgQQUZbPE8R+AVfvex8YUsrrqARAYTA6
            41uEp2Ctk1et0po/uI98pjDgg4cQLsCI0BjRsicrJjFDpACZYTgBAByM9QNRfufF
            Lep+gkQLGiXkCOMi/Q==
            -----END ENCRYPTED PRIVATE KEY-----
            """);
        foreach (var (file, wrong) in new[] { (other, "wrong297"), (path, "secret") })   // the first one decrypts to a valid padding
        {
            await page.Locator("#file").SetInputFilesAsync(file);
            await Assertions.Expect(page.Locator(".fault")).ToBeEmptyAsync();
            await page.Locator("#password").FillAsync(wrong);
            await page.Keyboard.PressAsync("Enter");
            await Assertions.Expect(page.Locator(".fault")).ToHaveTextAsync("The password is wrong.");
        }

        await page.Locator("#password").FillAsync("se\u0301cret");   // the accent as a character of its own
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator("#address")).ToHaveTextAsync(AddressText.Format(key.Address));
        Assert.Equal(await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken),
            await page.EvaluateAsync<string>("localStorage['bloomcoin.key']"));

        await shop.Pay(new Payee(key.Address, Coin, null));
        await browser.Order(_owner.Address, "1");
        await Assertions.Expect(page.Locator("#confirm")).ToBeEnabledAsync();
        await page.Locator("#unlock").FillAsync("secret");
        await page.Keyboard.PressAsync("Enter");
        await browser.Shows(".fault:visible", "The password is wrong.");
        await page.Locator("#unlock").FillAsync("sécret");
        await browser.Confirm();
        Assert.Equal(1, await shop.BalanceOf(_owner.Address));
        folder.Delete(recursive: true);
    }

    private static async Task SavesTheReceipt(Browser phone)
    {
        var file = await phone.Page.RunAndWaitForDownloadAsync(() => phone.Page.Locator("#receipt").ClickAsync());
        Assert.Contains("\"votes\"", await File.ReadAllTextAsync(await file.PathAsync()), StringComparison.Ordinal);
    }
}
