using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>spec/wire-protocol 6.4, outbound bandwidth: frames are delayed, never dropped. The tests use real sockets and a fake clock.</summary>
public sealed class BandwidthTests
{
    private const int Limit = 10_000, Bucket = Limit / 10;

    [Fact]
    public async Task Transactions_arrive_in_order_within_the_bandwidth_limit_and_a_PONG_overtakes_them()
    {
        using var shared = new SessionContext(bandwidthLimit: Limit);
        await using var pair = await SessionPair.Establish(shared);
        var before = pair.Connection.BytesSent;
        var frames = Enumerable.Range(0, 50).Select(index => Wire.Frame(new TxMessage(Filled(600, (byte)index)))).ToArray();
        foreach (var frame in frames) pair.Session.Send(new TxMessage(frame.AsSpan(FrameHeader.Size)));
        var total = frames.Sum(frame => (long)frame.Length);
        var arrived = await ReadUntilPong(pair);

        var overtook = arrived.Count;
        var started = pair.Time.GetUtcNow();
        while (arrived.Count < frames.Length)
        {
            var next = pair.Peer.Expect(MessageType.Tx);
            while (!next.IsCompleted)
            {
                var passed = (pair.Time.GetUtcNow() - started).TotalSeconds;
                Assert.InRange(pair.Connection.BytesSent - before, 0, Bucket + (Limit * passed) + Wire.Pong(0).Length);
                pair.Time.Advance(TimeSpan.FromMilliseconds(5));
                await Task.Yield();
            }

            arrived.Add(await next);
        }

        Assert.InRange((pair.Time.GetUtcNow() - started).TotalSeconds, (double)(total - Bucket) / Limit, double.MaxValue);
        Assert.InRange(overtook, 0, 2);
        Assert.Equal(frames.Select(frame => frame[FrameHeader.Size..]), arrived);
    }

    [Fact]   // traffic costs money
    public async Task Control_messages_to_a_stranger_exceed_the_limit_by_a_second_at_most()
    {
        using var shared = new SessionContext(bandwidthLimit: Limit);
        await using var pair = await SessionPair.Establish(shared);
        pair.Connection.Rank = Peering.PeerRank.Stranger;
        var started = pair.Time.GetUtcNow();
        while (pair.Connection.BytesSent < 3 * Limit)
        {
            for (var count = 0; count < 40; count++) pair.Session.Send(new PongMessage(1));
            await Eventually.True("the PONGs are sent", () =>
            {
                if (shared.Context.Capacity.Bandwidth.AllWaiting > 0) pair.Time.Advance(TimeSpan.FromMilliseconds(250));
                return pair.Connection.Unsent == 0;
            });
            for (var count = 0; count < 40; count++) await pair.Peer.Expect(MessageType.Pong);
        }

        Assert.InRange((pair.Time.GetUtcNow() - started).TotalSeconds, 1.7, double.MaxValue);
    }

    [Fact]   // a long frame to this peer has begun, and other peers wait for bandwidth
    public async Task A_PONG_waits_only_for_the_rest_of_the_current_frame_and_not_for_other_peers()
    {
        using var shared = new SessionContext(bandwidthLimit: 100 * Limit);
        var others = new List<SessionPair>();
        for (var count = 0; count < 30; count++) others.Add(await SessionPair.Establish(shared));
        await using var pair = await SessionPair.Establish(shared);
        foreach (var other in others)
        {
            for (var count = 0; count < 5; count++) other.Session.Send(new TxMessage(new byte[100_000]));
        }

        pair.Session.Send(new TxMessage(new byte[100_000]));
        await Pass(pair, () => pair.Connection.BytesSent >= 4000);
        await pair.Peer.Send(Wire.Ping(1));
        await Eventually.True("the PONG is queued", IsUrgent);
        var asked = pair.Time.GetUtcNow();
        await pair.Time.StepWhile(IsUrgent, TimeSpan.FromMilliseconds(20), until: ReadBoth());
        Assert.InRange((pair.Time.GetUtcNow() - asked).TotalSeconds, 0, 2);   // 0.1 s for the rest of the frame; 3 s if it took turns with other peers
        foreach (var other in others) await other.DisposeAsync();

        bool IsUrgent() => shared.Context.Capacity.Bandwidth.Waiting(Peering.Limits.BandwidthRank.Urgent) > 0;

        async Task ReadBoth()
        {
            await pair.Peer.Expect(MessageType.Tx);
            await pair.Peer.Expect(MessageType.Pong);
        }
    }

    [Fact]   // spec/wire-protocol 6.4: a peer whose frames are delayed by the bandwidth limit is not a slow reader
    public async Task A_connection_that_closes_while_waiting_frees_its_bandwidth_for_others()
    {
        using var shared = new SessionContext(bandwidthLimit: Limit);
        var gone = await SessionPair.Establish(shared);
        await using var pair = await SessionPair.Establish(shared);
        for (var count = 0; count < 100; count++) gone.Session.Send(new TxMessage(new byte[10_000]));
        pair.Session.Send(new TxMessage(new byte[500]));
        await gone.DisposeAsync();
        var answer = pair.Peer.Expect(MessageType.Tx);
        await Pass(pair, () => answer.IsCompleted);
        await answer;
    }

    private static Task Pass(SessionPair pair, Func<bool> until) => Eventually.True("the paced frames are sent", () =>
    {
        for (var step = 0; step < 10 && !until(); step++) pair.Time.Advance(TimeSpan.FromMilliseconds(1));
        return until();
    });

    private static async Task<List<byte[]>> ReadUntilPong(SessionPair pair)
    {
        var before = new List<byte[]>();
        await pair.Peer.Send(Wire.Ping(1));
        while (await pair.Peer.Next() is var (type, payload) && type != MessageType.Pong) before.Add(payload);
        return before;
    }

    private static byte[] Filled(int length, byte fill)
    {
        var bytes = new byte[length];
        bytes.AsSpan().Fill(fill);
        return bytes;
    }
}
