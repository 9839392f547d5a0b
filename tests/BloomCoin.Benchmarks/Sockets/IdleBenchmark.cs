using System.Globalization;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>
/// Measures the memory of 10 000 established connections that send nothing, for a whole node. As in production, each peer has its own address, with its own
/// score and budgets, and none is trusted. The peers run in another process.
/// </summary>
/// <remarks>
/// Each process holds 10 000 handles. .NET raises its soft limit (ulimit -Sn) to the hard limit by itself, which must be 20 000 here; raise it with LimitNOFILE
/// in a systemd unit or in /etc/security/limits.conf. The baseline is the memory of the process before the first connection.
/// </remarks>
internal static class IdleBenchmark
{
    /// <summary>The target: the total memory of an idle plain connection, in bytes.</summary>
    private const int Mark = 6 * 1024;

    private static readonly int Warmup = Sizes.Limit(100, 1), Connections = Sizes.Peers(10_000);

    /// <summary>Fewer, because their handshakes must be over before the first peers miss a PING, which they do not answer.</summary>
    private static readonly int EncryptedConnections = Sizes.Limit(2_000, 10);

    public static async Task Run()
    {
        Console.WriteLine($"| {Connections} connections | memory of the process, B each | target {Mark} |");
        Console.WriteLine("|---|---|---|");
        var (plain, _) = await Measure(Connections, isEncrypted: false);
        Console.WriteLine($"| whole node | {plain:n0} | {(double)plain / Mark:p0} |");
        var (encrypted, cpu) = await Measure(EncryptedConnections, isEncrypted: true);
        Console.WriteLine($"| {EncryptedConnections} with TLS, {cpu.TotalMilliseconds:0.0} ms of a core for a handshake | {encrypted:n0} "
            + $"| {(double)encrypted / plain:0.0} times a plain one |");
    }

    /// <summary>Returns the memory of one connection, and the processor time of its handshake.</summary>
    private static async Task<(long Bytes, TimeSpan Cpu)> Measure(int count, bool isEncrypted)
    {
        (long, TimeSpan) each;
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        using (var node = await NodeUnderTest.Ready(
            [$"--Bloom:DataDirectory={folder.FullName}", $"--Bloom:Gateway:MaxConnections={Connections + Warmup}", "--Bloom:Gateway:Trusted="]))
        {
            using (await PeerProcess.Idle(node.PeerPort, Warmup, isEncrypted)) await PeersConnected(node, Warmup);
            await PeersConnected(node, 0);
            var (before, cpu) = (await Settled(node), node.Cpu);
            using (await PeerProcess.Idle(node.PeerPort, count, isEncrypted))
            {
                cpu = node.Cpu - cpu;
                await PeersConnected(node, count);
                each = ((await Settled(node) - before) / count, cpu / count);
            }
        }

        folder.Delete(recursive: true);
        return each;
    }

    private static async Task PeersConnected(NodeUnderTest node, int count)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{node.HttpPort}") };
        await Eventually.True($"{count} peers are connected", async () =>
            (int)new Samples(await http.GetStringAsync(new Uri("/metrics", UriKind.Relative))).Sum("bloom_gateway_connections") == count);
    }

    /// <summary>
    /// Returns the private memory of the node in bytes, without pages that are mapped from files. Waits first: the runtime compiles code that has just been
    /// used a second time, and gives back the memory of handshakes.
    /// </summary>
    private static async Task<long> Settled(NodeUnderTest node)
    {
        await Task.Delay(Sizes.Seconds(10), TimeProvider.System);
        var line = File.ReadLines($"/proc/{node.Process.Id}/status").First(line => line.StartsWith("RssAnon:", StringComparison.Ordinal));
        return 1024 * long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[^2], CultureInfo.InvariantCulture);
    }
}
