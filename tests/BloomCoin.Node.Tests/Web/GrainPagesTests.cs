using System.Net;
using System.Net.ServerSentEvents;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The pages of peers, heights and segments in a real browser, and the stream of merges.</summary>
[UnsupportedOSPlatform("windows"), NeedsLinux("further loopback addresses")]   // a key file is protected by its mode
[Trait("Needs", "Browser")]
public sealed class GrainPagesTests
{
    private const string Token = "a token for this test", Markup = "<img src=x onerror=alert(1)>", Liar = "127.9.0.1";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_visitor_sees_no_address_and_with_the_token_finds_a_peer_bans_it_and_lifts_the_ban()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, Network: "devnet")
        {
            More = [$"--Bloom:Http:Token={Token}", "--Bloom:Http:RequestsPerSecond=1000"],
        });
        using Stranger liar = await Connect(node, Liar, Markup), other = await Connect(node, "127.8.0.1", "/quiet:1/");
        var staying = Task.WhenAll(liar.ReadToTheEnd(Cancellation), other.ReadToTheEnd(Cancellation));
        staying.Ignore();
        await using var browser = await Browser.Open(1400, 900);
        var page = browser.Page;
        await HidesAddresses(browser, node);

        await page.FillAsync("[name=token]", Token);
        await page.ClickAsync("#operate button");
        await Expect(page.Locator(".peers tbody a")).ToHaveCountAsync(2);
        await page.ClickAsync("[data-order=address] button");
        await page.ClickAsync("[data-order=address] button");
        await Expect(page.Locator(".peers tbody a")).ToContainTextAsync([Liar, "127.8.0.1"]);
        await browser.AssertAccessible();

        await page.FillAsync("header input", Liar);
        await page.PressAsync("header input", "Enter");
        await Expect(page.Locator("#history")).ToContainTextAsync(Markup);
        using (var api = new ApiClient(Browser.At(node), Token))
        {
            var next = (await api.Get("tip", ApiJson.Default.TipFacts)).Height + 1;
            await liar.Send(Wire.Phase((uint)next, coherence: 0.1f, new byte[126]), Cancellation);   // equal phases have a coherence of 1
        }

        await Expect(page.Locator("[data-event=invalid_phase] td")).ToHaveTextAsync(["1", "−0.20", "−0.20"]);
        await Expect(page.Locator("#reputation .score")).ToHaveTextAsync("0.80");
        using (var api = new ApiClient(Browser.At(node), Token))
        {
            // Unless somebody looks, a gateway reports the second valid phase only after five minutes.
            for (byte count = 1; count <= 2; count++)
            {
                var next = (await api.Get("tip", ApiJson.Default.TipFacts)).Height + 1;
                await liar.Send(Wire.Phase((uint)next, coherence: 1, Enumerable.Repeat(count, 126).ToArray()), Cancellation);
                await Expect(page.Locator("[data-event=valid_phase] td").First).ToHaveTextAsync($"{count}");
            }
        }

        await browser.AssertAccessible();
        await BansAndLifts(page);
        (await Connect(node, Liar, "/back:1/")).Dispose();
        foreach (var agent in (string[])["/again:1/", "/on another port:1/"])
        {
            using var back = await Connect(node, Liar, agent);
            back.ReadToTheEnd(Cancellation).Ignore();
            await Expect(page.Locator("#history")).ToContainTextAsync(agent);
        }

        Assert.DoesNotContain(browser.Requests, request => request.OriginalString.Contains("this test", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_height_shows_who_counts_a_segment_its_silo_and_programs_get_the_same_merges()
    {
        using var network = new OwnNetwork(sealers: 3);
        using NodeStore store = NodeStore.Sqlite(), other = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(Sharing(network.Sealer(0, store)));
        await using var peer = await HostedNode.Start(Sharing(network.Sealer(1, other, node.Ports.GatewayAddress)));
        var sealer = $"sealer {network.Keys[1].Address.ToString()[..8]}";
        await StreamsMerges(node, sealer);

        await using var browser = await Browser.Open(1400, 900);
        var page = browser.Page;
        await page.GotoAsync(Browser.At(node).ToString());
        await Expect(page.Locator("#contributions tr")).ToHaveCountAsync(2);
        await Expect(page.Locator("h1")).ToHaveTextAsync("Live view");
        await page.ClickAsync("#merge a");
        await Expect(page.Locator("#counted .dial:visible h3")).ToHaveTextAsync(["miner:0", sealer]);
        await Expect(page.Locator("#counted .dial").Last).ToContainTextAsync("through ");
        await Expect(page.Locator("#counted canvas").Last).ToHaveAttributeAsync("aria-label", $"The phases of {sealer} on the unit circle");
        await Expect(page.Locator("#result")).ToContainTextAsync("The weighted mean of 2 contributors");
        await browser.AssertAccessible();

        await page.GotoAsync(Browser.At(node, "/segment/latest?from=0").ToString());
        await Expect(page.Locator("#silo")).ToHaveTextAsync(node.Services.GetRequiredService<ILocalSiloDetails>().Name);
        await Expect(page.Locator("#segment-blocks tbody th").Last).ToHaveTextAsync("0");
        await browser.AssertAccessible();
        await page.GotoAsync(Browser.At(node, "/segment/1").ToString());
        await Expect(page.Locator(".failure")).ToContainTextAsync("There is no segment 1 yet");
    }

    private static NodeSettings Sharing(NodeSettings settings) =>
        settings with { More = [.. settings.More, "--Bloom:Gossip:Interval=00:00:00.200", "--Bloom:Http:RequestsPerSecond=1000"] };

    private static async Task<Stranger> Connect(TestNode node, string from, string agent)
    {
        Stranger? stranger = null;
        await Eventually.Passes(async () =>
        {
            stranger?.Dispose();
            stranger = await Stranger.Connect(IPAddress.Parse(from), node.Ports.Gateway, Cancellation);
            await stranger.Shake(Wire.Version(services: Peering.Protocol.NodeServices.Phases, agent: agent), Cancellation);
        });
        return stranger!;
    }

    private static async Task HidesAddresses(Browser browser, TestNode node)
    {
        var page = browser.Page;
        await page.GotoAsync(Browser.At(node, $"/peer/{Liar}").ToString());
        await Expect(page.Locator("#operate")).ToContainTextAsync("Bloom:Http:Token");
        await page.GotoAsync(Browser.At(node, $"/peers?text={Liar}").ToString());
        await Expect(page.Locator("#count")).ToHaveTextAsync("0 matching connections");
        await page.FillAsync("[name=text]", "IMG");
        await Expect(page.Locator(".agent")).ToHaveTextAsync([Markup]);
        await page.FillAsync("[name=text]", "");
        await Expect(page.Locator(".peers tbody [data-rank]")).ToHaveTextAsync(["stranger", "stranger"]);
        Assert.DoesNotContain("127.", await page.InnerHTMLAsync("#page"), StringComparison.Ordinal);
        await page.FillAsync("[name=token]", "the wrong tökén");
        await page.ClickAsync("#operate button");
        await Expect(page.Locator("#operate .fault")).ToContainTextAsync("not a token of this node");
        await browser.AssertAccessible();
    }

    private static async Task BansAndLifts(IPage page)
    {
        await page.FillAsync("[name=reason]", Markup);
        await page.ClickAsync("#ban");
        await Expect(page.Locator(".banned")).ToContainTextAsync(Markup);
        await Expect(page.Locator("#history .state")).ToHaveTextAsync("Not connected.");
        await page.ClickAsync("#page nav a");
        await Expect(page.Locator(".peers tbody a")).ToHaveCountAsync(1);
        await Expect(page.Locator("#bans tbody")).ToContainTextAsync(" UTC");   // the end of the ban
        await page.ClickAsync($"#bans >> text={Liar}");
        await page.ClickAsync("#unban");
        await Expect(page.Locator("#ban")).ToBeVisibleAsync();
        await Expect(page.Locator("#reputation .score")).ToHaveTextAsync("1.00");
    }

    /// <summary>A reader over HTTP continues after a height, and gets what the .NET client has got.</summary>
    private static async Task StreamsMerges(HostedNode node, string sealer)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var round = await node.Services.GetRequiredService<IBloomClient>().FollowMerges(cancellation: limit.Token)
            .FirstAsync(one => one.Merged.Contributors == 2, limit.Token);
        Assert.Equal(["miner:0", sealer], round.Contributors.Select(one => one.Miner ?? one.Name).Order(StringComparer.Ordinal));

        using var http = new HttpClient();
        var url = Browser.At(node, $"/api/v1/merges?after={round.Merged.Height - 1}");
        await using var stream = await http.GetStreamAsync(url, limit.Token);
        var first = await SseParser.Create(stream).EnumerateAsync(limit.Token).FirstAsync(one => one.EventType == "message", limit.Token);
        var merge = JsonSerializer.Deserialize(first.Data, ApiJson.Default.PhasesFacts)!;
        Assert.Equal(($"{round.Merged.Height}", round.Merged.Coherence, 2), (first.EventId, merge.Coherence, merge.Contributions.Count));
    }
}
