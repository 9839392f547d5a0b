using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Finality;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The live view shows the time until final, the sealers and the database in a real browser.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Browser")]
public sealed class VitalsTests
{
    [Fact]
    public async Task A_sealer_that_does_not_run_stands_out_and_the_last_blocks_survive_a_restart()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        await network.Begin(0, 1);
        for (var block = 0; block < 2; block++) await network.Pay(0, 1);
        await using var browser = await Browser.Open(1400, 900);
        var page = browser.Page;
        await page.GotoAsync($"{Browser.At(network[0])}");

        await Expect(page.Locator("#until-final")).ToContainTextAsync("s");
        await Expect(page.Locator("#median")).ToContainTextAsync("s");   // of payments from before the page was opened
        await Expect(page.Locator("#store")).ToContainTextAsync("B");
        await Expect(page.Locator($"{RowOf(2)} td")).ToHaveTextAsync(["none lately", "–", "100 %"]);
        await Expect(page.Locator($"{RowOf(1)} td").Last).ToHaveTextAsync("0 %");
        await Expect(page.Locator("#sealers .warning")).ToHaveCountAsync(1);
        await browser.Save("vitals", isForDocs: false);
        Assert.Empty(browser.Complaints);

        await network.Stop(1);
        await network.Stop(0);
        await network.Start(0);
        await page.GotoAsync($"{Browser.At(network[0])}");
        await Expect(page.Locator($"{RowOf(1)} time")).ToContainTextAsync("ago");

        string RowOf(int sealer) => $"#sealers tr:has([href='address/{network.Files.Keys[sealer].Address}'])";
    }
}
