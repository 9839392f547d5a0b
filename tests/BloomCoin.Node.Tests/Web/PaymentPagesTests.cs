using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Verbs;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Two people pay each other with the wallet in real browsers.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ApiNode>]
public sealed class PaymentPagesTests(ApiNode api)
{
    private const string Reference = "INV-42 שלום";

    [Fact]
    public async Task The_link_of_a_request_fills_in_the_payers_wallet_and_the_payee_sees_when_it_is_final()
    {
        await using Browser payee = await Browser.Open(1200, 900), payer = await Browser.Open(390, 844);
        await Open(payee, Browser.At(api.Node, "/wallet").ToString());
        await payee.Page.GetByText("Ask for a payment").ClickAsync();
        await payee.Page.Locator("#asked").FillAsync("1.25");
        await payee.Page.Locator("#purpose").FillAsync(Reference);
        await payee.Page.Keyboard.PressAsync("Enter");
        var link = (await payee.Page.Locator("#link").TextContentAsync())!;
        await Assertions.Expect(payee.Page.Locator("#request + .result .state")).ToHaveTextAsync("Not paid yet.");
        Assert.True(await payee.Page.Locator(".code").EvaluateAsync<bool>("async code => { await code.decode(); return code.naturalWidth > 0; }"));
        await payee.Save("wallet-request", isForDocs: false);

        await Open(payer, link);
        await Assertions.Expect(payer.Page.Locator("#amount")).ToHaveValueAsync("1.25");
        await Assertions.Expect(payer.Page.Locator("#reference")).ToHaveValueAsync(Reference);
        await payer.Save("wallet-link-390", isForDocs: false);
        await GetCoins(payer);
        await payer.Page.Locator("#pay button").ClickAsync();

        await Assertions.Expect(payee.Page.Locator("#request + .result")).ToContainTextAsync("Paid.");
        await Assertions.Expect(payee.Page.Locator("#request + .result .state")).ToContainTextAsync("final");
        await Assertions.Expect(payee.Page.Locator(".history bdi")).ToHaveTextAsync(Reference);
        await Assertions.Expect(payer.Page.Locator("#pay + .result .state")).ToContainTextAsync("final");
        Assert.Equal("/wallet", await payer.Page.EvaluateAsync<string>("location.pathname + location.hash"));   // a reload must not fill in the same payment
        await payee.Save("wallet-paid", isForDocs: false);
        await payer.Page.Locator(".history a[href^='tx/']").First.ClickAsync();
        await Assertions.Expect(payer.Page.Locator(".flow bdi")).ToHaveTextAsync(Reference);
        await payer.Save("payment-reference-390", isForDocs: false);
        await payer.Page.Locator(".brand").ClickAsync();
        await Assertions.Expect(payer.Page.Locator("#payments bdi").First).ToHaveTextAsync(Reference);
        await payer.Save("home-reference-390", isForDocs: false);
        await payee.Page.Locator(".brand").ClickAsync();
        await Assertions.Expect(payee.Page.Locator("#payments bdi").First).ToHaveTextAsync(Reference);
        await payee.Save("home-reference", isForDocs: false, isWhole: false);
        Assert.Empty(payee.Complaints);
    }

    [Fact]
    public async Task A_table_pays_everybody_at_once_or_says_what_is_wrong_with_it()
    {
        await using var browser = await Browser.Open(1200, 900);
        var page = browser.Page;
        await Open(browser, Browser.At(api.Node, "/wallet").ToString());
        await GetCoins(browser);
        using PrivateKey first = ReferenceBalances.Key(2), second = ReferenceBalances.Key(3);
        await page.GetByText("Pay several at once").ClickAsync();
        await page.Locator("#payees").FillAsync($"address\tamount\n{first.Address}\t0.1\n{second.Address}");
        await page.Locator("#pay-many button").ClickAsync();
        await Assertions.Expect(page.Locator("#pay-many + .result .fault")).ToHaveTextAsync("line 3: the amount is missing");

        await page.Locator("#payees").FillAsync($"address\tamount\treference\n{AddressText.Format(first.Address)}\t0.1\tJanuary\n{second.Address}\t0.2\t");
        await page.Locator("#pay-many button").ClickAsync();
        await Assertions.Expect(page.Locator("#pay-many + .result")).ToContainTextAsync("2 payees get 0.3 BLOOM in one payment.");
        await browser.Save("wallet-table", isForDocs: false);
        await page.GetByText("Pay 0.3 BLOOM").ClickAsync();
        await Assertions.Expect(page.Locator("#pay-many + .result .state")).ToContainTextAsync("final");
        using var client = new ApiClient(Browser.At(api.Node));
        Assert.Equal("January", Assert.Single((await client.Get($"addresses/{first.Address}/history", ApiJson.Default.HistoryPage)).Transactions[0].References!));
        Assert.Equal(20_000_000ul, (await client.Get($"addresses/{second.Address}", ApiJson.Default.BalanceFacts)).Total);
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
        await page.GotoAsync(Browser.At(api.Node, "/wallet").ToString());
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

        await page.Locator("#password").FillAsync("sécret");
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator("#address")).ToHaveTextAsync(AddressText.Format(key.Address));
        Assert.Equal(await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken), await page.EvaluateAsync<string>("localStorage['bloomcoin.key']"));

        await GetCoins(browser);
        using var friend = ReferenceBalances.Key(4);
        await page.Locator("#to").FillAsync(friend.Address.ToString());
        await page.Locator("#amount").FillAsync("1");
        await page.Locator("#unlock").FillAsync("sécret");
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page.Locator("#pay + .result")).ToContainTextAsync("1 BLOOM sent");
        folder.Delete(recursive: true);
    }

    /// <summary>Opens the wallet and makes a key.</summary>
    private static async Task Open(Browser browser, string url)
    {
        await browser.Page.GotoAsync(url);
        await browser.Page.Locator("#make").ClickAsync();
        await browser.Page.Locator("#address").WaitForAsync();
    }

    private async Task GetCoins(Browser browser)
    {
        using var client = new ApiClient(Browser.At(api.Node));
        await Eventually.True("a reward can be spent", async () => (await client.Get("tip", ApiJson.Default.TipFacts)).Height > Constants.CoinbaseMaturity, TimeSpan.FromMinutes(2));
        await browser.Page.Locator("#gift").ClickAsync();
        await Assertions.Expect(browser.Page.Locator("#available, .balance .figure").Last).ToContainTextAsync("5 BLOOM");
    }
}
