using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>The first start of a sealed network: three sealers begin at the same time, each on an empty chain (spec/networks 2.6).</summary>
[Trait("Needs", "Time")]
public sealed class FirstStartTests
{
    private const int Starts = 4;

    [Fact]
    public Task Three_sealers_that_start_at_once_agree_on_one_chain_every_time() =>
        Task.WhenAll(Enumerable.Range(0, Starts).Select(StartOnce));

    private static async Task StartOnce(int start)
    {
        PrivateKey[] keys = [.. Enumerable.Range(0, 3).Select(_ => PrivateKey.Generate())];
        var network = ChainParameters.Sealed(new NetworkDefinition("new", 1_735_689_600 + (uint)start, BlockTime: 2, [.. keys.Select(key => key.Address)], [], []));
        string[] addresses = [.. keys.Select(_ => ReservedPorts.TakeEndPoint())];
        var time = new StoppedClock();
        var nodes = await Task.WhenAll(keys.Select((key, i) => GatewayCluster.Start(
            network,
            new GatewayOptions { Listen = addresses[i], MaxPeers = 0, Connect = [.. addresses.Skip(i + 1)] },
            new GossipOptions { Interval = TimeSpan.FromSeconds(1) },
            new MinerSettings(key, KuramotoProfile.Standard, RoundsPerSecond: 400, TimeSpan.FromSeconds(1)),
            time: time)));
        try
        {
            await Miners.Reach(nodes, height: 4);
            var second = await Task.WhenAll(nodes.Select(node => node.Store.ReadHeaders(2, 1)));
            Assert.All(second, header => Assert.Equal(second[0], header));
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }
}
