using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>spec/wire-protocol 3 and 6: the deadlines that a peer must meet, with a fake clock.</summary>
public sealed class DeadlineTests
{
    [Fact]   // spec/wire-protocol 3.3: handshake_timeout
    public async Task A_handshake_incomplete_after_10_s_ends_the_connection()
    {
        await using var pair = await SessionPair.Open();
        pair.Pass(9.9);
        Assert.True(pair.Connection.IsOpen);
        pair.Pass(0.1);
        await ExpectEnd(pair, DisconnectReason.HandshakeTimeout);
    }

    [Fact]   // spec/wire-protocol 3.3: both VERSION and VERACK must arrive in time
    public async Task A_VERSION_without_a_VERACK_does_not_complete_the_handshake()
    {
        await using var pair = await SessionPair.Open();
        await pair.Peer.Send(Wire.Version());
        await pair.Peer.Expect(MessageType.Version);
        pair.Pass(10);
        await ExpectEnd(pair, DisconnectReason.HandshakeTimeout);
    }

    [Theory]   // spec/wire-protocol 6.2, message_timeout; it also applies to skipped messages
    [InlineData(MessageType.Addr, 30_002)]
    [InlineData((MessageType)0x7F, 30_002)]
    public async Task A_message_that_takes_30_s_to_arrive_ends_the_connection(MessageType type, uint length)
    {
        await using var pair = await SessionPair.Establish();
        await pair.Peer.Send(Wire.Header(type, length));
        await UntilArriving(pair);
        for (var second = 0; second < 29; second++)
        {
            await Drip(pair);
            pair.Pass(1);
        }

        Assert.True(pair.Connection.IsOpen);
        await Drip(pair);
        pair.Pass(1);
        await ExpectEnd(pair, DisconnectReason.MessageTimeout);
    }

    [Fact]   // spec/wire-protocol 6.2: the deadline also applies to an incomplete header
    public async Task A_header_that_stays_incomplete_ends_the_connection()
    {
        await using var pair = await SessionPair.Establish();
        await pair.Peer.Send([0x42]);
        await UntilArriving(pair);
        pair.Pass(30);
        await ExpectEnd(pair, DisconnectReason.MessageTimeout);
    }

    [Fact]   // spec/wire-protocol 6: each message has its own 30 s
    public async Task Each_message_may_take_30_s_however_many_there_are()
    {
        await using var pair = await SessionPair.Establish();
        for (var minute = 0; minute < 10; minute++)
        {
            var ping = Wire.Ping((ulong)minute);
            await pair.Peer.Send(ping[..20]);
            await UntilArriving(pair);
            pair.Pass(29);
            await pair.Peer.Send(ping[20..]);
            await pair.Peer.Expect(MessageType.Pong);
            await Eventually.True("the message has ended", () => pair.Connection.FrameAge is null);
            pair.Pass(29);
        }

        Assert.True(pair.Connection.IsOpen);
    }

    [Fact]   // spec/wire-protocol 6.2, message_timeout
    public async Task A_request_for_headers_unanswered_for_30_s_ends_the_connection()
    {
        await using var pair = await SessionPair.Establish();
        var asked = pair.Blocks.HeaderRequests.Ask(1, 10);
        await pair.Peer.Expect(MessageType.GetHeaders);
        pair.Pass(29.9);
        await pair.Peer.ExpectAnswerToPing();
        Assert.True(pair.Connection.IsOpen);
        pair.Pass(0.1);
        await ExpectEnd(pair, DisconnectReason.MessageTimeout);
        await Assert.ThrowsAsync<PeerUnavailableException>(() => asked);
    }

    [Fact]   // spec/wire-protocol 6: the deadline is for progress, and each block is progress
    public async Task Each_requested_block_may_take_30_s()
    {
        await using var pair = await SessionPair.Establish();
        var asked = pair.Blocks.BlockRequests.Ask(new BlockRequest(ReferenceChain.Hashes(1, 2, 3), 1 << 20));
        await pair.Peer.Expect(MessageType.GetBlocks);
        for (var height = 1; height <= 2; height++)
        {
            pair.Pass(29);
            await pair.Peer.Send(Wire.Block(ReferenceChain.Block(height)));
            await pair.Peer.ExpectAnswerToPing();
        }

        pair.Pass(29.9);
        Assert.True(pair.Connection.IsOpen);
        pair.Pass(0.1);
        await ExpectEnd(pair, DisconnectReason.MessageTimeout);
        Assert.Equal(ReferenceChain.Batch(1, 2).Blob, (await asked).Blob);
    }

