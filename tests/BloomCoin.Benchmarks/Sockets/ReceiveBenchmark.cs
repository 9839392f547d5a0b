using System.Diagnostics;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>
/// Measures how many PHASEs a second one core takes from the socket into a batch: frame, checksum, limit, decode, batch. The sender is another
/// process. The cost of a frame is the processor time of this process, system calls included, so that other programs on the machine do not count.
/// The baselines are bare loops that only find the frames, with and without the checksum, from the same sender in the same run.
/// </summary>
internal static class ReceiveBenchmark
{
    /// <summary>The targets: frames a second and core, and the ratio to the bare loop with checksum.</summary>
    private const double Target = 1_000_000, PartOfBare = 0.6;

    private const int Runs = 5, QuickRuns = 2;

    private static readonly int[] Connections = [1, 64, 1000], QuickConnections = [64];

    /// <summary>The size of the smallest object in bytes. If a frame allocates less on average, only the batches allocate, one for a hundred frames.</summary>
    private const int LeastObject = 24;

    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(2), Measured = TimeSpan.FromSeconds(2);

    public static async Task Run(bool isQuick)
    {
        var runs = isQuick ? QuickRuns : Runs;
        Console.WriteLine($"| connections | receiver | ns of one core per frame, best of {runs} | frames/s per core | relative to the loop checked by HashData | B allocated per frame |");
        Console.WriteLine("|---|---|---|---|---|---|");
        var hash = Hash();
        foreach (var connections in isQuick ? QuickConnections : Connections)
        {
            var bare = await Bare(connections, BareServer.Check.HashData, runs);
            Print(connections, "bare loop, checked by HashData", bare, bare);
            Print(
                connections, "bare loop, checked as the gateway checks", await Bare(connections, BareServer.Check.AsGateways, runs), bare);
            Print(connections, "bare loop, unchecked", await Bare(connections, BareServer.Check.None, runs), bare);
            await using var gateway = new GatewayUnderTest();
            using var peers = PeerProcess.Blast(gateway.Port, connections);
            var cost = await Measure(() => gateway.BytesReceived, runs);
            if (gateway.Established != connections) throw new InvalidOperationException($"{gateway.Established} connections of {connections} are left");
            if (gateway.Phases.Inbox.Dropped is > 0 and var dropped)
                Console.WriteLine($"| {connections} | {(double)dropped * PeerSockets.Phase.Length / gateway.BytesReceived:p1} of the frames did not fit the batches | | | | |");
            Print(connections, "gateway, with checksum", cost, bare);
            Print(connections, "gateway, without the time for checksums", cost with { Nanoseconds = cost.Nanoseconds - hash }, bare);
            var isReached = 1e9 / cost.Nanoseconds >= Target && bare.Nanoseconds / cost.Nanoseconds >= PartOfBare && cost.Allocated < LeastObject;
            Console.WriteLine($"| {connections} | target: {Target:n0} frames/s, {PartOfBare:p0}, no allocation | {(isReached ? "reached" : "missed")} | | | |");
        }
    }

    private static async Task<Cost> Bare(int connections, BareServer.Check check, int runs)
    {
        using var loop = new BareServer(check);
        using var peers = PeerProcess.Blast(loop.Port, connections);
        return await Measure(() => loop.BytesReceived, runs);
    }

    /// <summary>Returns the cost of the cheapest of several runs, because other programs disturbed it least.</summary>
    private static async Task<Cost> Measure(Func<long> bytes, int runs)
    {
        await Eventually.True("the peers send", () => bytes() > 0);
        await Task.Delay(Warmup, TimeProvider.System);
        var best = new Cost(double.MaxValue, double.MaxValue);
        for (var run = 0; run < runs; run++)
        {
            var (cpu, before, allocated) = (Environment.CpuUsage.TotalTime, bytes(), GC.GetTotalAllocatedBytes());
            await Task.Delay(Measured, TimeProvider.System);
            var frames = (double)(bytes() - before) / PeerSockets.Phase.Length;
            var cost = new Cost((Environment.CpuUsage.TotalTime - cpu).TotalNanoseconds / frames, (GC.GetTotalAllocatedBytes() - allocated) / frames);
            if (cost.Nanoseconds < best.Nanoseconds) best = cost;
        }

        return best;
    }

    private static double Hash()
    {
        var best = double.MaxValue;
        for (var run = 0; run < 50; run++)
        {
            var start = Stopwatch.GetTimestamp();
            for (var count = 0; count < 10_000; count++) FrameChecksum.Of(PeerSockets.Phase.AsSpan(FrameHeader.Size));
            best = Math.Min(best, Stopwatch.GetElapsedTime(start).TotalNanoseconds / 10_000);
        }

        return best;
    }

    private static void Print(int connections, string way, Cost cost, Cost bare) => Console.WriteLine(
        $"| {connections} | {way} | {cost.Nanoseconds:n0} | {1e9 / cost.Nanoseconds:n0} | {bare.Nanoseconds / cost.Nanoseconds:p0} | {cost.Allocated:0.00} |");

    private readonly record struct Cost(double Nanoseconds, double Allocated);
}
