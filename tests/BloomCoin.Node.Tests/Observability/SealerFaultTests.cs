using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>A network of three sealers goes on without one of them, and stops without two (spec/networks 2). Everybody can see what is wrong with its sealers.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.Second)]
public sealed class SealerFaultTests
{
    private const string Waits = "because the chain waits for another sealer: 2 of 3 must run";

    [Fact]
    [Trait("Needs", "Browser")]
    public async Task One_of_three_sealers_may_fail_and_when_two_have_everything_says_so_until_one_is_back()
    {
        using var network = new OwnNetwork(sealers: 3);
        using NodeStore first = NodeStore.Sqlite(), second = NodeStore.Sqlite(), third = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(network.Sealer(0, first) with { HasMetrics = true });
        await using (await HostedNode.Start(network.Sealer(1, second, node.Ports.GatewayAddress)))
        {
            await using (await HostedNode.Start(network.Sealer(2, third, node.Ports.GatewayAddress)))
            {
                await Grows(node);
                Assert.Equal("Healthy", await Read(node, "/health/ready"));
            }

            await Grows(node);
        }

        await Eventually.True("the node names the cause", async () => (await Read(node, "/health/ready")).Contains(Waits, StringComparison.Ordinal));   // with status 200
        var why = await Read(node, "/health/ready");
        Assert.Contains(network.Keys[1].Address.ToString()[..12], why, StringComparison.Ordinal);
        await Eventually.True("the status has this reason alone", async () => (await Status(node)).Health!.Reasons.SequenceEqual([why]));
        await Eventually.True("bloom shows it", async () => (await Bloom.Run(node, "status")).Line.Contains($"health           Degraded; {why}", StringComparison.Ordinal));
        await Eventually.Passes(async () =>
            Assert.Equal(1, new Samples(await Read(node, "/metrics")).Sum("bloom_node_condition", "TooFewSealers")));
        await using var browser = await Browser.Open(1000, 800);
        await browser.Page.GotoAsync(Browser.At(node).ToString());
        await Assertions.Expect(browser.Page.Locator("#attention li")).ToHaveTextAsync(why);

        await using var back = await HostedNode.Start(network.Sealer(1, second, node.Ports.GatewayAddress));
        await Eventually.True("the node is healthy again", async () => await Read(node, "/health/ready") == "Healthy");
        await Grows(node);
        await Assertions.Expect(browser.Page.Locator("#attention")).ToBeHiddenAsync();
        Assert.Empty(browser.Complaints);
    }

    /// <summary>Waits for two more blocks, because one may have been under way.</summary>
    private static async Task Grows(TestNode node)
    {
        var height = (await Status(node)).Height;
        await Eventually.True("the chain grows", async () => (await Status(node)).Height >= height + 2);
    }

    private static async Task<StatusFacts> Status(TestNode node)
    {
        using var client = new ApiClient(Browser.At(node));
        return await client.Get("status", ApiJson.Default.StatusFacts);
    }

    /// <summary>Returns the next answer with status 200. A node that got no processor time for two seconds is not ready for a moment.</summary>
    private static async Task<string> Read(TestNode node, string path)
    {
        using var http = new HttpClient();
        var text = "";
        await Eventually.True($"{path} answers with 200", async () =>
        {
            using var answer = await http.GetAsync(Browser.At(node, path), TestContext.Current.CancellationToken);
            text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            return answer.IsSuccessStatusCode;
        });
        return text;
    }
}
