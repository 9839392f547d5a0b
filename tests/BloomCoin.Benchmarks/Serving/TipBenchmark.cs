using System.Diagnostics;

namespace BloomCoin.Benchmarks.Serving;

/// <summary>Asks a node for its tip over HTTP, with and without Orleans' dashboard. The baseline is /health/live, which calls no grain.</summary>
internal static class TipBenchmark
{
    private const string Token = "the token of the benchmark";

    private static readonly TimeSpan Warmup = Sizes.Seconds(20), Measured = Sizes.Seconds(3);

    public static async Task Run()
    {
        Console.WriteLine("| dashboard | clients | connections | tips/s | baseline/s | ratio |\n|---|---|---|---|---|---|");
        foreach (var hasDashboard in Sizes.Cases(true, false))
        {
            var folder = Directory.CreateTempSubdirectory("bloom-bench-");
            using (var node = await NodeUnderTest.Ready([$"--Bloom:DataDirectory={folder}", $"--Bloom:Http:Token={Token}", $"--Bloom:Http:Dashboard={hasDashboard}"]))
            {
                Uri tip = node.Api("tip"), live = new(tip, "/health/live");
                await Task.WhenAll(Rate(tip, 1, isKept: true, Warmup), Rate(live, 1, isKept: false, Warmup));
                foreach (var (clients, isKept) in Sizes.Cases((1, true), (16, true), (1, false)))
                {
                    var (tips, baseline) = (await Rate(tip, clients, isKept, Measured), await Rate(live, clients, isKept, Measured));
                    Console.WriteLine($"| {hasDashboard} | {clients} | {(isKept ? "kept" : "new")} | {tips:n0} | {baseline:n0} | {tips / baseline:p0} |");
                }
            }

            folder.Delete(recursive: true);
        }
    }

    private static async Task<double> Rate(Uri question, int clients, bool isKept, TimeSpan duration)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { ConnectionClose = !isKept, Authorization = new("Bearer", Token) } };
        var (clock, answers) = (Stopwatch.StartNew(), 0);
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
        {
            for (; clock.Elapsed < duration; Interlocked.Increment(ref answers)) await http.GetByteArrayAsync(question);
        }));
        return answers / clock.Elapsed.TotalSeconds;
    }
}
