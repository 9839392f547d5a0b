using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>
/// Measures how many connections a second a gateway accepts, handshake included, and the processor time of each. The gateway runs in this process;
/// another process opens 64 connections at a time. The baseline accepts connections, sends and checks the same bytes, and keeps nothing.
/// </summary>
internal static class AcceptBenchmark
{
    private const int Warmup = 100, Connections = 5_000, Runs = 3;

    public static async Task Run()
    {
        Console.WriteLine($"| listener | connections/s, best of {Runs} | us of one core per connection | relative to the baseline |");
        Console.WriteLine("|---|---|---|---|");
        var baseline = new Cost(0, double.MaxValue);
        var gateway = baseline;
        for (var run = 0; run < Runs; run++)
        {
            using (var bare = new BareServer(BareServer.Check.AsGateways, PeerSockets.Greeting))
                baseline = baseline.Or(await Measure(bare.Port, () => bare.BytesReceived));
            await using var accepting = new GatewayUnderTest();
            gateway = gateway.Or(await Measure(accepting.Port, () => accepting.BytesReceived));
        }

        Print("bare accept", baseline, baseline);
        Print("gateway", gateway, baseline);
    }

    private static async Task<Cost> Measure(int port, Func<long> bytes)
    {
        using (await PeerProcess.Idle(port, Warmup)) await HandshakesReceived(Warmup);
        var cpu = Environment.CpuUsage.TotalTime;
        using var peers = await PeerProcess.Idle(port, Connections);
        await HandshakesReceived(Warmup + Connections);
        return new Cost(Connections / peers.Took.TotalSeconds, (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / Connections);

        // The peers report when they have sent the last VERACK, not when it is received.
        Task HandshakesReceived(int count) => Eventually.True($"{count} handshakes are received", () => bytes() == count * PeerSockets.Greeting.Length);
    }

    private static void Print(string way, Cost cost, Cost baseline) => Console.WriteLine(
        $"| {way} | {cost.ASecond:n0} | {cost.Microseconds:n0} | {baseline.Microseconds / cost.Microseconds:p0} |");

    private readonly record struct Cost(double ASecond, double Microseconds)
    {
        public Cost Or(Cost other) => new(Math.Max(ASecond, other.ASecond), Math.Min(Microseconds, other.Microseconds));
    }
}
