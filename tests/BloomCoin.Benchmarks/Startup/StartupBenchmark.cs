using System.Globalization;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Startup;

/// <summary>
/// Measures the time and the processor time from the start of a node's process until it reports that it is ready, and the time to stop, for chains
/// of several lengths. The baseline is an empty store.
/// </summary>
internal static class StartupBenchmark
{
    private static readonly int Runs = Sizes.Runs(5);

    private static readonly int[] Lengths = Sizes.Cases(0, 10_000, Sizes.Blocks(100_000));

    public static async Task Run()
    {
        await using var server = PostgreSqlServer.Durable();
        Console.WriteLine($"| blocks | store | ready after, s, median of {Runs} | s of a core | relative to an empty store | stop, s | resident memory, MB |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        foreach (var store in Sizes.Cases("SQLite", "PostgreSQL"))
        {
            var empty = 0.0;
            foreach (var length in Lengths)
            {
                var folder = Directory.CreateTempSubdirectory("bloom-bench-");
                var database = store == "SQLite" ? null : await server.CreateDatabase();
                await Fill(folder, database, length);
                var (ready, cpu, stop, memory) = await Measure(folder.FullName, database);
                if (length == 0) empty = ready;
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {length} | {store} | {ready:0.00} | {cpu:0.00} | {ready / empty:p0} | {stop:0.00} | {memory:0} |"));
                folder.Delete(recursive: true);
            }
        }
    }

    private static async Task<(double Ready, double Cpu, double Stop, double Memory)> Measure(string folder, string? database)
    {
        string[] arguments = database is null
            ? [$"--Bloom:DataDirectory={folder}"]
            : [$"--Bloom:DataDirectory={folder}", "--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={database}"];
        var (times, costs, stops, memory) = (new double[Runs], new double[Runs], new double[Runs], new double[Runs]);
        for (var run = 0; run < Runs; run++)
        {
            var start = TimeProvider.System.GetTimestamp();
            using var node = await NodeUnderTest.Ready([.. arguments, "--Bloom:Gateway:MaxPeers=0"]);
            (times[run], costs[run]) = (TimeProvider.System.GetElapsedTime(start).TotalSeconds, node.Cpu.TotalSeconds);
            (memory[run], start) = (node.Memory / 1e6, TimeProvider.System.GetTimestamp());
            await node.Stop();   // after a kill, the next silo has another address and would wait until this one is declared dead
            stops[run] = TimeProvider.System.GetElapsedTime(start).TotalSeconds;
        }

        return (Median(times), Median(costs), Median(stops), Median(memory));

        static double Median(double[] values) => values.Order().ElementAt(Runs / 2);
    }

    private static async Task Fill(DirectoryInfo folder, string? database, int length)
    {
        if (length == 0) return;
        await using var storage = await ChainWriter.Open(folder, database);
        await ChainWriter.WriteAll(storage.Chain, ChainWriter.Stored(BenchChain.Generate(length).Blocks));
    }
}
