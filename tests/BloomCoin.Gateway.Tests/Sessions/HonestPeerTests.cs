using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>
/// internals/scenarios 1, 4, 5, 10 and 11. In each, an honest second peer of the same gateway must get an answer to its PINGs throughout, and after each
/// step of the fake clock.
/// </summary>
public sealed class HonestPeerTests : IAsyncLifetime
{
    private readonly SessionContext _gateway = new(pingsPerMinute: 0);
    private HonestWitness _honest = null!;

    public async ValueTask InitializeAsync() => _honest = await SessionPair.Witness(_gateway);

    public async ValueTask DisposeAsync()
    {
        await _honest.DisposeAsync();
        _gateway.Dispose();
    }

    [Fact]   // 1: detected from the header alone, with at most 256 KiB allocated
    public async Task A_length_over_its_cap_does_not_affect_an_honest_peer()
    {
        foreach (var type in Enum.GetValues<MessageType>().Where(type => type is not (MessageType.None or MessageType.Version)))
        {
            await using var hostile = await SessionPair.Establish(_gateway);
            MessageCaps.TryGet(type, out var cap);
            await hostile.Peer.Send(Wire.Header(type, (uint)cap + 1));
            Assert.InRange(hostile.Connection.BufferedCapacity, 0, ReceiveBuffer.Ahead);
            await ExpectEnd(hostile, DisconnectReason.ProtocolViolation);
            await _honest.ExpectAnswer();
        }
    }

    [Fact]   // 4: the result does not depend on how the stream is split
    public async Task Split_streams_and_many_frames_at_once_do_not_affect_an_honest_peer()
    {
        await using var other = await SessionPair.Establish(_gateway);
        var stream = (byte[])[.. Wire.Ping(1), .. Wire.GetHeaders(5000, 1), .. Wire.Ping(2)];
        for (var cut = 1; cut < stream.Length; cut++)
        {
            await other.Peer.Send(stream[..cut]);
            await _honest.ExpectAnswer();
            await other.Peer.Send(stream[cut..]);
            MessageType[] answers = [(await other.Peer.Next()).Type, (await other.Peer.Next()).Type, (await other.Peer.Next()).Type];
            Assert.Equal([MessageType.Headers, MessageType.Pong, MessageType.Pong], answers.Order());
            _gateway.Time.Advance(TimeSpan.FromSeconds(1));   // refills the budget for GET_HEADERS
        }

        await other.Peer.Send([.. Enumerable.Range(0, 1000).Select(nonce => Wire.Ping((ulong)nonce))]);
        await _honest.ExpectAnswer();
        for (var nonce = 0; nonce < 1000; nonce++) await other.Peer.Expect(MessageType.Pong);
    }

    [Theory]   // 5: disconnected after 10 s
    [InlineData(0, false)]   // sends nothing
    [InlineData(int.MaxValue, true)]   // sends VERSION and never VERACK
    [InlineData(1, false)]   // sends one byte per second
    public async Task An_incomplete_handshake_does_not_affect_an_honest_peer(int bytesASecond, bool isAnswered)
    {
        await using var hostile = await SessionPair.Open(_gateway);
        ReadOnlyMemory<byte> version = Wire.Version();
        for (var second = 0; second < 10; second++)
        {
            Assert.True(hostile.Connection.IsOpen);
            var piece = version[..Math.Min(bytesASecond, version.Length)];
            version = version[piece.Length..];
            if (piece.Length > 0) await hostile.Peer.Send(piece.ToArray());
            if (isAnswered && second == 0)   // the answer to the VERSION, and nothing else
            {
                await hostile.Peer.Expect(MessageType.Version);
                await hostile.Peer.Expect(MessageType.Verack);
            }

            await _honest.ExpectAnswer();
            hostile.Pass(1);
        }

        Assert.False(await hostile.Peer.IsAnswered());
        Assert.Equal(DisconnectReason.HandshakeTimeout, (await hostile.Ended).Reason);
        await _honest.ExpectAnswer();
    }

    [Theory]   // 10: a message must arrive within 30 s, however steadily its bytes come
    [InlineData(MessageType.Block, 100_000)]
    [InlineData(MessageType.Mempool, 1_602)]
    [InlineData((MessageType)0x7F, 100_000)]
    public async Task A_message_sent_byte_by_byte_does_not_affect_an_honest_peer(MessageType type, uint length)
    {
        await using var hostile = await SessionPair.Establish(_gateway);
        await hostile.Peer.Send(Wire.Header(type, length));
        await Eventually.True("the header has arrived", () => hostile.Connection.FrameAge is not null);
        for (var second = 0; second < 30; second++)
        {
            Assert.True(hostile.Connection.IsOpen);
            var received = hostile.Connection.BytesReceived;
            await hostile.Peer.Send([0]);
            await Eventually.True("the byte has arrived", () => hostile.Connection.BytesReceived > received);
            await _honest.ExpectAnswer();
            hostile.Pass(1);
        }

        await ExpectEnd(hostile, DisconnectReason.MessageTimeout);
        await _honest.ExpectAnswer();
    }

    [Fact]   // 11: disconnected when its queue is full; other peers are not affected
    public async Task A_peer_that_never_reads_does_not_affect_an_honest_peer()
    {
        await using var hostile = await SessionPair.Establish(_gateway);
        var transaction = new byte[TxMessage.MaxLength];
        for (var sent = 0; hostile.Connection.IsOpen; sent++)
        {
            Assert.InRange(sent, 0, 1000);   // the buffers of both sockets, and 4 MiB in the queue
            hostile.Session.Send(new TxMessage(transaction));
            Assert.InRange(hostile.Connection.Unsent, 0, Bounds.UnsentPerPeer);
            if (sent % 10 == 0) await _honest.ExpectAnswer();
        }

        Assert.Equal(DisconnectReason.SlowReader, (await hostile.Ended).Reason);
        await _honest.ExpectAnswer();
    }

    private static async Task ExpectEnd(SessionPair pair, DisconnectReason reason)
    {
        await pair.Peer.ExpectClose();
        Assert.Equal(reason, (await pair.Ended).Reason);
    }
}
