using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What the Orleans dashboard shows of silos and grains. An upgrade of Orleans can change how it finds them.</summary>
[Collection<ApiNode>]
[Trait("Needs", "Time")]
public sealed class DashboardStateTests(ApiNode api) : IDisposable
{
    private readonly HttpClient _http = new() { DefaultRequestHeaders = { Authorization = new("Bearer", ApiNode.Token) } };

    private IGrainFactory Grains => api.Node.Services.GetRequiredService<IGrainFactory>();

    public void Dispose() => _http.Dispose();

    [Fact]
    [Trait("Needs", "Browser")]
    public async Task The_pages_show_the_roles_of_a_silo_and_the_state_of_a_grain()
    {
        await using var browser = await Browser.Open(1300, 900, token: ApiNode.Token);
        var page = browser.Page;
        await page.GotoAsync(Browser.At(api.Node, "/dashboard/#/silos").ToString());
        await Assertions.Expect(page.Locator("body")).ToContainTextAsync("(Gateway, Compute)");
        await browser.Save("dashboard-silos", isForDocs: false);

        await page.Locator("a[href='#/grainDetails']").ClickAsync();
        await page.Locator("select").SelectOptionAsync("BloomCoin.Grains.Chain.MinerGrain");
        await page.GetByPlaceholder("Grain Id").FillAsync("0");
        await page.GetByText("Show Details").ClickAsync();
        await Assertions.Expect(page.Locator("body")).ToContainTextAsync("IsMining");
        await browser.Save("dashboard-state", isForDocs: false);
    }

    [Fact]
    public async Task The_grains_of_the_chain_show_their_state()
    {
        await Eventually.True("the miner works", async () => (bool)(await StateOf("Chain.MinerGrain", "0"))["IsMining"]!);
        var chain = await StateOf("Chain.ChainGrain", "0");
        Assert.Equal("devnet", (string?)chain["Network"]);
        Assert.True(Hash256.TryParse((string)chain["Tip"]!, out _));
        Assert.True((long)(await StateOf("Chain.MempoolGrain", "0"))["MaxBytes"]! > 0);
        Assert.True((int)(await StateOf("ChainSegmentGrain", "0"))["Headers"]! > 0);
        Assert.Equal(20_000, (int)(await StateOf("ChainSegmentGrain", "10"))["FirstHeight"]!);
        await Eventually.True("the next height has the phases of the miner", async () =>
        {
            var next = (await Grains.GetGrain<IChainGrain>(0).GetTip()).Height + 1;
            return (await StateOf("PhaseHeightGrain", $"{next}"))["Strongest"]!.AsArray().Any(one => (string?)one!["Miner"] == "miner:0");
        });
    }

    [Fact]
    public async Task The_grains_of_a_peer_show_their_state_with_or_without_the_prefix_of_their_keys()
    {
        var peer = Grains.GetPeer(IPEndPoint.Parse("198.51.100.48:8333"));
        await peer.GetRecord();   // the first read replaces what the grain has counted before
        await peer.Note(PeerEvent.ValidBlock, 10);
        foreach (var key in (string[])["ip:198.51.100.48", "198.51.100.48"])
            await Eventually.True($"{key} has the score", async () => (double)(await StateOf("ReputationGrain", key))["Score"]! > 1.5);
        foreach (var key in (string[])["peer:198.51.100.48:8333", "198.51.100.48"])
            Assert.Equal(10, (int)(await StateOf("PeerGrain", key))["Events"]![(int)PeerEvent.ValidBlock]!);
    }

    [Fact]
    public async Task A_wrong_key_starts_no_second_writer()
    {
        await StateOf("Chain.ChainGrain", "7");
        await StateOf("Chain.MempoolGrain", "7");
        var active = await Grains.GetGrain<IManagementGrain>(0).GetDetailedGrainStatistics();
        var writers = active.Where(grain => $"{grain.GrainId.Type}" is "chain" or "mempool").Select(grain => $"{grain.GrainId}");
        Assert.Equal(["chain/0", "mempool/0"], writers.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task One_miner_is_one_grain_whoever_asks_for_others()
    {
        await Eventually.True("the miner works", async () => (await Get("/api/v1/miners"))["miners"]!.AsArray().Count == 1);
        Assert.Equal(1, (await Grains.GetGrain<IMinerGrain>(MinerName.Of(0)).GetState()).Miners);
        Assert.False((await Grains.GetGrain<IMinerGrain>(MinerName.Of(5)).GetState()).IsMining);
        await Eventually.True("only the miner has a grain", async () =>
            (await Grains.GetGrain<IManagementGrain>(0).GetActiveGrains(GrainType.Create("miner"))).Count == 1);
    }

    [Fact]
    public async Task Calls_that_wait_for_news_do_not_count_as_slow_calls()
    {
        var log = Grains.GetGrain<IEventLogGrain>(IEventLogGrain.Key);
        (string, string, string)[] grains = [("Chain.MempoolGrain", "OnTip", "WaitForWork"), ("Events.EventLogGrain", "Publish", "Read")];
        foreach (var (grain, work, wait) in grains)
        {
            var (name, methods) = ($"BloomCoin.Grains.{grain}", new JsonObject());
            await Eventually.True($"the dashboard has three calls of {work}", async () =>
            {
                await log.Publish([]);   // the silo of the log adds its own events without a call
                await log.Read(after: null, max: 1);
                methods = (await Get($"/dashboard/GrainStats/{name}")).AsObject();
                return methods[$"{name}.{work}"]?.AsObject().Sum(second => (long)second.Value!["count"]!) >= 3;
            });
            Assert.False(methods.ContainsKey($"{name}.{wait}"));
        }
    }

    private async Task<JsonNode> Get(string path) =>
        JsonNode.Parse(await _http.GetStringAsync(Browser.At(api.Node, path), TestContext.Current.CancellationToken))!;

    /// <summary>Asks as the page does. The answer is a string that contains JSON.</summary>
    private async Task<JsonNode> StateOf(string type, string key)
    {
        var url = Browser.At(api.Node, $"/dashboard/GrainState?grainId={key}&grainType=BloomCoin.Grains.{type}");
        var text = await _http.GetFromJsonAsync<string>(url, TestContext.Current.CancellationToken);
        return JsonNode.Parse(text!)!["GetState"] ?? throw new InvalidOperationException($"{type} {key} has no state: {text}");
    }
}
