using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Keys;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What people do and see on the pages of the wallet.</summary>
internal static class WalletSteps
{
    public const string Submissions = "**/api/v1/transactions", LookUps = "**/available?names=*";

    public static Task Shows(this Browser browser, string selector, string text) =>
        Assertions.Expect(browser.Page.Locator(selector)).ToContainTextAsync(text);

    /// <summary>Waits for the headline of the checkout or the till, and checks that the screen fits a phone's width.</summary>
    public static async Task Says(this Browser browser, string headline, string selector = ".terminal h1")
    {
        await Assertions.Expect(browser.Page.Locator(selector)).ToHaveTextAsync(headline);
        Assert.Equal(browser.Page.ViewportSize!.Width, await browser.Page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
    }

    /// <summary>Waits until the screen has one main button, with a label.</summary>
    public static Task HasMainButton(this Browser browser, string label) =>
        Assertions.Expect(browser.Page.Locator(".terminal .primary:visible")).ToHaveTextAsync([label]);

    /// <summary>Waits until the screen has two equal buttons, and no main one.</summary>
    public static async Task HasChoice(this Browser browser, string pay, string other)
    {
        await Assertions.Expect(browser.Page.Locator(".terminal .answer:visible")).ToHaveTextAsync([pay, other]);
        await Assertions.Expect(browser.Page.Locator(".terminal .primary:visible")).ToHaveCountAsync(0);
    }

    public static async Task AssertNoListScrolls(this Browser browser) => Assert.Empty(await browser.Page.EvaluateAsync<string[]>("""
        () => [...document.querySelectorAll(".terminal *")]
          .filter(one => getComputedStyle(one).overflowY !== "visible" && one.scrollHeight > one.clientHeight).map(one => one.outerHTML)
        """));

    /// <summary>Returns the address of a key as its owner hands it out, with the check letters.</summary>
    public static string Letters(this PrivateKey key) => AddressText.Format(key.Address);

    /// <summary>Makes a key, and saves it as the page demands. Returns the saved file.</summary>
    public static async Task<IDownload> MakeKey(this Browser browser)
    {
        var page = browser.Page;
        await page.Locator("#make").ClickAsync();
        await Assertions.Expect(page.Locator("#saved")).ToBeDisabledAsync();
        Assert.Equal((0, 0), (await page.Locator("#address").CountAsync(), await page.EvaluateAsync<int>("localStorage.length")));
        await browser.SaveBothSchemes("key-save");
        var file = await page.RunAndWaitForDownloadAsync(() => page.Locator("#save").ClickAsync());
        await page.Locator("#saved").ClickAsync();
        await page.Locator("#address").WaitForAsync();
        return file;
    }

    /// <summary>Fills in the wallet's form, which leads to the checkout.</summary>
    public static Task Order(this Browser browser, Hash256 payee, string amount) => browser.Page.Order(payee, amount);

    public static async Task Order(this IPage page, Hash256 payee, string amount)
    {
        await page.Locator("#to").FillAsync(AddressText.Format(payee));
        await page.Locator("#amount").FillAsync(amount);
        await page.Keyboard.PressAsync("Enter");
    }

    /// <summary>Enters a table and its name on a newly loaded wallet, which leads to the checkout.</summary>
    public static async Task EnterTable(this Browser browser, string name, string table)
    {
        await browser.Visit("/wallet");
        await browser.Page.GetByText("Pay several at once").ClickAsync();
        await browser.Page.Locator("#payees").FillAsync(table);
        await browser.Page.Locator("#table-name").FillAsync(name);
        await browser.Page.Locator("#pay-many button").ClickAsync();
    }

    /// <summary>Loads a page of the same node anew, also if only the part after # differs.</summary>
    public static async Task Visit(this Browser browser, string url)
    {
        await browser.Leave();
        await browser.Page.GotoAsync(new Uri(new Uri(browser.Page.Url), url).AbsoluteUri);
    }

    /// <summary>
    /// Leaves a page whose requests must not reach the node. Chromium can let one pass all routes if it starts as its page ends.
    /// </summary>
    public static async Task Leave(this Browser browser)
    {
        await browser.Page.EvaluateAsync("() => { window.fetch = () => new Promise(() => {}); }");
        await browser.Page.GotoAsync(new Uri(new Uri(browser.Page.Url), "/icon.svg").AbsoluteUri);
    }

    /// <summary>Changes the JSON of the node's answer.</summary>
    public static async Task Change(IRoute route, Action<JsonNode> change)
    {
        var answer = JsonNode.Parse(await (await route.FetchAsync()).BodyAsync())!;
        change(answer);
        await route.FulfillAsync(new() { Body = answer.ToJsonString() });
    }

    /// <summary>Pays under any id with the page's key, as another wallet could. Returns the txid.</summary>
    public static Task<string> PayWithMark(this Browser browser, string id, Payee paid)
    {
        return browser.Page.EvaluateAsync<string>("""
            async json => {
              const { id, paid } = JSON.parse(json), key = await (await import("/keys.js")).load();
              const [{ get, post }, { digestOf, nameOf }, { quote, sign }] =
                await Promise.all(["/api.js", "/marks.js", "/payment.js"].map(path => import(path)));
              const funds = await get(`addresses/${key.address}/available`), mark = await nameOf(id) + await digestOf(paid);
              const { hex, txid } = await sign(quote(paid, funds, key.address, mark).payment, key);
              await post("transactions", { hex });
              return txid;
            }
            """, JsonSerializer.Serialize(new { id, paid = OrderOf(paid) }));

        static object OrderOf(Payee payee) => new
        {
            payees = new[] { new { address = $"{payee.Address}", amount = payee.Amount, reference = payee.Reference } },
            outputs = payee.ToOutputs().Select(output => new { address = $"{output.Address}", amount = output.Amount }),
        };
    }

    /// <summary>Opens the same URL in another tab.</summary>
    public static Task<IPage> OpenTab(this Browser browser) =>
        browser.Page.RunAndWaitForPopupAsync(() => browser.Page.EvaluateAsync("void window.open(location.href)"));

    /// <summary>Presses the checkout's button, and waits for a headline: by default, that the payment is final.</summary>
    public static async Task Confirm(this Browser browser, string headline = "You paid")
    {
        await browser.Page.Locator("#confirm").ClickAsync();
        await browser.Says(headline);
    }

    /// <summary>Types an amount at the till, and returns the request that its code holds.</summary>
    public static async Task<PaymentRequest> Charge(this Browser till, string amount, string purpose)
    {
        await till.Page.Locator("#asked").FillAsync(amount);
        await till.Page.Locator("#purpose").FillAsync(purpose);
        await till.Page.Locator("#charge").ClickAsync();
        return await till.ReadCode();
    }

    public static async Task<PaymentRequest> ReadCode(this Browser till)
    {
        Assert.True(await till.Page.Locator(".code")
            .EvaluateAsync<bool>("async code => { await code.decode(); return code.width > 200; }"));
        var drawn = Uri.UnescapeDataString((await till.Page.Locator(".code").GetAttributeAsync("src"))!.Split("link=")[1]);
        Assert.Equal(await till.Page.Locator("#link").GetAttributeAsync("href"), drawn);
        Assert.True(PaymentRequest.TryParse(drawn, out var request, out var fault), fault);
        return request;
    }
}
