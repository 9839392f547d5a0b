using System.Buffers;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using CsCheck;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>
/// PONG, BLOCK and HEADERS are sent before bulk data. The queue changes lanes only between frames and keeps the order within a lane.
/// </summary>
public sealed class SendLaneTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly SendQueue _queue;

    public SendLaneTests() => _queue = new SendQueue(_time);

    public static TheoryData<MessageType> Types => [.. Enum.GetValues<MessageType>().Except([MessageType.None, MessageType.NotFound])];

    [Theory, MemberData(nameof(Types))]   // spec/wire-protocol 2: a new message type must be assigned to a lane
    public void Every_type_but_NOT_FOUND_has_a_lane(MessageType type) => Assert.True(Enum.IsDefined(SendLanes.Of(type)));

    [Theory]
    [InlineData(MessageType.Block, SendLane.Chain)]
    [InlineData(MessageType.Tx, SendLane.Bulk)]
    public void NOT_FOUND_uses_the_lane_of_the_requested_type(MessageType asked, object lane) =>
        Assert.Equal(lane, SendLanes.Of(new NotFoundMessage(asked, new HashList(new byte[32]))));

    [Theory]
    [InlineData(MessageType.None)]
    [InlineData((MessageType)0x7F)]
    public void A_type_that_is_not_a_message_has_no_lane(MessageType type) => Assert.Throws<ArgumentOutOfRangeException>(() => SendLanes.Of(type));

    [Fact]
    public void A_PONG_is_sent_before_blocks_and_blocks_before_transactions()
    {
        AddTx(1000);
        AddBlock(1000);
        Assert.True(_queue.TryAdd(new PongMessage(1)));
        Assert.Equal([MessageType.Pong, MessageType.Block, MessageType.Tx], TypesOf(SendQueueTests.Take(_queue, (int)_queue.Queued)));
    }

    [Fact]   // spec/wire-protocol 1.3: a frame is never sent inside another one
    public void A_partly_sent_frame_is_finished_before_another_lane_is_served()
    {
        AddTx(50_000);
        var begun = SendQueueTests.Take(_queue, 100);
        Assert.True(_queue.TryAdd(new PongMessage(1)));
        Assert.True(_queue.TryPeek(100, out var piece));
        Assert.Equal((SendLane.Bulk, SendLane.Control), (piece.Lane, piece.Rank));
        Assert.Equal([MessageType.Tx, MessageType.Pong], TypesOf([.. begun, .. SendQueueTests.Take(_queue, (int)_queue.Queued)]));
    }

    [Fact]
    public void A_piece_ends_at_a_frame_boundary_when_a_whole_frame_fits()
    {
        for (var count = 0; count < 10; count++) AddTx(1000);
        Assert.True(_queue.TryPeek(4096, out var piece));
        Assert.Equal(4 * (1000 + FrameHeader.Size), piece.Bytes.Length);
        Assert.True(_queue.TryPeek(500, out piece));
        Assert.Equal(500, piece.Bytes.Length);
    }

    [Fact]   // a peer that downloads blocks for hours still gets phases and transactions
    public void A_transaction_waits_for_at_most_64_KiB_of_a_continuous_stream_of_blocks()
    {
        AddTx(100);
        var ahead = 0;
        while (true)
        {
            if (_queue.Queued < SendQueue.LowWater) AddBlock(10_000);
            Assert.True(_queue.TryPeek(16 * 1024, out var piece));
            if (piece.Lane == SendLane.Bulk) break;
            ahead += piece.Bytes.Length;
            _queue.Sent(piece.Lane, piece.Bytes.Length);
        }

        Assert.InRange(ahead, 64 * 1024, 80 * 1024);
    }

    [Fact]   // frames stay whole and in order within their lane, however many bytes the socket accepts at a time
    [Trait("Needs", "Time")]
    public void Each_lane_arrives_whole_and_in_order_whatever_the_socket_accepts() =>
        Gen.Select(Gen.Select(Gen.Int[0, 2], Gen.Int[1, 40_000]).Array[1, 60], Gen.Int[1, 70_000].Array[1, 40])
            .Seeded().Sample((adds, takes) =>
            {
                var queue = new SendQueue(_time);
                var sent = new ArrayBufferWriter<byte>();
                var (expected, next) = (new List<byte[]>[] { [], [], [] }, 0);
                foreach (var (lane, length) in adds)
                {
                    var frame = FrameOf(lane, length, (byte)expected[lane].Count);
                    expected[lane].Add(frame);
                    Assert.True(Add(queue, lane, frame[FrameHeader.Size..]));
                    var most = takes[next++ % takes.Length];
                    if (next % 3 == 0) sent.Write(SendQueueTests.Take(queue, (int)Math.Min(queue.Queued, most)));
                }

                sent.Write(SendQueueTests.Take(queue, (int)queue.Queued));
                var frames = Frames(sent.WrittenMemory);
                for (var lane = 0; lane < 3; lane++)
                {
                    // As text, because xunit compares the bytes of nested arrays one by one.
                    Assert.Equal(expected[lane].Select(Convert.ToHexString), frames.Where(frame => (int)SendLanes.Of((MessageType)frame[4]) == lane).Select(Convert.ToHexString));
                }
            }, iter: 100);

    [Fact]   // spec/wire-protocol 6: the limit applies to all lanes together
    public void All_lanes_together_hold_at_most_4_MiB()
    {
        for (var count = 0; count < 30; count++) AddTx(100_000);
        AddBlock((int)(Bounds.UnsentPerPeer - _queue.Queued) - FrameHeader.Size);
        Assert.False(_queue.TryAdd(new PongMessage(1)));
    }

    [Fact]   // held frames are sent when there are 100
    public async Task Held_frames_are_sent_when_there_are_100()
    {
        _queue.Hold();
        var waiting = _queue.Wait().AsTask();
        for (var nonce = 1ul; nonce < SendQueue.MostHeld; nonce++) Assert.True(_queue.TryAdd(new PongMessage(nonce)));
        Assert.False(_queue.TryPeek(1 << 20, out _));
        Assert.True(_queue.TryAdd(new PongMessage(0)));
        await waiting.WithinLimit();
        Assert.True(_queue.TryPeek(1 << 20, out var piece));
        Assert.Equal(SendQueue.MostHeld, TypesOf(piece.Bytes.ToArray()).Length);
    }

    [Fact]   // held frames are sent when the oldest has waited 100 ms
    public async Task Held_frames_are_sent_with_the_first_frame_after_100_ms()
    {
        _queue.Hold();
        var waiting = _queue.Wait().AsTask();
        Assert.True(_queue.TryAdd(new PongMessage(1)));
        _time.Advance(SendQueue.LongestHeld);
        Assert.True(_queue.TryAdd(new PongMessage(2)));
        await waiting.WithinLimit();
    }

    [Fact]
    public async Task Held_frames_are_sent_on_release()
    {
        _queue.Hold();
        var waiting = _queue.Wait().AsTask();
        Assert.True(_queue.TryAdd(new PongMessage(1)));
        Assert.False(_queue.TryPeek(1 << 20, out _));
        _queue.Release();
        await waiting.WithinLimit();
        Assert.True(_queue.TryPeek(1 << 20, out _));
    }

    private void AddTx(int length) => Assert.True(_queue.TryAdd(new TxMessage(new byte[length])));

    private void AddBlock(int length) => Assert.True(_queue.TryAdd(new BlockMessage(new byte[length])));

    private static byte[] FrameOf(int lane, int length, byte fill) => lane switch
    {
        0 => Wire.Ping(fill),
        1 => Wire.Block(Filled(BlockMessage.MinLength + length, fill)),
        _ => Wire.Frame(new TxMessage(Filled(100 + length, fill))),
    };

    private static bool Add(SendQueue queue, int lane, byte[] payload) => lane switch
    {
        0 => queue.TryAdd(new PingMessage(payload[^1])),
        1 => queue.TryAdd(new BlockMessage(payload)),
        _ => queue.TryAdd(new TxMessage(payload)),
    };

    private static byte[] Filled(int length, byte fill)
    {
        var bytes = new byte[length];
        bytes.AsSpan().Fill(fill);
        return bytes;
    }

    private static MessageType[] TypesOf(byte[] sent) => [.. Frames(sent).Select(frame => (MessageType)frame[4])];

    private static List<byte[]> Frames(ReadOnlyMemory<byte> sent)
    {
        var frames = new List<byte[]>();
        while (FrameReader.TryRead(sent.Span, out var frame, out _) == FrameStatus.Complete)
        {
            frames.Add(sent[..frame.Length].ToArray());
            sent = sent[frame.Length..];
        }

        Assert.Equal(0, sent.Length);
        return frames;
    }
}
