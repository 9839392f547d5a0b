using System.Globalization;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Slowness;

/// <summary>
/// Slows one part of a real node under payments. The node must keep up, name the part, blame nobody else, and recover. The times go to the
/// test's output, and <c>./dev simulate slowness</c> judges them in virtual time.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal static class SlowTrial
{
    /// <summary>The least time for each delay. BLOOM_SLOW_SECONDS makes it longer, for figures.</summary>
    private static readonly TimeSpan Stretch = TimeSpan.FromSeconds(
        int.Parse(Environment.GetEnvironmentVariable("BLOOM_SLOW_SECONDS") ?? "12", CultureInfo.InvariantCulture));

    /// <summary>Gives a part each delay in turn, in milliseconds. The node must name the last one.</summary>
    public static async Task Run(PostgreSqlServer database, SlowNode node, SlowPart part, params int[] delays)
    {
        var (time, words, output) = (TimeProvider.System, NameOf(part), TestContext.Current.TestOutputHelper!);
        await using var network = new SlowNetwork(node, part, database);
        await network.Start();
        int firstLine;
        await using (var payer = new SteadyPayer(network.Files, network.Paid))
        {
            await payer.Pay();
            firstLine = LogOf(network.Slow)?.Count ?? 0;   // while the sealers start, a node rightly says that too few of them run
            payer.Start();
            foreach (var delay in delays.Select(milliseconds => TimeSpan.FromMilliseconds(milliseconds)))
            {
                await network.SetDelay(delay);
                payer.TakeMedian();
                var ages = await Follow(network, longest: TimeSpan.FromSeconds(2) + (50 * delay));
                output.WriteLine($"{node}, {part}, {delay.TotalMilliseconds} ms: final in {payer.TakeMedian()?.TotalSeconds:0.00} s; its "
                    + $"final block is {ages[ages.Count / 2].TotalSeconds:0.0} s old, and up to {ages[^1].TotalSeconds:0.0} s");
            }

            await Eventually.True($"the status says \"{words}\"", async () => await Says(network.Slow, words) == true);
            await network.SetDelay(TimeSpan.Zero);
            var mended = time.GetTimestamp();
            await Eventually.True("the status names the part no more", async () => await Says(network.Slow, words) == false);
            output.WriteLine($"{node}, {part}: named for another {time.GetElapsedTime(mended).TotalSeconds:0} s");
        }

        await Eventually.True("the node has all final blocks", async () =>
            await ReadFinal(network.Paid) is { } final && await ReadFinal(network.Slow) >= final);
        if (LogOf(network.Slow) is { } log) AssertQuiet(log, firstLine);
    }

    private static string NameOf(SlowPart part) => part switch
    {
        SlowPart.Answers => "the database is slow: each answer",
        SlowPart.Commits or SlowPart.Disk => "the database is slow: each commit",
        SlowPart.SiloLink => "the link to silo-0 is slow",
        SlowPart.PeerLink => "the link to a peer",
        _ => "the processor is slow",
    };

    private static async Task<int?> ReadFinal(TestNode node) =>
        (await FinalityJudge.Ask(node, "tip", ApiJson.Default.TipFacts))?.FinalBlock?.Height;

    private static async Task<bool?> Says(TestNode node, string words) =>
        (await FinalityJudge.Ask(node, "status", ApiJson.Default.StatusFacts))?.Health?.Reasons
            .Any(reason => reason.Contains(words, StringComparison.Ordinal));

    /// <summary>Returns null for a hosted node, which writes into the test's output.</summary>
    private static List<string>? LogOf(TestNode node) => (node as NodeProcess)?.Process.Output.ToList();

    private static void AssertQuiet(List<string> log, int firstLine)
    {
        string[] blame = ["[2023]", "FinalityStalled:", "TooFewSealers:", "   at "], levels = [" warn: ", " fail: "];
        Assert.Contains(log, line => levels.Any(line.Contains));
        Assert.Empty(log[firstLine..].FindAll(line => blame.Any(line.Contains)));
        Assert.InRange(log[firstLine..].Count(line => levels.Any(line.Contains)), 0, 20);
    }

    /// <summary>
    /// Waits until a stretch is over and the slow node is within a time of its network, which goes on making blocks. Returns the sorted
    /// times for which the node has lacked a final block.
    /// </summary>
    private static async Task<List<TimeSpan>> Follow(SlowNetwork network, TimeSpan longest)
    {
        var (time, ages, finals) = (TimeProvider.System, new List<TimeSpan>(), new List<(int Height, long At)>());
        var start = time.GetTimestamp();
        await Eventually.True("the node keeps up", async () =>
        {
            var asked = time.GetTimestamp();
            var heights = await Task.WhenAll(ReadFinal(network.Paid), ReadFinal(network.Slow));
            if (heights is not [{ } ahead, { } own]) return false;
            finals.Add((ahead, asked));
            ages.Add(finals.Where(final => final.Height > own).Select(final => time.GetElapsedTime(final.At)).FirstOrDefault());
            return time.GetElapsedTime(start) >= Stretch && own > finals[0].Height && ages[^1] <= longest;
        });
        ages.Sort();
        return ages;
    }
}
