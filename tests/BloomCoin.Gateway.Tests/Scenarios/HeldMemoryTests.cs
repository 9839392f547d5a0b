using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Connections;
using BloomCoin.Gateway.Tests.Relay;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>
/// Attempts of remote peers to use up a gateway's memory, or to gain reputation by it, while an honest peer is served. The gateway trusts no address
/// here.
/// </summary>
[Collection(nameof(Alone))]   // the tests measure the memory of the whole process
[Trait("Needs", "Time")]
public sealed class HeldMemoryTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Height = 10, Mebibyte = 1 << 20;

    private readonly List<ScriptedPeer> _strangers = [];
    private GatewayCluster _cluster = null!;
    private HonestWitness _honest = null!;

    private ClusterGateway Gateway => _cluster.Gateways[0];

    public async ValueTask InitializeAsync()
    {
        _cluster = await GatewayCluster.Start(
            new GatewayOptions { Listen = "127.0.0.1:0", BandwidthLimit = 0, Trusted = "" });
        await _cluster.Append(1, Height);
        _honest = await _cluster.Witness("127.8.0.1");
    }

    public async ValueTask DisposeAsync()
    {
        await _honest.DisposeAsync();
        foreach (var stranger in _strangers) stranger.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]   // regression: these 34 bytes blocked all unsolicited blocks for 990 s
    public async Task Two_headers_that_announce_32_MiB_do_not_block_unsolicited_blocks()
    {
        for (var network = 60; network < 62; network++)
        {
            var stranger = await Come(network);
            await stranger.Send(Wire.Header(MessageType.Block, 32 * Mebibyte - FrameHeader.Size));
            await Eventually.True("the header has arrived", () => Gateway.SessionOf(stranger)!.Connection.FrameAge is not null);
        }

        var honest = await Come(network: 62);
        await honest.Send(Wire.Block(ReferenceChain.Block(Height + 1)));
        await Eventually.True("the honest peer's block is added", async () => (await _cluster.Chain.GetTip()).Height == Height + 1);
    }

    [Fact]   // regression: ten known headers with empty bodies raised the score to 2
    public async Task Known_headers_with_empty_bodies_earn_nothing()
    {
        var stranger = await Come(network: 60);
        var certificate = Certificate.Create(0, [1, 1, 1, 1, 1, 1, 1], new float[7], new float[Constants.Oscillators]);
        for (var height = 1; height < Height; height++)
        {
            var header = BlockHeader.Read(ReferenceChain.Headers(height, 1));
            await stranger.Send(Wire.Block(Block.Create(header, certificate, []).Bytes.Span));
        }

        // The chain grain processes the blocks in order. When the last one, which is valid, is the tip, all others have been judged.
        await stranger.Send(Wire.Block(ReferenceChain.Block(Height + 1)));
        await Eventually.True("the next block is added", async () => (await _cluster.Chain.GetTip()).Height == Height + 1);
        var peer = await _cluster.GrainOf(stranger);
        await Eventually.True("the next block counts as valid", async () => (await peer.GetState()).CountOf(PeerEvent.ValidBlock) > 0);
        Assert.Equal(1, (await peer.GetState()).CountOf(PeerEvent.ValidBlock));
        var reputation = await _cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf("127.60.0.1")).GetReputation();
        Assert.InRange(reputation.Score, 1.0, 1.1);
    }

    [Fact]   // regression: this took 1.1 GB
    public async Task Thirty_peers_that_request_a_32_MiB_block_and_do_not_read_share_one_copy()
    {
        var block = await StoreLongBlock();
        var (before, process) = (GC.GetTotalMemory(forceFullCollection: true), Environment.WorkingSet);
        for (var network = 60; network < 90; network++)
        {
            var stranger = await Come(network);
            await stranger.Send(Wire.GetBlocks(block.Hash.ToArray()));
        }

        await Eventually.True(
            "all are answered", () => _strangers.TrueForAll(stranger => Gateway.SessionOf(stranger)!.Connection.Unsent > 16 * Mebibyte));
        var grown = (Environment.WorkingSet - process) / Mebibyte;
        var held = (GC.GetTotalMemory(forceFullCollection: true) - before) / Mebibyte;
        output.WriteLine($"{held} MiB are held for 30 peers; the process, which had {process / Mebibyte} MiB, grew by {grown}");

        // The copy that is being sent, one in the silo's cache, and buffers. There is no lower limit, because memory of earlier tests may be freed meanwhile.
        Assert.True(held < 150, $"{held} MiB are held");

        var honest = await Come(network: 90);
        await honest.Send(Wire.GetBlocks(block.Hash.ToArray()));
        var answer = await honest.Expect(MessageType.Block);
        Assert.True(block.Bytes.Span.SequenceEqual(answer));
    }

    /// <summary>Connects a peer from its own network. It reads only when the test tells it to.</summary>
    private async Task<ScriptedPeer> Come(int network)
    {
        var peer = await ScriptedPeer.Establish(_cluster.EndPoint, receiveBuffer: 64 * 1024, from: $"127.{network}.0.1");
        await peer.ExpectAnswerAmongOthers();
        _strangers.Add(peer);
        return peer;
    }

    /// <summary>Stores a block of nearly 32 MiB next to the tip. It is not validated, because only its length matters here.</summary>
    private async Task<Block> StoreLongBlock()
    {
        var transaction = TestTransactions.Make(1, outputs: 2400);
        var certificate = Certificate.Create(0, [1, 1, 1, 1, 1, 1, 1], new float[7], new float[Constants.Oscillators]);
        var header = BlockHeader.Read(ReferenceChain.Headers(Height, 1)) with { Nonce = 1 };
        var block = Block.Create(header, certificate, [.. Enumerable.Repeat(transaction, (Constants.MaxBlockLength - 1000) / (transaction.Bytes.Length + sizeof(uint)))]);
        await _cluster.Store.StoreBranch([new StoredBlock(block, Height, new ChainWork(1))], TestContext.Current.CancellationToken);
        return block;
    }
}
