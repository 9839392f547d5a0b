using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

[Collection<ApiNode>]
[Trait("Needs", "Browser")]
public sealed partial class ApiPageTests(ApiNode api)
{
    [Fact]
    public async Task The_pages_work_below_a_path_of_a_proxy_and_the_api_can_be_tried_there_without_any_other_site()
    {
        const string folder = "/bloom/node/";
        await using var proxy = await ReverseProxy.Start(Browser.At(api.Node), folder.TrimEnd('/'));
        await using var browser = await Browser.Open(1200, 900);
        var page = browser.Page;
        await page.GotoAsync(new Uri(proxy.Address, folder).ToString());
        await browser.OpenBlock(row: 0);
        await Assertions.Expect(page.Locator("#status")).ToHaveAttributeAsync("data-state", "live");
        await page.Locator(".transaction .flow a").First.ClickAsync();
        await Assertions.Expect(page.Locator(".history tbody tr")).Not.ToHaveCountAsync(0);

        await page.GetByRole(AriaRole.Link, new() { Name = "API" }).ClickAsync();
        await page.Locator("#operations-Chain-getTip").ClickAsync();
        await page.GetByText("Try it out").ClickAsync();
        await page.GetByText("Execute", new() { Exact = true }).ClickAsync();
        await page.Locator(".live-responses-table .response-col_status").Filter(new() { HasTextRegex = Ok() }).WaitForAsync();
        await browser.Save("api", isForDocs: false);

        await page.SetViewportSizeAsync(390, 844);
        Assert.Equal("width=device-width, initial-scale=1", await page.Locator("meta[name=viewport]").GetAttributeAsync("content"));
        Assert.Equal(390, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        Assert.Empty(browser.Complaints);
        Assert.All(browser.Requests.Where(request => request.Scheme != "data"), request =>
            Assert.Equal((proxy.Address.Port, true), (request.Port, request.AbsolutePath.StartsWith(folder, StringComparison.Ordinal))));
    }

    [GeneratedRegex("^200", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Ok();
}
