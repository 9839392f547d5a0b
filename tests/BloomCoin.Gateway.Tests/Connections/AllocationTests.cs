using BloomCoin.Gateway.Tests.Scripted;

namespace BloomCoin.Gateway.Tests.Connections;

[Collection(nameof(Alone))]
[Trait("Needs", "Time")]
public sealed class AllocationTests
{
    /// <summary>The bytes that a frame may allocate.</summary>
    internal const double Allowed = 0.5;

    private const int FramesInAFlush = 10_000;
    private const int MaxRounds = 40;

    [Fact]   // frames are read in place: nothing is allocated between the socket and the handler
    public async Task Receiving_a_frame_allocates_well_under_a_byte()
    {
        using var gateway = new SessionContext(pongsPerMinute: 0);
        await using var pair = await SessionPair.Establish(gateway);
        Assert.InRange(await BytesForEachFrame(pair, Wire.Pong(1), flushes: 50), 0, Allowed);
        Assert.True(pair.Connection.IsOpen);
    }

    /// <summary>
    /// Returns the bytes that the process allocates for each received frame. Timers and the wait allocate too, the more the busier the machine is, so this is
    /// the least of several rounds. They end when one is allowed.
    /// </summary>
    internal static async Task<double> BytesForEachFrame(SessionPair pair, byte[] frame, int flushes)
    {
        byte[] flush = [.. Enumerable.Repeat(frame, FramesInAFlush).SelectMany(bytes => bytes)];
        await Receive();   // the first frames allocate the buffers

        var rounds = new List<double>();
        while (rounds.Count < MaxRounds && !rounds.Exists(bytes => bytes <= Allowed))
        {
            var before = GC.GetTotalAllocatedBytes(precise: true);
            await Receive();
            rounds.Add((double)(GC.GetTotalAllocatedBytes(precise: true) - before) / (flushes * FramesInAFlush));
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"bytes a frame: {string.Join(", ", rounds.Select(bytes => $"{bytes:0.000}"))}");
        return rounds.Min();

        async Task Receive()
        {
            var all = pair.Connection.BytesReceived + ((long)flushes * flush.Length);
            for (var count = 0; count < flushes; count++) await pair.Peer.Send(flush);
            await Eventually.True("everything has arrived", () => pair.Connection.BytesReceived == all);
        }
    }
}

/// <summary>Tests that measure the allocations of the whole process, so they do not run in parallel with others.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
