using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Behaviour of the API that its OpenAPI document does not describe.</summary>
[Collection<ApiNode>]
public sealed class ApiTests(ApiNode api)
{
    private static readonly HttpClient Http = new();

    [Theory]
    [InlineData("/api/v1/blocks/0", "no-cache")]
    [InlineData("/api/v1/blocks/0/raw", "no-cache")]
    [InlineData("/api/v1/blocks/{genesis}/raw", "public, max-age=31536000, immutable")]
    public async Task Unchanged_content_is_answered_with_304(string path, string kept)
    {
        var genesis = (await Json("/api/v1/blocks/0"))["header"]!["hash"]!.GetValue<string>();
        var url = Browser.At(api.Node, path.Replace("{genesis}", genesis, StringComparison.Ordinal));
        var first = await Http.GetAsync(url, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.OK, first.StatusCode);
        Assert.Equal(kept, first.Headers.GetValues("Cache-Control").Single());

        using var again = new HttpRequestMessage(HttpMethod.Get, url) { Headers = { IfNoneMatch = { first.Headers.ETag! } } };
        var second = await Http.SendAsync(again, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.NotModified, second.StatusCode);
        Assert.Empty(await second.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Pages_of_blocks_and_headers_are_linked_up_to_the_last_one()
    {
        await Eventually.True("there are some blocks", async () => (await Json("/api/v1/tip"))["height"]!.GetValue<int>() >= 7);
        var heights = new List<int>();
        for (var next = "/api/v1/blocks?limit=3"; next is not null;)
        {
            var page = await Json(next);
            heights.AddRange(page["blocks"]!.AsArray().Select(block => block!["height"]!.GetValue<int>()));
            next = page["next"]?.GetValue<string>();
        }

        Assert.Equal(Enumerable.Range(0, heights[0] + 1).Reverse(), heights);
        var headers = await Json("/api/v1/headers?limit=2");
        Assert.Equal("/api/v1/headers?start=2&limit=2", headers["next"]!.GetValue<string>());
        Assert.Equal(headers["headers"]![0]!["hash"]!.GetValue<string>(), headers["headers"]![1]!["previous"]!.GetValue<string>());
        Assert.Null((await Json("/api/v1/headers?start=1000000"))["next"]);
    }

    [Fact]
    public async Task Blocks_and_their_transactions_say_who_has_confirmed_them()
    {
        await Eventually.True("there is a block", async () => (await Json("/api/v1/tip"))["height"]!.GetValue<int>() >= 1);
        var block = await Json("/api/v1/blocks/1");
        var coinbase = block["transactions"]![0]!;
        var confirmed = (await Json($"/api/v1/transactions/{coinbase["txid"]}"))["block"]!["confirmations"]!;
        var listed = (await Json("/api/v1/blocks?before=2&limit=1"))["blocks"]![0]!;
        Assert.All([block["confirmations"]!, confirmed, listed["confirmations"]!],
            one => Assert.Equal("""{"sealers":1,"total":1,"majority":1,"final":true}""", one.ToJsonString()));
        Assert.Equal(coinbase["outputs"]![0]!["address"]!.GetValue<string>(), listed["sealer"]!.GetValue<string>());
    }

    [Fact]
    public async Task Addresses_of_peers_require_the_token()
    {
        using var store = NodeStore.Sqlite();
        await using var peer = await HostedNode.Start(new NodeSettings(store, Network: "devnet", Connect: api.Node.Ports.GatewayAddress));
        await Eventually.True("the peer is connected", async () => (await Json("/api/v1/peers"))["total"]!.GetValue<int>() > 0);
        Assert.Equal("hidden", (await Json("/api/v1/peers?sort=Address"))["peers"]![0]!["address"]!.GetValue<string>());
        Assert.Equal("hidden", (await Json("/api/v1/peers", "another token"))["peers"]![0]!["address"]!.GetValue<string>());
        Assert.StartsWith("127.0.0.1:", (await Json("/api/v1/peers", ApiNode.Token))["peers"]![0]!["address"]!.GetValue<string>(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Too_many_requests_are_answered_with_429_and_Retry_After()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store) { More = ["--Bloom:Http:RequestsPerSecond=1"] });
        var answers = new List<HttpResponseMessage>();
        var start = TimeProvider.System.GetTimestamp();
        await Eventually.True("a request is refused", async () =>
        {
            for (var i = 0; i < 20; i++)
                answers.Add(await Http.GetAsync(Browser.At(node, "/api/v1/mempool"), TestContext.Current.CancellationToken));
            return answers.Exists(answer => answer.StatusCode != HttpStatusCode.OK);
        });

        // Five requests are saved, and each second allows one more, so a slow machine gets more of them through.
        var seconds = (int)Math.Ceiling(TimeProvider.System.GetElapsedTime(start).TotalSeconds);
        Assert.InRange(answers.Count(answer => answer.StatusCode == HttpStatusCode.OK), 5, 5 + seconds);
        var refused = answers.First(answer => answer.StatusCode != HttpStatusCode.OK);
        Assert.Equal(HttpStatusCode.TooManyRequests, refused.StatusCode);
        Assert.Equal("application/problem+json", refused.Content.Headers.ContentType?.MediaType);
        Assert.Equal(TimeSpan.FromSeconds(1), refused.Headers.RetryAfter?.Delta);

        // The check says "not ready" when the chain takes over two seconds to answer, but it is never limited.
        await Eventually.True("the node is ready", async () =>
        {
            var status = await node.Health("ready");
            Assert.False(status == HttpStatusCode.TooManyRequests, "the health check is limited");
            return status == HttpStatusCode.OK;
        });
    }

    private async Task<JsonNode> Json(string path, string? token = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Browser.At(api.Node, path));
        if (token is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        var answer = await Http.SendAsync(request, TestContext.Current.CancellationToken);
        return (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>(TestContext.Current.CancellationToken))!;
    }
}
