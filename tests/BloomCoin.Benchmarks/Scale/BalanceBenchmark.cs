using System.Diagnostics;
using System.Security.Cryptography;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>
/// Measures how long a new gateway takes to get its share of 3 000 peers. Like a load balancer, the peers choose a gateway at random for
/// each connection.
/// </summary>
internal static class BalanceBenchmark
{
    private static readonly int Peers = Sizes.Peers(3000);

    private static readonly TimeSpan Longest = Sizes.Seconds(600);

    public static async Task Run()
    {
        await using var cluster = await ScaledCluster.Start(Peers);
        using var end = new CancellationTokenSource();
        List<OrdinaryPeer> peers = [.. Enumerable.Range(0, Peers).Select(number => new OrdinaryPeer(number, cluster.Chain, AnyPort))];
        var running = Task.WhenAll(peers.Select(peer => peer.Run(end.Token)));
        await Eventually.True("the peers are connected", () => peers.Count(peer => peer.Port is not null) >= 0.99 * Peers);
        await cluster.AddGateways(1);

        Console.WriteLine("| s after the second gateway was added | peers of each gateway |");
        Console.WriteLine("|---|---|");
        var start = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(Sizes.Seconds(30));
        while (await timer.WaitForNextTickAsync())
        {
            int[] counts = [.. cluster.Gateways.Select(gateway => peers.Count(peer => peer.Port == gateway.PeerPort))];
            Console.WriteLine($"| {Stopwatch.GetElapsedTime(start).TotalSeconds:0} | {string.Join(", ", counts)} |");
            if (counts.Max() <= 1.2 * counts.Min() || Stopwatch.GetElapsedTime(start) >= Longest) break;
        }

        await end.CancelAsync();
        await running;

        int AnyPort() => cluster.Gateways[RandomNumberGenerator.GetInt32(cluster.Gateways.Count)].PeerPort;
    }
}
