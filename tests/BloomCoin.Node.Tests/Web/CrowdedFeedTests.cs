using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The feed of all payments beside strangers, and beside a stale node.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
public sealed class CrowdedFeedTests : IAsyncDisposable
{
    private const int Sealer = 0, Follower = 1;
    private const string Token = "the token of the books and the feed";

    private readonly CancellationTokenSource _limit = new(Eventually.Limit, TimeProvider.System);

    private readonly RelayedNetwork _network =
        new(nodes: 2, plain => plain with { Sealers = [plain.Sealers[Sealer]], Quorum = 1 }) { Trust = "Trusted=" };

    public async ValueTask DisposeAsync()
    {
        await _network.DisposeAsync();
        _limit.Dispose();
    }

    [Fact]
    public async Task Strangers_at_the_same_address_take_no_stream_from_a_token_and_a_request_that_does_not_wait_needs_none()
    {
        var settings = _network.SettingsOf(Sealer);
        string[] limits = ["--Bloom:Http:MaxStreams=4", "--Bloom:Http:MaxStreamsPerAddress=3", $"--Bloom:Http:Token={Token}"];
        _network[Sealer] = await HostedNode.Start(settings with { More = [.. settings.More, .. limits] });
        await _network.Pay(Sealer);
        using var api = new NodeApi(Browser.At(_network[Sealer]), Token, TimeProvider.System);
        using var http = new HttpClient { BaseAddress = new(Browser.At(_network[Sealer]), "api/v1/") };
        var before = (await api.ReadPayments(through: 0).LastAsync(_limit.Token)).Position;
        var last = (await api.ReadPayments().LastAsync(_limit.Token)).Position;
        using HttpResponseMessage first = await Get("events"), second = await Get("events"), third = await Get("events");

        Assert.Equal(HttpStatusCode.OK, third.StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusOf("events"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusOf($"payments.csv?after={last}&wait=8"));
        Assert.Equal(HttpStatusCode.OK, await StatusOf($"payments.csv?after={last}"));
        Assert.Equal(HttpStatusCode.OK, await StatusOf($"payments.csv?after={before}&wait=8"));
        http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        Assert.Equal(HttpStatusCode.OK, await StatusOf($"payments.csv?after={last}&wait=1"));

        Task<HttpResponseMessage> Get(string path) => http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, _limit.Token);

        async Task<HttpStatusCode> StatusOf(string path)
        {
            using var answer = await Get(path);
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task The_feed_outlasts_a_node_behind_its_balancer_whose_link_is_silent()
    {
        await _network.Start(Sealer);
        _network[Follower] = await HostedNode.Start(_network.SettingsOf(Follower) with
        {
            RoundsPerSecond = null,
            More = [$"--Bloom:Gateway:Connect:0={_network.Links.Single().Address}", "--Bloom:Gateway:AllowPrivateAddresses=false"],
        });
        await _network.Pay(_network.All);
        _network.Links.Single().Silence();
        await _network.Pay(Sealer);
        using var current = new NodeApi(Browser.At(_network[Sealer]), token: null, TimeProvider.System);
        var position = (await current.ReadPayments().LastAsync(_limit.Token)).Position;
        await _network.Pay(Sealer);

        using var balancer = new Balancer(_network[Follower], _network[Sealer]);
        using var api = new NodeApi(current.Address, token: null, TimeProvider.System, balancer);
        var row = await api.FollowAllPayments(position).FirstAsync(_limit.Token);

        Assert.Equal(position!.Value.Height + 1, row.Height);
        Assert.Equal([HttpStatusCode.Conflict, HttpStatusCode.OK], balancer.Answers);
    }

    /// <summary>Gives the requests to the nodes in rotation.</summary>
    private sealed class Balancer(params TestNode[] nodes) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        public List<HttpStatusCode> Answers { get; } = [];

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var node = Browser.At(nodes[Answers.Count % nodes.Length]);
            using var forwarded = new HttpRequestMessage(request.Method, new Uri(node, request.RequestUri!.PathAndQuery));
            var answer = await base.SendAsync(forwarded, cancellationToken);
            Answers.Add(answer.StatusCode);
            return answer;
        }
    }
}
