using System.Diagnostics;
using System.Globalization;
using System.Net.ServerSentEvents;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>
/// Measures what ordinary peers and open wallets cost a cluster with three gateways, and what happens when one of these is killed. What the
/// cluster uses without either is subtracted. The baseline is a <see cref="BareGateway"/> in the place of each gateway.
/// </summary>
internal static class PeersBenchmark
{
    private const int Wallets = 2000, Gateways = 3;

    /// <summary>The number of peers. Half of them must fit into the limit of a process for open files.</summary>
    private static readonly int Peers =
        int.Parse(Environment.GetEnvironmentVariable("BLOOM_BENCH_PEERS") ?? "21000", CultureInfo.InvariantCulture);

    /// <summary>Budgets are renewed once a minute, so peers arrive evenly over that time, and are measured for as long.</summary>
    private static readonly TimeSpan Minute = TimeSpan.FromSeconds(60);

    /// <summary>The time after a change until the silos are in their steady state.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(15);

    public static async Task Run()
    {
        await using var cluster = await ScaledCluster.Start(Peers);
        await cluster.AddGateways(Gateways - 1);
        Console.WriteLine(
            "| each second, for | calls at the compute silo | statements | us of a core: gateways | compute silo | PostgreSQL "
            + "| connections to PostgreSQL |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        await Task.Delay(Settling, TimeProvider.System);
        var (idle, empty) = (await cluster.Measure(Minute / 3), cluster.Memory);
        Print("the cluster without peers or wallets", idle);
        Print($"one of {Wallets} wallets", (await MeasureWallets(cluster) - idle) / Wallets);
        var (gateways, killing) = await MeasurePeers(cluster, idle, empty);
        await Task.Delay(Settling, TimeProvider.System);
        var closed = await cluster.DescribeClosed();
        cluster.KillSilos();
        var bare = await MeasureBare(cluster);

        Console.WriteLine();
        Console.WriteLine(
            $"| {Peers} peers at | messages to each, a second | us of a core for each, a second | KB for each | MB of a process "
            + "| s until a block has reached all: median, longest | s of the slowest answer |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        Console.WriteLine($"| {Gateways} gateways | {gateways} |");
        Console.WriteLine($"| {Gateways} bare servers | {bare} |");
        Console.WriteLine($"A peer costs a gateway {gateways.Cpu / bare.Cpu:0.00} times what it costs a bare server.");
        Console.WriteLine(killing);
        Console.WriteLine($"Connections that the gateways have closed: {closed}.");
    }

    private static void Print(string what, Usage usage) => Console.WriteLine(
        $"| {what} | {usage.Calls:0.000} | {usage.Statements:0.000} | {usage.Gateways:0.0} | {usage.Compute:0.0} "
        + $"| {usage.Database:0.0} | {usage.Connections} |");

    /// <summary>Returns the cost of peers, and a description of what happens when a gateway is killed.</summary>
    private static async Task<(PeerCost Cost, string Killing)> MeasurePeers(
        ScaledCluster cluster, Usage idle, (long Gateways, long Compute) empty)
    {
        using var crowd = new CrowdProcesses(cluster, Peers, cluster.Gateways.Select(gateway => gateway.PeerPort), Minute);
        await Settle(cluster, crowd, Minute);
        var usage = await cluster.Measure(Minute);
        var (report, memory) = (Checked(await crowd.TakeReport()), cluster.Memory);
        var each = (usage - idle) / report.Connected;
        Print($"one of {Peers} peers", each);
        var cost = new PeerCost(report.Messages / Minute.TotalSeconds, each.Gateways, memory.Gateways, empty.Gateways, new(cluster, report));

        var (port, killed) = (cluster.KillGateway(), Stopwatch.GetTimestamp());
        crowd.Use(cluster.Gateways.Select(gateway => gateway.PeerPort));
        Print("the cluster with these peers", usage);
        Print("the same in the minute after a gateway was killed", await cluster.Measure(Minute));
        var after = await crowd.TakeReport();
        var (lost, delays) = (after.Lost.Count(one => one == port), new Delays(cluster, after));
        var back = after.CutOff > 0
            ? $"{after.CutOff} had no connection a minute later"
            : $"all were connected again after {Stopwatch.GetElapsedTime(killed, after.LastReturn).TotalSeconds:0.0} s";
        return (cost, $"The compute silo has {memory.Compute >> 20} MB, {(memory.Compute - empty.Compute) / 1024.0 / Peers:0.0} KB for each peer.\n"
            + $"A gateway with {lost} peers was killed: {back}. The others lost {after.Lost.Count - lost} connections. "
            + $"Blocks and the slowest answer in that minute: {delays}.");
    }

    private static async Task<PeerCost> MeasureBare(ScaledCluster cluster)
    {
        ChildProcess[] servers = [.. Enumerable.Range(0, Gateways).Select(_ => cluster.StartChild(BareGateway.Verb))];
        try
        {
            var ports = await Task.WhenAll(servers.Select(async server => int.Parse(await server.ReadLine(), CultureInfo.InvariantCulture)));
            var empty = servers.Sum(server => server.WorkingSet);
            using var crowd = new CrowdProcesses(cluster, Peers, ports, Minute / 3);
            await Settle(cluster, crowd, Minute / 3);
            var (before, start) = (servers.Sum(server => server.Cpu.TotalMicroseconds), Stopwatch.GetTimestamp());
            await Task.Delay(Minute / 2, TimeProvider.System);
            var (cpu, seconds) = (servers.Sum(server => server.Cpu.TotalMicroseconds) - before, Stopwatch.GetElapsedTime(start).TotalSeconds);
            var report = Checked(await crowd.TakeReport());
            return new PeerCost(
                report.Messages / seconds, cpu / seconds / report.Connected, servers.Sum(server => server.WorkingSet), empty,
                new(cluster, report));
        }
        finally
        {
            Array.ForEach(servers, server => server.Dispose());
        }
    }

    /// <summary>Waits until the peers have arrived and a measurement can begin, and discards what they have experienced so far.</summary>
    private static async Task Settle(ScaledCluster cluster, CrowdProcesses crowd, TimeSpan arrival)
    {
        await Task.Delay(arrival + Settling, TimeProvider.System);
        await Eventually.True("the peers are connected", async () => (await crowd.TakeReport()).Connected >= 0.99 * Peers);
        await cluster.BetweenBlocks();
        await crowd.TakeReport();
    }

    /// <summary>Rejects figures for which peers were missing. A smoke run has no valid figures, and may run on a busy machine.</summary>
    private static CrowdReport Checked(CrowdReport report) => report.Connected >= 0.99 * Peers && report.Lost.Count == 0
        ? report
        : throw new InvalidOperationException($"{report.Connected} of {Peers} peers are connected, and {report.Lost.Count} were cut off");

    private static async Task<Usage> MeasureWallets(ScaledCluster cluster)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{cluster.Gateways[^1].HttpPort}/") };
        http.Timeout = Eventually.Limit;
        using var end = new CancellationTokenSource();
        var open = new List<Task>();
        while (open.Count < Wallets)
        {
            using var key = PrivateKey.Generate();
            var events = await http.GetStreamAsync(new Uri($"live/{key.Address}", UriKind.Relative));
            open.Add(KeepOpen(http, $"{key.Address}", events, end.Token));
        }

        await Task.Delay(Settling, TimeProvider.System);
        var usage = await cluster.Measure(Minute / 3);
        if (open.Find(wallet => wallet.IsCompleted) is { } ended) await ended;
        await end.CancelAsync();
        await Task.WhenAll(open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return usage;
    }

    /// <summary>Reads the address after each change, as the wallet's page does.</summary>
    private static async Task KeepOpen(HttpClient http, string address, Stream events, CancellationToken end)
    {
        await using var _ = events;
        await foreach (var item in SseParser.Create(events).EnumerateAsync(end))
        {
            if (item.EventType == "changed") await http.GetStringAsync(new Uri($"api/v1/addresses/{address}", UriKind.Relative), end);
        }

        throw new InvalidOperationException("the node has ended the stream of a wallet");
    }

    /// <summary>What peers cost their servers, and how long they wait.</summary>
    /// <param name="Messages">The messages that all peers get in a second.</param>
    /// <param name="Cpu">Microseconds of a core for each peer and second.</param>
    /// <param name="Memory">The resident bytes of all servers.</param>
    /// <param name="Empty">The same before the peers came.</param>
    /// <param name="Delays">How long the peers wait.</param>
    private sealed record PeerCost(double Messages, double Cpu, long Memory, long Empty, Delays Delays)
    {
        public override string ToString() =>
            $"{Messages / Peers:0.00} | {Cpu:0.0} | {(Memory - Empty) / 1024.0 / Peers:0.0} | {(Memory / Gateways) >> 20} | {Delays}";
    }

    /// <summary>The seconds from the sealer's block until the last peer has heard of it, and those of the slowest answer.</summary>
    private sealed class Delays(ScaledCluster cluster, CrowdReport report)
    {
        public override string ToString()
        {
            var blocks = new Latencies(report.LastHeard.Count);
            foreach (var (height, heard) in report.LastHeard)
            {
                if (cluster.SealedAt(height) is { } time) blocks.Add(time, heard);
            }

            return $"{blocks.Quantile(0.5) / 1000:0.00}, {blocks.Quantile(1) / 1000:0.00} ({report.LastHeard.Count} blocks) "
                + $"| {report.SlowestAnswer.TotalSeconds:0.00}";
        }
    }
}
