using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>spec/wire-protocol 5.4: a new block is sent as BLOCK to fanout peers and as HEADERS to all others. internals/scenarios 20 and 21.</summary>
public sealed class PropagationTests
{
    [Theory, InlineData(1), InlineData(3), InlineData(6)]   // Bloom:Gossip:Fanout
    [Trait("Needs", "Time")]
    public async Task A_new_block_is_sent_whole_to_fanout_peers_and_as_a_header_to_the_others(int fanout)
    {
        await using var gateway = await GatewayCluster.Start(height: 10, fanout: fanout);
        var peers = await Establish(gateway, 8);

        await gateway.Append(11, 1);
        await ExpectNews(peers, 11, fanout);
    }

    [Fact]
    public async Task An_unsolicited_block_near_the_tip_is_accepted_and_relayed_but_not_back_to_its_sender()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        var peers = await Establish(gateway, 8);

        await peers[0].Send(Wire.Block(ReferenceChain.Block(11)));
        await ExpectNews(peers[1..], 11, fanout: 3);
        Assert.Equal(11, (await gateway.Chain.GetTip()).Height);

        await peers[0].ExpectAnswerToPing();   // no message before the PONG: the gateway does not announce the block to its sender
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_block_is_not_announced_to_a_peer_that_announced_it()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        var peers = await Establish(gateway, 2);
        await peers[0].Send(Wire.Headers(11, ReferenceChain.Headers(11, 1)));
        await peers[0].ExpectAnswerToPing();

        await gateway.Append(11, 1);
        Assert.Equal(ReferenceChain.Block(11), await peers[1].Expect(MessageType.Block));
        await peers[0].ExpectAnswerToPing();
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Blocks_appended_in_a_batch_are_announced_by_their_last_eight_headers()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        var peer = (await Establish(gateway, 1))[0];

        await gateway.Append(11, 100);
        Assert.Equal(Wire.Headers(103, ReferenceChain.Headers(103, 8))[FrameHeader.Size..], await peer.Expect(MessageType.Headers));
    }

    [Fact]   // spec/wire-protocol 6.3: a peer drops unsolicited blocks over 10 a minute without reading them
    [Trait("Needs", "Time")]
    public async Task Blocks_over_a_peers_limit_are_announced_by_their_headers()
    {
        var pushed = MessageRates.Mainnet.PerMinute(MessageType.Block) - 1;
        await using var gateway = await GatewayCluster.Start(height: 10);
        var peer = (await Establish(gateway, 1))[0];
        for (var height = 11; height <= 10 + pushed + 3; height++)
        {
            await gateway.Append(height, 1);
            if (height <= 10 + pushed) Assert.Equal(ReferenceChain.Block(height), await peer.Expect(MessageType.Block));
            else Assert.Equal(Wire.Headers((uint)height, ReferenceChain.Headers(height, 1))[FrameHeader.Size..], await peer.Expect(MessageType.Headers));
        }
    }

    [Theory, InlineData(92), InlineData(100_000)]   // rule 1
    [Trait("Needs", "Time")]
    public async Task An_invalid_unsolicited_block_ends_the_connection(int length)
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        var peer = (await Establish(gateway, 1))[0];

        await peer.SendInVain(Wire.Block(ReferenceChain.Block(11).AsSpan(0, BlockHeader.Length).ToArray().Concat(new byte[length]).ToArray()));
        await peer.ExpectClose();
        Assert.Equal(DisconnectReason.InvalidBlock, await gateway.Events.EndOf(peer.Key));

        // The failure does not condemn the hash: the same header with its correct body is accepted.
        var honest = (await Establish(gateway, 1))[0];
        await honest.Send(Wire.Block(ReferenceChain.Block(11)));
        await Eventually.True("the block with the valid body is added", async () => (await gateway.Chain.GetTip()).Height == 11);
    }

    [Fact]   // missing parents are requested
    public async Task An_unsolicited_orphan_causes_a_request_for_headers_and_is_connected_after_its_parent()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        using var peer = await ScriptedPeer.Connect(gateway.EndPoint);
        await peer.Send(Wire.Version(services: NodeServices.Blocks, startHeight: 10));
        await peer.Expect(MessageType.Version);
        await peer.Expect(MessageType.Verack);
        await peer.Send(Wire.Verack(), Wire.Block(ReferenceChain.Block(13)));

        Assert.True(GetHeadersMessage.TryRead(await peer.Expect(MessageType.GetHeaders), out var asked, out _));
        await peer.Send(Wire.Headers(asked.StartHeight, ReferenceChain.Headers((int)asked.StartHeight, 14 - (int)asked.StartHeight)));
        await peer.Expect(MessageType.GetBlocks);

        // Block 13 arrived earlier as an orphan, and is connected without another request.
        await peer.Send(Wire.Block(ReferenceChain.Block(11)), Wire.Block(ReferenceChain.Block(12)), Wire.NotFound(ReferenceChain.Hash(13)));
        await Eventually.True("the orphan is connected", async () => (await gateway.Chain.GetTip()).Height == 13);
    }

    [Fact]   // spec/wire-protocol 6.3: 10 unsolicited blocks a minute per peer
    [Trait("Needs", "Time")]
    public async Task Unsolicited_blocks_over_the_limit_are_skipped_without_validation()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        var peer = (await Establish(gateway, 1))[0];
        for (var i = 0; i < 10; i++) await peer.Send(Wire.Block(ReferenceChain.Block(1 + i)));

        // Invalid block bytes would end the connection if the gateway read them.
        await peer.Send(Wire.Header(MessageType.Block, 1 << 20), new byte[1 << 20]);
        await peer.ExpectAnswerToPing();
    }

    private static async Task<ScriptedPeer[]> Establish(GatewayCluster gateway, int count)
    {
        var peers = new ScriptedPeer[count];
        for (var i = 0; i < count; i++)
        {
            peers[i] = await ScriptedPeer.Establish(gateway.EndPoint);
            await peers[i].ExpectAnswerToPing();
        }

        return peers;
    }

    private static async Task ExpectNews(IReadOnlyCollection<ScriptedPeer> peers, int height, int fanout)
    {
        var whole = 0;
        foreach (var peer in peers)
        {
            var (type, payload) = await peer.Next();
            if (type == MessageType.Block) whole++;
            Assert.Equal(
                type == MessageType.Block ? ReferenceChain.Block(height) : Wire.Headers((uint)height, ReferenceChain.Headers(height, 1))[FrameHeader.Size..],
                payload);
        }

        Assert.Equal(fanout, whole);
    }
}
