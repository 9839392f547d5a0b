using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>spec/wire-protocol 5.4: a new tip is announced to every peer.</summary>
public sealed class AnnouncementTests
{
    [Fact]   // spec/wire-protocol 5.4: unsolicited HEADERS announce new blocks
    [Trait("Needs", "Time")]
    public async Task A_new_tip_is_announced_to_every_established_peer_and_stated_in_the_next_VERSION()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        using var first = await ScriptedPeer.Establish(gateway.EndPoint);
        using var second = await ScriptedPeer.Establish(gateway.EndPoint);
        await first.ExpectAnswerToPing();
        await second.ExpectAnswerToPing();

        await gateway.Append(11, 1);
        var announcement = Wire.Headers(11, ReferenceChain.Headers(11, 1))[FrameHeader.Size..];
        foreach (var peer in new[] { first, second })
        {
            var (type, payload) = await peer.Next();
            Assert.Equal(type == MessageType.Block ? ReferenceChain.Block(11) : announcement, payload);
        }

        using var third = await ScriptedPeer.Connect(gateway.EndPoint);
        await third.Send(Wire.Version());
        Assert.True(VersionMessage.TryRead(await third.Expect(MessageType.Version), out var version, out _));
        Assert.Equal(11u, version.StartHeight);
    }

    [Fact]   // spec/networks 2.6: a peer takes the last announcement for our tip
    public async Task A_first_announcement_that_a_new_block_has_overtaken_is_followed_by_the_new_tip()
    {
        using var sealer = PrivateKey.Generate();
        var network = ChainParameters.Sealed(new("overtaken", GenesisTime: 1_735_689_600, BlockTime: 5, [sealer.Address], [], Seeds: []));
        await using var gateway = await GatewayCluster.Start(network, new GatewayOptions { Listen = "127.0.0.1:0" }, new GossipOptions());
        var read = new TaskCompletionSource();
        gateway.Calls.Hold<IChainSegmentGrain>(until: read.Task);
        using var peer = await ScriptedPeer.Establish(gateway.EndPoint);
        await Eventually.True("the gateway reads the header of its tip", () => gateway.Calls.Of<IChainSegmentGrain>() > 0);

        var genesis = network.Genesis.Header;
        var end = new SealedBlocks.ChainEnd(network.GenesisHash, 0, genesis.Timestamp, genesis.Difficulty);
        var block = SealedBlocks.Next(network, end, sealer, end.Timestamp + 5);
        var batch = new BlockBatchBuilder();
        batch.Add(block.Bytes.Span);
        Assert.Null((await gateway.Chain.Append(batch.Build())).Refusal);
        await peer.Expect(MessageType.Block);
        read.SetResult();

        await peer.Expect(MessageType.Headers);
        var announcement = Wire.Headers(1, block.Bytes[..BlockHeader.Length].ToArray())[FrameHeader.Size..];
        Assert.Equal(announcement, await peer.Expect(MessageType.Headers));
    }

    [Fact]   // spec/wire-protocol 5: the announced blocks are requested from the peer that is ahead
    public async Task An_announcement_beyond_the_tip_starts_a_sync_from_that_peer()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        using var peer = await ScriptedPeer.Connect(gateway.EndPoint);
        await peer.Send(Wire.Version(services: NodeServices.Blocks, startHeight: 10));
        await peer.Expect(MessageType.Version);
        await peer.Expect(MessageType.Verack);
        await peer.Send(Wire.Verack(), Wire.Headers(11, ReferenceChain.Headers(11, 2)));

        Assert.True(GetHeadersMessage.TryRead(await peer.Expect(MessageType.GetHeaders), out var asked, out _));
        await peer.Send(Wire.Headers(asked.StartHeight, ReferenceChain.Headers((int)asked.StartHeight, 13 - (int)asked.StartHeight)));
        Assert.Equal(Wire.GetBlocks(ReferenceChain.Hashes(11, 12))[FrameHeader.Size..], await peer.Expect(MessageType.GetBlocks));
        await peer.Send(Wire.Block(ReferenceChain.Block(11)), Wire.Block(ReferenceChain.Block(12)));
        await Eventually.True("the announced blocks are added", async () => (await gateway.Chain.GetTip()).Height == 12);
    }

    [Fact]   // a block at or below our height can still end a chain with more work
    [Trait("Needs", "Time")]
    public async Task The_last_announced_block_is_recorded_whatever_its_height()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        using var peer = await ScriptedPeer.Establish(gateway.EndPoint);
        await peer.Send(Wire.Headers(4, ReferenceChain.Headers(4, 2)));
        await peer.ExpectAnswerToPing();
        var session = Assert.Single(gateway.Sessions.AllEstablished);
        Assert.Equal((new Hash256(ReferenceChain.Hashes(5, 5)), 5u), (gateway.Gateways[0].Blocks.Peers[session].Announced!.Value, session.ReportedHeight));
    }
}
