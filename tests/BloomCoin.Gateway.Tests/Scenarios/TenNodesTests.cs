using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Phases;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using OrderParameter = BloomCoin.Phases.OrderParameter;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>Gossip between ten nodes, over real sockets and with real stores. Node i is connected to nodes i + 1 and i + 2.</summary>
/// <remarks>RoundTests and the simulation prove on simulated clocks how long a hop takes.</remarks>
[Trait("Needs", "Time")]
public sealed class TenNodesTests : IAsyncLifetime
{
    private const int Count = 10;

    private readonly StoppedClock _time = new();
    private readonly List<GatewayCluster> _nodes = [];

    public async ValueTask InitializeAsync()
    {
        while (_nodes.Count < Count)
        {
            var options = new GatewayOptions { Listen = "127.0.0.1:0", Connect = [.. _nodes.Take(2).Select(node => node.EndPoint.ToString())] };
            var gossip = new GossipOptions { Interval = TimeSpan.FromMilliseconds(400) };
            _nodes.Insert(0, await GatewayCluster.Start(ChainParameters.Devnet, options, gossip, time: _time));
        }

        foreach (var (index, node) in _nodes.Index())
        {
            var neighbours = Math.Min(index, 2) + Math.Min(Count - 1 - index, 2);
            await _time.RunUntil($"node {index} has {neighbours} connections", () => node.Sessions.AllEstablished.Count() == neighbours);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
    }

    [Fact]   // spec/wire-protocol 4.5, 5.4
    public async Task Phases_and_a_block_of_one_node_reach_all_others()
    {
        await Share(height: 1, spread: 3.5);   // r = 0.56: peers ask for the phases

        using var key = PrivateKey.OfDevnet();
        var genesis = ChainParameters.Devnet.Genesis;
        var block = SealedBlocks.Next(
            ChainParameters.Devnet, new(genesis.Hash, 0, genesis.Header.Timestamp, genesis.Header.Difficulty), key, _nodes[0].Time.GetUtcNow().ToUnixTimeSeconds());
        var batch = new BlockBatchBuilder();
        batch.Add(block.Bytes.Span);
        Assert.Null((await _nodes[0].Chain.Append(batch.Build())).Refusal);
        foreach (var (index, node) in _nodes.Index())
            await _time.RunUntil($"node {index} has the block", () => node.Gateways[0].Tip.Height == 1);

        await Share(height: 2, spread: 1);   // r = 0.96: they are pushed
    }

    private async Task Share(int height, double spread)
    {
        ushort[] phases = [.. Enumerable.Range(0, Oscillators.Count).Select(index => Quantization.Quantize(1 + (spread * (((double)index / Oscillators.Count) - 0.5))))];
        await _nodes[0].Grains.GetGrain<IPhaseHeightGrain>(height).ContributeOwn(
            MinerName.Of(0), (float)OrderParameter.Of(phases).R, MemoryMarshal.AsBytes(phases.AsSpan()).ToArray());

        foreach (var (index, node) in _nodes.Index())
        {
            MergedPhases? merged = null;
            await _time.RunUntil(
                $"node {index} has the phases",
                async () => (merged = await node.Grains.GetGrain<IPhaseHeightGrain>(height).GetMerged()) is not null);
            Assert.Equal(phases, merged!.Quantized.ToArray());
        }
    }
}
