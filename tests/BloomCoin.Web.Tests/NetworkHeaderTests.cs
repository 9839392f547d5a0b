using System.Net;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Testing;

namespace BloomCoin.Web.Tests;

/// <summary>Every answer names the node's network, and no request for another network is carried out.</summary>
public sealed class NetworkHeaderTests
{
    private const string Token = "the secret of the node";

    private static readonly HttpClient Http = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    private static readonly string Own = $"{ChainParameters.Devnet.GenesisHash}", Other = $"{ChainParameters.Mainnet.GenesisHash}";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, InlineData(false, false), InlineData(false, true), InlineData(true, false), InlineData(true, true)]
    public async Task Every_answer_has_the_hash_and_a_closed_node_tells_strangers_no_name(bool isClosed, bool hasToken)
    {
        using var server = await NodeServer.Start(SilentNode.Make().Client, Token, settings: web => web with { IsClosed = () => isClosed });
        foreach (var route in RouteList.Of(server.Services).Append("GET /nothing"))
        {
            using var answer = await Send(server, route, network: null, hasToken);
            Assert.Equal((route, Own), (route, answer.Headers.GetValues("Bloom-Network").Single()));
            var name = answer.Headers.TryGetValues("Bloom-Network-Name", out var names) ? names.Single() : null;
            Assert.Equal((route, isClosed && !hasToken ? null : "devnet"), (route, name));
            Assert.Equal((route, name is not null), (route, answer.Headers.Contains("Bloom-Process")));
        }
    }

    [Fact]
    public async Task Each_process_has_one_mark_of_its_own()
    {
        using NodeServer one = await NodeServer.Start(SilentNode.Make().Client), other = await NodeServer.Start(SilentNode.Make().Client);
        Assert.Equal(await MarkOf(one), await MarkOf(one));
        Assert.NotEqual(await MarkOf(one), await MarkOf(other));

        static async Task<string> MarkOf(NodeServer server)
        {
            using var answer = await Send(server, "GET /nothing", network: null, hasToken: false);
            return answer.Headers.GetValues("Bloom-Process").Single();
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task No_route_carries_out_a_request_for_another_network(bool hasToken)
    {
        var node = SilentNode.Make();
        using var server = await NodeServer.Start(node.Client, Token);
        var calls = node.Calls;
        foreach (var route in RouteList.Of(server.Services))
        {
            using var answer = await Send(server, route, Other, hasToken);
            Assert.Equal((route, HttpStatusCode.MisdirectedRequest), (route, answer.StatusCode));
            var problem = await answer.Content.ReadFromJsonAsync(ApiJson.Default.ProblemFacts, Cancellation);
            Assert.Equal($"the request is for the network {Other}, and this node is on {Own}", problem!.Detail);
        }

        Assert.Equal(calls, node.Calls);
    }

    [Fact]
    public async Task A_request_names_its_network_by_8_to_64_digits()
    {
        using var server = await NodeServer.Start(SilentNode.Make().Client);
        (string Network, int Status)[] cases =
        [
            (Own, 200), (Own[..8], 200), (Own[..9].ToUpperInvariant(), 200), (Other[..8], 421), (Own[..63] + (Own[63] == '0' ? 1 : 0), 421),
            (Own[..7], 400), (Own + "0", 400), ("", 400), ("the-devnet", 400), ($"{Own[..8]}, {Other[..8]}", 400),
        ];
        foreach (var (network, status) in cases)
        {
            using var answer = await Send(server, "GET /api/v1/network", network, hasToken: false);
            Assert.Equal((network, status), (network, (int)answer.StatusCode));
        }
    }

    private static async Task<HttpResponseMessage> Send(NodeServer server, string route, string? network, bool hasToken)
    {
        using var request = RouteList.RequestFor(route, new Uri(server.Address));
        if (network is not null) request.Headers.Add("Bloom-Network", network);
        if (hasToken) request.Headers.Authorization = new("Bearer", Token);
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
    }
}
