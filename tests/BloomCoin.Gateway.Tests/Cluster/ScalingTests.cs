using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>What lets a node grow by gateways: peers cost the compute silos few calls, and a new gateway gets its share of them.</summary>
[Trait("Needs", "Time")]
public sealed class ScalingTests : IDisposable
{
    private readonly List<ScriptedPeer> _peers = [];

    public void Dispose() => _peers.ForEach(peer => peer.Dispose());

    [Fact]
    public async Task The_gateway_answers_for_the_headers_that_it_has_just_announced()
    {
        await using var cluster = await GatewayCluster.Start(height: 5);
        var calls = cluster.Calls.Of<IChainSegmentGrain>();
        using var peer = await ScriptedPeer.Establish(cluster.EndPoint);
        for (var start = 1; start <= 5; start++)
        {
            await peer.Send(Wire.GetHeaders((uint)start, 2000));
            Assert.Equal(Wire.Headers((uint)start, ReferenceChain.Headers(start, 6 - start))[FrameHeader.Size..],
                await peer.Expect(MessageType.Headers));
        }

        Assert.Equal(calls, cluster.Calls.Of<IChainSegmentGrain>());
    }

    [Fact]
    public async Task A_full_gateway_sheds_strangers_for_an_empty_one_but_no_trusted_peer()
    {
        await using var cluster = await GatewayCluster.Start(Options(), Options());
        var full = cluster.Gateways[0];
        for (var network = 1; network <= 5; network++) _peers.Add(await full.Establish($"127.{network}.0.1"));
        for (var host = 1; host <= 110; host++) _peers.Add(await full.Establish($"127.200.0.{host}"));

        await cluster.Time.RunUntil(
            "two peers are shed", () => cluster.Events.Ends.Count(end => end.Reason == DisconnectReason.Rebalanced) >= 2);
        foreach (var trusted in _peers[5..]) await trusted.ExpectAnswerAmongOthers();

        static GatewayOptions Options() => new() { Listen = "127.0.0.1:0", Trusted = "127.200.0.0/16" };
    }
}
