using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>spec/wire-protocol 5: requests that the gateway sends to a peer for a grain.</summary>
public sealed class RequestTests(ReferenceGateway gateway)
{
    private const int Plenty = 8 << 20;

    private readonly GatewayCluster _gateway = gateway.Cluster;

    [Fact]   // spec/wire-protocol 5
    public async Task Requested_headers_are_returned_to_the_grain()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var asked = grain.RequestHeaders(5, 100);
        Assert.Equal(Wire.GetHeaders(5, 100)[FrameHeader.Size..], await peer.Expect(MessageType.GetHeaders));
        await peer.Send(Wire.Headers(5, ReferenceChain.Headers(5, 100)));
        var answer = await asked;
        Assert.Equal((5, 100), (answer.Start, answer.Count));
        Assert.Equal(ReferenceChain.Headers(5, 100), answer.Blob.ToArray());
    }

    [Fact]   // spec/wire-protocol 2: a count of 0 means that the peer has no such headers
    public async Task An_empty_HEADERS_is_a_valid_answer()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var asked = grain.RequestHeaders(7, 10);
        await peer.Expect(MessageType.GetHeaders);
        await peer.Send(Wire.Headers(7, []));
        Assert.Equal(0, (await asked).Count);
    }

    [Fact]   // spec/wire-protocol 5.1: at most the requested count
    public async Task More_headers_than_requested_end_the_connection()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var asked = grain.RequestHeaders(5, 10);
        await peer.Expect(MessageType.GetHeaders);
        await peer.Send(Wire.Headers(5, ReferenceChain.Headers(5, 11)));
        await Assert.ThrowsAsync<PeerUnavailableException>(() => asked);
        await ExpectEnd(peer, DisconnectReason.ProtocolViolation);
    }

    [Fact]   // spec/wire-protocol 5.4: an announcement may arrive before the answer to the request
    public async Task An_announcement_at_the_requested_height_is_the_answer_and_the_late_answer_is_ignored()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var asked = grain.RequestHeaders(5, 100);
        await peer.Expect(MessageType.GetHeaders);
        await peer.Send(Wire.Headers(5, ReferenceChain.Headers(5, 1)), Wire.Headers(5, ReferenceChain.Headers(5, 20)));
        Assert.Equal(1, (await asked).Count);
        await peer.ExpectAnswerToPing();
    }

    [Fact]   // spec/wire-protocol 5: the late answer may arrive after the next request was sent
    public async Task A_late_answer_is_ignored_even_when_another_request_is_pending()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var first = grain.RequestHeaders(5, 100);
        await peer.Expect(MessageType.GetHeaders);
        await peer.Send(Wire.Headers(5, ReferenceChain.Headers(5, 1)));
        await first;

        var second = grain.RequestHeaders(6, 100);
        await peer.Expect(MessageType.GetHeaders);
        await peer.Send(Wire.Headers(5, ReferenceChain.Headers(5, 20)), Wire.Headers(6, ReferenceChain.Headers(6, 19)));
        Assert.Equal(ReferenceChain.Headers(6, 19), (await second).Blob.ToArray());
    }

    [Fact]   // spec/wire-protocol 5.4: near the tip, a complete answer can be as short as an announcement
    public async Task After_a_short_answer_the_same_request_can_be_repeated()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        for (var time = 0; time < 3; time++)
        {
            var asked = grain.RequestHeaders(5, 100);
            await peer.Expect(MessageType.GetHeaders);
            await peer.Send(Wire.Headers(5, ReferenceChain.Headers(5, 2)));
            await peer.ExpectAnswerToPing();
            Assert.Equal(2, (await asked.WithinLimit()).Count);
        }
    }

    [Fact]   // spec/wire-protocol 5.3: a block is matched by its hash
    public async Task Requested_blocks_are_returned_to_the_grain()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var asked = grain.RequestBlocks(Request(1, 2, 3));
        Assert.Equal(Wire.GetBlocks(ReferenceChain.Hashes(1, 2, 3))[FrameHeader.Size..], await peer.Expect(MessageType.GetBlocks));
        await peer.Send(Wire.Block(ReferenceChain.Block(1)), Wire.Block(ReferenceChain.Block(2)), Wire.Block(ReferenceChain.Block(3)));
        Assert.Equal(ReferenceChain.Batch(1, 3).Blob, (await asked).Blob);
    }

    [Fact]   // spec/wire-protocol 5.3: NOT_FOUND for the rest
    public async Task NOT_FOUND_completes_an_answer()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var some = grain.RequestBlocks(Request(1, 2));
        await peer.Expect(MessageType.GetBlocks);
        await peer.Send(Wire.Block(ReferenceChain.Block(1)), Wire.NotFound(ReferenceChain.Hash(2)));
        Assert.Equal(ReferenceChain.Batch(1, 1).Blob, (await some).Blob);

        var none = grain.RequestBlocks(Request(3, 4));
        await peer.Expect(MessageType.GetBlocks);
        await peer.Send(Wire.NotFound(ReferenceChain.Hashes(3, 4)));
        Assert.Empty((await none).Blob);
    }

    [Fact]   // blocks are matched by hash, so neither their order nor parallel requests matter
    public async Task Two_parallel_requests_each_get_their_own_blocks()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var first = grain.RequestBlocks(Request(1, 2));
        await peer.Expect(MessageType.GetBlocks);
        var second = grain.RequestBlocks(Request(3));
        await peer.Expect(MessageType.GetBlocks);
        await peer.Send(Wire.Block(ReferenceChain.Block(3)), Wire.Block(ReferenceChain.Block(1)), Wire.Block(ReferenceChain.Block(2)));
        Assert.Equal(ReferenceChain.Batch(3, 1).Blob, (await second).Blob.ToArray());
        Assert.Equal(ReferenceChain.Batch(1, 2).Blob, (await first).Blob);
    }

    [Fact]   // the grain requests the remaining blocks again
    public async Task An_answer_is_complete_when_it_has_the_requested_bytes()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        var asked = grain.RequestBlocks(BlockRequest.For([new(ReferenceChain.Hash(1)), new(ReferenceChain.Hash(2))], maxBytes: 1));
        await peer.Expect(MessageType.GetBlocks);
        await peer.Send(Wire.Block(ReferenceChain.Block(1)), Wire.Block(ReferenceChain.Block(2)));
        Assert.Equal(ReferenceChain.Batch(1, 1).Blob, (await asked).Blob);
        await peer.ExpectAnswerToPing();
    }

    [Fact]   // spec/wire-protocol 6: received blocks are used, and the rest is requested from another peer
    public async Task A_connection_lost_during_an_answer_returns_the_received_blocks()
    {
        var (peer, grain) = await _gateway.Establish();
        var asked = grain.RequestBlocks(Request(1, 2, 3));
        await peer.Expect(MessageType.GetBlocks);
        await peer.Send(Wire.Block(ReferenceChain.Block(1)));
        await peer.ExpectAnswerToPing();
        peer.Dispose();
        Assert.Equal(ReferenceChain.Batch(1, 1).Blob, (await asked).Blob);
    }

    [Fact]
    public async Task A_connection_lost_before_an_answer_makes_the_peer_unavailable()
    {
        var (peer, grain) = await _gateway.Establish();
        var blocks = grain.RequestBlocks(Request(1));
        await peer.Expect(MessageType.GetBlocks);
        var headers = grain.RequestHeaders(1, 1);
        await peer.Expect(MessageType.GetHeaders);
        peer.Dispose();
        await Assert.ThrowsAsync<PeerUnavailableException>(() => blocks);
        await Assert.ThrowsAsync<PeerUnavailableException>(() => headers);

        await Eventually.True("the loss is reported", async () => (await grain.GetState()).Connection is null);
        await Assert.ThrowsAsync<PeerUnavailableException>(() => grain.RequestHeaders(1, 1));
    }

    [Theory, InlineData(1), InlineData(8)]   // spec/wire-protocol 5.4: 1 to 8 headers announce new blocks
    public async Task One_to_eight_unsolicited_headers_are_an_announcement(int count)
    {
        using var peer = await ScriptedPeer.Establish(_gateway.EndPoint);
        await peer.Send(Wire.Headers(100, ReferenceChain.Headers(100, count)));
        await peer.ExpectAnswerToPing();
    }

    [Theory, InlineData(0), InlineData(9), InlineData(2000)]   // spec/wire-protocol 5
    public async Task Any_other_number_of_unsolicited_headers_ends_the_connection(int count)
    {
        using var peer = await ScriptedPeer.Establish(_gateway.EndPoint);
        await peer.SendInVain(Wire.Headers(100, ReferenceChain.Headers(100, count)));
        await ExpectEnd(peer, DisconnectReason.ProtocolViolation);
    }

    [Fact]   // spec/wire-protocol 7: a grain that detects a fault ends the connection
    public async Task A_grain_can_end_a_connection()
    {
        var (peer, grain) = await _gateway.Establish();
        using var _ = peer;
        await grain.Disconnect(PeerFault.InvalidBlock, "a test found it so");
        await ExpectEnd(peer, DisconnectReason.InvalidBlock);
    }

    private static BlockRequest Request(params int[] heights) => new(ReferenceChain.Hashes(heights), Plenty);

    private async Task ExpectEnd(ScriptedPeer peer, DisconnectReason reason)
    {
        await peer.ExpectClose();
        Assert.Equal(reason, await _gateway.Events.EndOf(peer.Key));
    }
}
