using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Relay;
using BloomCoin.Testing.Peers;
using BloomCoin.Wallet;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What a node answers while a peer has shown its headers and holds back its blocks.</summary>
[Trait("Needs", "Time")]
public sealed class BehindTests
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_node_says_that_it_is_behind_a_trusted_peer_and_ignores_the_claim_of_a_stranger(bool isTrusted)
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store) { Trust = isTrusted ? "Trusted=127.9.0.1" : "Trusted=" });
        using var api = new NodeApi(new Uri($"http://{node.Ports.HttpEndpoint}"), token: null, TimeProvider.System);
        var sync = node.Services.GetRequiredService<IGrainFactory>().GetGrain<ISyncGrain>(0);
        var payment = ReferenceOwners.Pay(100);   // its coins are in none of the peer's blocks
        var current = await Observe();
        Assert.Equal(("Healthy", HttpStatusCode.NotFound, HttpStatusCode.UnprocessableEntity, false), current);

        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var script = new PeerScript(IPAddress.Parse("127.9.0.1"), ReferenceChain.ServedTo(5)) { BeforeBlock = _ => held.Task };
        await using (var peer = await ChainPeer.Connect(script, node.Ports.Gateway))
        {
            try
            {
                await Eventually.True("the node asks for blocks", () => !peer.BlocksAsked.IsEmpty);
                await Eventually.Passes(async () => Assert.Equal(isTrusted ? 5 : 0, (await sync.GetStatus()).MissingBlocks));
                var expected = isTrusted
                    ? ("Degraded", HttpStatusCode.ServiceUnavailable, HttpStatusCode.ServiceUnavailable, true)
                    : current;
                await Eventually.True($"the node answers {expected}", async () => await Observe() == expected);
            }
            finally
            {
                held.SetResult();
            }

            await Eventually.True("the node answers as before", async () => await Observe() == current);
        }

        async Task<(string Health, HttpStatusCode? Lookup, HttpStatusCode? Payment, bool BloomWarns)> Observe() => (
            (await api.Get("status", ApiJson.Default.StatusFacts, default)).Health!.Status,
            (await Assert.ThrowsAsync<NodeException>(() => api.Open($"transactions/{payment.Id}", default))).Status,
            (await Assert.ThrowsAsync<NodeException>(() => api.Submit(payment, default))).Status,
            (await Bloom.Run(node, "tip")).Line.Contains("warning: the node is at least 5 blocks behind", StringComparison.Ordinal));
    }
}