    [Fact]   // spec/wire-protocol 6.2: 90 s after a PING without any message
    public async Task A_peer_silent_for_60_s_gets_a_PING_and_is_disconnected_after_90_s_more()
    {
        await using var pair = await SessionPair.Establish();
        pair.Pass(59.9);
        Assert.Null(pair.Session.Keepalive.RoundTrip);
        pair.Pass(0.1);
        await pair.Peer.Expect(MessageType.Ping);
        pair.Pass(89.9);
        Assert.True(pair.Connection.IsOpen);
        pair.Pass(0.1);
        await ExpectEnd(pair, DisconnectReason.KeepaliveTimeout);
    }

    [Fact]   // of two idle nodes, only one sends PINGs
    public async Task The_side_that_opened_the_connection_sends_a_PING_10_s_later()
    {
        await using var pair = await SessionPair.Establish();
        var keepalive = new Keepalive(pair.Connection, outbound: true, pair.Time);
        pair.Time.Advance(TimeSpan.FromSeconds(69.9));
        Assert.False(keepalive.IsLost());
        await pair.Peer.ExpectAnswerToPing();

        pair.Time.Advance(TimeSpan.FromSeconds(70));
        Assert.False(keepalive.IsLost());
        await pair.Peer.Expect(MessageType.Ping);
    }

    [Fact]   // spec/wire-protocol 2: a PONG carries the nonce of its PING
    public async Task A_PONG_with_the_right_nonce_measures_the_round_trip()
    {
        await using var pair = await SessionPair.Establish();
        for (var round = 0; round < 3; round++)
        {
            pair.Pass(60);
            var nonce = await pair.Peer.Expect(MessageType.Ping);
            pair.Time.Advance(TimeSpan.FromSeconds(2));
            await pair.Peer.Send(Wire.Frame(MessageType.Pong, [.. nonce.Select(part => (byte)~part)]), Wire.Frame(MessageType.Pong, nonce));
            await pair.Peer.ExpectAnswerToPing();
            Assert.Equal(TimeSpan.FromSeconds(2), pair.Session.Keepalive.RoundTrip);
        }
    }

    [Fact]   // spec/wire-protocol 6.2: any message shows that the peer is alive
    public async Task A_peer_that_sends_other_messages_instead_of_a_PONG_stays_connected()
    {
        await using var pair = await SessionPair.Establish();
        pair.Pass(60);
        await pair.Peer.Expect(MessageType.Ping);
        for (var round = 0; round < 5; round++)
        {
            pair.Pass(89);
            await pair.Peer.ExpectAnswerToPing();
        }

        Assert.True(pair.Connection.IsOpen);
    }

    [Fact]   // spec/wire-protocol 5.3: 20 GET_BLOCKS at once, then one every 3 s
    public async Task The_21st_request_for_blocks_within_a_minute_waits_3_s()
    {
        await using var pair = await SessionPair.Establish();
        var request = new BlockRequest(ReferenceChain.Hash(1), 1 << 20);
        var asked = new List<Task>();
        for (var count = 0; count < 21; count++) asked.Add(pair.Blocks.BlockRequests.Ask(request));
        for (var count = 0; count < 20; count++) await pair.Peer.Expect(MessageType.GetBlocks);
        await pair.Peer.ExpectAnswerToPing();

        pair.Time.Advance(TimeSpan.FromSeconds(3));
        await pair.Peer.Expect(MessageType.GetBlocks);
        for (var count = 0; count < 21; count++) await pair.Peer.Send(Wire.Block(ReferenceChain.Block(1)));
        await Task.WhenAll(asked).WithinLimit();
    }

    private static Task UntilArriving(SessionPair pair) =>
        Eventually.True("a message has begun to arrive", () => pair.Connection.FrameAge is not null);

    private static async Task Drip(SessionPair pair)
    {
        var received = pair.Connection.BytesReceived;
        await pair.Peer.Send([0]);
        await Eventually.True("the byte has arrived", () => pair.Connection.BytesReceived == received + 1);
    }

    private static async Task ExpectEnd(SessionPair pair, DisconnectReason reason)
    {
        await pair.Peer.ExpectClose();
        Assert.Equal(reason, (await pair.Ended).Reason);
    }
}
