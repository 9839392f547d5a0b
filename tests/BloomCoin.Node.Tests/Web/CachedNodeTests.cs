using System.Collections.Concurrent;
using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Web.Tests;

namespace BloomCoin.Node.Tests.Web;

/// <summary>A whole node behind an nginx that keeps every answer that does not forbid it.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Proxies"), NeedsLinux("nginx")]
public sealed class CachedNodeTests : IDisposable
{
    private const ulong Coin = ShopNode.Coin;

    private readonly NodeStore _store = NodeStore.Sqlite();
    private readonly PrivateKey _owner = PrivateKey.Generate();
    private readonly Uri _entrance = new($"http://{NodePorts.Free().HttpEndpoint}");
    private readonly OwnNetwork _network = new(sealers: 1, allocation: 100 * Coin, change: own => own with { Quorum = 1, IdleTime = 600 });

    private string Genesis => $"{ChainParameters.Sealed(_network.Definition).GenesisHash}";

    public void Dispose()
    {
        _store.Dispose();
        _owner.Dispose();
        _network.Dispose();
    }

    [Fact]
    [Trait("Needs", "Browser"), Trait("Part", "Shipping")]
    public async Task Behind_a_cache_and_a_proxy_that_fails_now_and_then_a_payment_is_made_once_and_both_pages_say_so()
    {
        await using var node = await Start();
        await using var cache = await ProxyProcess.Cache(_entrance);
        await using var proxy = await ReverseProxy.Start(cache.Address);

        // The first answer for each URL fails, that of the payment too, and then every fourth one.
        var (answers, failures) = (new ConcurrentDictionary<string, int>(), 0);
        proxy.Intercept = Spoiler.Of(request => request.Headers["Sec-Fetch-Dest"] != "document"
            && answers.AddOrUpdate($"{request.Headers.Referer} {request.Path}", 0, (_, before) => before + 1) % 4 == 0
                ? (Spoiler.Way)(Interlocked.Increment(ref failures) % (int)Spoiler.Way.Silence)
                : null);
        await using Browser till = await Browser.Open(390, 720), phone = await Browser.Open(390, 720);
        await till.Page.GotoAsync($"{proxy.Address}till?address={_owner.Letters()}");
        await till.Page.Locator("#asked").FillAsync("3.50");
        await till.Page.Locator("#charge").ClickAsync();
        await till.Page.Locator(".code[src*=attempt]").WaitForAsync();
        await phone.Page.GotoAsync($"{proxy.Address}wallet#{await till.ReadCode()}");
        await phone.Page.Locator("#file").SetInputFilesAsync(_network.KeyPath(0));

        await phone.Confirm("You paid");
        await till.Says("Paid");

        using var api = new ApiClient(cache.Address);
        var history = await api.Get($"addresses/{_owner.Address}/history", ApiJson.Default.HistoryPage);
        Assert.Equal(35 * Coin / 10, Assert.Single(history.Transactions).Received);
        await KeepsOnlyWhatNeverChanges(node, isClosed: false);
    }

    [Fact]
    public async Task On_a_private_network_bloom_pays_and_reads_fresh_statements_and_nothing_reaches_a_caller_without_a_token()
    {
        await File.WriteAllTextAsync(_network.Network, (_network.Definition with { Members = [] }).ToJson());
        await using var node = await Start();
        await using var cache = await ProxyProcess.Cache(_entrance);
        for (var paid = 1; paid <= 2; paid++)
        {
            await Run("pay", _network.KeyPath(0), $"{_owner.Address}", $"{paid}", "--wait");
            Assert.Equal(paid, (await Run("history", $"{_owner.Address}", "--statement")).Split(",final,received,").Length - 1);
        }

        await KeepsOnlyWhatNeverChanges(node, isClosed: true);

        async Task<string> Run(params string[] arguments)
        {
            var (code, output) = await Bloom.RunAt(cache.Address.AbsoluteUri, NodeProcess.Token, arguments);
            Assert.True(code == 0, output);
            return output;
        }
    }

    /// <summary>Asks every route through the cache, with a token and then without, with parameters that are wrong and right.</summary>
    private async Task KeepsOnlyWhatNeverChanges(HostedNode node, bool isClosed)
    {
        await using var cache = await ProxyProcess.Cache(Browser.At(node));
        using var api = new ApiClient(Browser.At(node), NodeProcess.Token);
        var txid = (await api.Get($"addresses/{_owner.Address}/history", ApiJson.Default.HistoryPage)).Transactions[0].Txid;
        string[] parameters = ["1", Genesis, txid, $"{_owner.Address}"];
        string[] others =
        [
            "GET /nothing", "PUT /api/v1/tip", "GET /api", "GET /api/index.html", "GET /api/swagger-ui.css", "GET /dashboard/",
            "GET /dashboard/index.css",
        ];
        var routes = RouteList.Of(node.Services).SelectMany(route => parameters.Select(value => route.Replace("/1", $"/{value}")));
        foreach (var route in routes.Distinct().Concat(others))
        {
            using HttpResponseMessage first = await Send(route, NodeProcess.Token), second = await Send(route, token: null);
            var (rule, isImmutable) = (first.Headers.CacheControl, route == $"GET /api/v1/blocks/{Genesis}/raw");
            var needsToken = second.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
            var what = $"{route}: {first.StatusCode} with {rule}, then {second.StatusCode} with {second.Headers.CacheControl}";
            Assert.True(isImmutable || rule is { NoStore: true } || (rule is { NoCache: true } && first.Headers.ETag is not null), what);
            Assert.True(second.IsSuccessStatusCode || second.Headers.CacheControl is { NoStore: true }, what);
            Assert.True(!needsToken || rule is { Public: false } and ({ NoStore: true } or { Private: true }), what);
            Assert.True(!isClosed || needsToken || route.StartsWith("GET /health/", StringComparison.Ordinal), what);
            var isKept = second.Headers.TryGetValues("X-Cache", out var state) && state.Single() == "HIT";
            Assert.True(isKept == (isImmutable && !isClosed), what);
        }

        async Task<HttpResponseMessage> Send(string route, string? token)
        {
            using var request = RouteList.RequestFor(route, cache.Address);
            if (token is not null) request.Headers.Authorization = new("Bearer", token);
            var answer = await cache.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            if (answer.Content.Headers.ContentType?.MediaType != "text/event-stream") await answer.Content.LoadIntoBufferAsync();
            return answer;
        }
    }

    private Task<HostedNode> Start()
    {
        var settings = _network.Sealer(0, _store, roundsPerSecond: 2000);
        string[] http = [$"Token={NodeProcess.Token}", $"Entrance={_entrance.Authority}", "RequestsPerSecond=100000", "Dashboard=true"];
        return HostedNode.Start(settings with { More = [.. settings.More, .. http.Select(setting => $"--Bloom:Http:{setting}")] });
    }
}
