using System.Buffers;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using CsCheck;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>spec/wire-protocol 6.4: at most 4 MiB are queued for one peer, plus one frame that may be larger.</summary>
public sealed class SendQueueTests
{
    private const int Mebibyte = 1 << 20;

    private readonly SendQueue _queue = new(new FakeTimeProvider());

    [Fact]
    public void Queued_frames_take_at_most_4_MiB()
    {
        for (var count = 0; count < 3; count++) Assert.True(AddFrameOf(Mebibyte));
        Assert.True(AddFrameOf(Mebibyte));
        Assert.Equal(Bounds.UnsentPerPeer, _queue.Queued);
        Assert.False(_queue.TryAdd(default(VerackMessage)));

        Take(_queue, Mebibyte);
        Assert.True(_queue.TryAdd(default(VerackMessage)));
    }

    [Fact]   // the larger frame is a block near its maximum size
    public void A_large_frame_is_accepted_below_the_low_water_mark_and_does_not_count_towards_the_4_MiB()
    {
        Assert.True(AddFrameOf(SendQueue.LowWater - 1));
        Assert.True(AddFrameOf(32 * Mebibyte));
        Assert.False(AddFrameOf(32 * Mebibyte));
        for (var count = 0; count < 3; count++) Assert.True(AddFrameOf(Mebibyte));
        Assert.False(AddFrameOf(Mebibyte));
        Assert.True(_queue.TryAdd(new PongMessage(1)));
    }

    [Fact]
    public void A_large_frame_is_refused_at_the_low_water_mark()
    {
        Assert.True(AddFrameOf(SendQueue.LowWater));
        Assert.False(AddFrameOf(Bounds.UnsentPerPeer));
    }

    [Fact]   // the extra allowance ends when the large frame is sent
    public void The_limit_is_4_MiB_again_after_the_large_frame_is_sent()
    {
        Assert.True(AddFrameOf(32 * Mebibyte));
        Take(_queue, 32 * Mebibyte);
        for (var count = 0; count < 4; count++) Assert.True(AddFrameOf(Mebibyte));
        Assert.False(_queue.TryAdd(default(VerackMessage)));
    }

    [Fact]
    public async Task A_long_answer_waits_until_the_queue_is_below_the_low_water_mark()
    {
        await _queue.WaitForRoom(TestContext.Current.CancellationToken);
        Assert.True(AddFrameOf(SendQueue.LowWater + 10));
        var room = _queue.WaitForRoom(TestContext.Current.CancellationToken);
        Take(_queue, 10);
        Assert.False(room.IsCompleted);
        Take(_queue, 1);
        await room.WithinLimit();
    }

    [Fact]
    public async Task Closing_ends_every_wait_and_discards_later_frames()
    {
        Assert.True(AddFrameOf(Mebibyte));
        var room = _queue.WaitForRoom(TestContext.Current.CancellationToken);
        _queue.Close();
        _queue.Close();
        await room.WithinLimit();
        Assert.True(_queue.TryAdd(new PingMessage(1)));
        Assert.Equal(Mebibyte, _queue.Queued);
        Assert.False(_queue.TryPeek(Mebibyte, out _));
        await _queue.Wait();   // the send loop does not wait forever
    }

    [Fact]   // spec/wire-protocol 1.3: frames are sent in the order in which they were queued
    public void Frames_are_sent_as_they_were_queued() => Gen.ULong.Array[1, 500].Seeded().Sample(nonces =>
    {
        var queue = new SendQueue(new FakeTimeProvider());
        foreach (var nonce in nonces) Assert.True(queue.TryAdd(new PingMessage(nonce)));
        Assert.Equal(nonces.Length * Wire.Ping(0).Length, queue.Queued);
        Assert.Equal(nonces.SelectMany(Wire.Ping), Take(queue, (int)queue.Queued));
        Assert.Equal(0, queue.Queued);
    }, iter: 100);

    [Fact]
    [Trait("Needs", "Time")]
    public void The_limit_holds_for_any_sequence_of_frames() => Gen.Int[1, 6 * Mebibyte].Array[1, 30].Seeded().Sample(steps =>
    {
        var queue = new SendQueue(new FakeTimeProvider());
        var largest = 0;
        foreach (var step in steps)
        {
            var length = Math.Max(step, FrameHeader.Size + BlockMessage.MinLength);
            if (step % 3 == 0) Take(queue, (int)Math.Min(step, queue.Queued));
            else if (queue.TryAdd(new BlockMessage(new byte[length - FrameHeader.Size]))) largest = Math.Max(largest, length);
            Assert.InRange(queue.Queued, 0, Bounds.UnsentPerPeer + (largest > Bounds.UnsentPerPeer - SendQueue.LowWater ? largest : 0));
        }
    }, iter: 30);

    /// <summary>Takes bytes from the queue, as a socket does that accepts this many.</summary>
    internal static byte[] Take(SendQueue queue, int bytes)
    {
        var taken = new ArrayBufferWriter<byte>();
        while (taken.WrittenCount < bytes)
        {
            Assert.True(queue.TryPeek(bytes - taken.WrittenCount, out var piece));
            taken.Write(piece.Bytes.Span);
            queue.Sent(piece.Lane, piece.Bytes.Length);
        }

        return taken.WrittenSpan.ToArray();
    }

    private bool AddFrameOf(int bytes) => _queue.TryAdd(new BlockMessage(new byte[bytes - FrameHeader.Size]));
}
