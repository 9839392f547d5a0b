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
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]   // a key file is protected by its mode
public sealed class SlowPartsTests(PostgreSqlServer server, ITestOutputHelper output)
{
    private const string Answers = "the database is slow: each answer", Commits = "the database is slow: each commit";
    private const string SiloLink = "the link to silo-0 is slow", PeerLink = "the link to a peer";

    /// <summary>The least time for each delay. BLOOM_SLOW_SECONDS makes it longer, for figures.</summary>
    private static readonly TimeSpan Stretch = TimeSpan.FromSeconds(
        int.Parse(Environment.GetEnvironmentVariable("BLOOM_SLOW_SECONDS") ?? "12", CultureInfo.InvariantCulture));

    [Fact]
    public Task A_node_without_a_key_keeps_up_with_a_slow_database_and_names_it() =>
        Sweep(server, SlowNode.Reader, SlowPart.Answers, Answers, [100]);

    [Theory, Trait("Part", "Shipping")]
    [InlineData(SlowNode.Reader, SlowPart.Answers, Answers, 0, 5, 20, 60, 100)]
    [InlineData(SlowNode.OnlySealer, SlowPart.Answers, Answers, 0, 5, 20, 60, 100, 250)]
    [InlineData(SlowNode.OneOfFour, SlowPart.Answers, Answers, 0, 20, 60, 100)]
    [InlineData(SlowNode.Gateway, SlowPart.Answers, Answers, 0, 20, 100)]
    [InlineData(SlowNode.Gateway, SlowPart.SiloLink, SiloLink, 0, 20, 200)]
    [InlineData(SlowNode.Reader, SlowPart.PeerLink, PeerLink, 0, 100, 600)]
    [InlineData(SlowNode.OneOfFour, SlowPart.PeerLink, PeerLink, 0, 100, 600)]
    public Task A_slow_part_is_named_and_its_delay_does_not_run_away(SlowNode node, SlowPart part, string words, params int[] delays) =>
        Sweep(server, node, part, words, delays);

    [Theory, Trait("Part", "Shipping"), InlineData(SlowNode.OnlySealer), InlineData(SlowNode.Reader)]
    public async Task Slow_commits_are_named_and_their_delay_does_not_run_away(SlowNode node)
    {
        await using var own = PostgreSqlServer.Own();
        await Sweep(own, node, SlowPart.Commits, Commits, [0, 40, 100]);
    }

    [Theory, Trait("Part", "Shipping"), Trait("Needs", "Strace"), Trait("Needs", "Root")]   // only root may trace a running sibling
    [InlineData(SlowNode.OnlySealer), InlineData(SlowNode.OneOfFour), InlineData(SlowNode.Reader)]
    public Task A_slow_disk_is_named_and_its_delay_does_not_run_away(SlowNode node) =>
        Sweep(server, node, SlowPart.Disk, Commits, [0, 40, 200]);

    private static async Task<int?> ReadFinal(TestNode node) =>
        (await FinalityJudge.Ask(node, "tip", ApiJson.Default.TipFacts))?.FinalBlock?.Height;

    private static async Task<bool?> Says(TestNode node, string words) =>
        (await FinalityJudge.Ask(node, "status", ApiJson.Default.StatusFacts))?.Health?.Reasons
            .Any(reason => reason.Contains(words, StringComparison.Ordinal));

    private static void AssertQuietLog(TestNode node)
    {
        if (node is not NodeProcess { Process.Output: var log }) return;   // a hosted node writes into the test's output
        string[] blame = ["[2023]", "FinalityStalled:", "TooFewSealers:", "   at "], levels = [" warn: ", " fail: "];
        Assert.Empty(log.Where(line => blame.Any(line.Contains)).ToList());
        Assert.InRange(log.Count(line => levels.Any(line.Contains)), 1, 20);
    }

    internal async Task Sweep(PostgreSqlServer database, SlowNode node, SlowPart part, string words, int[] delays)
    {
        var time = TimeProvider.System;
        await using var network = new SlowNetwork(node, part, database);
        await network.Start();
        await using (var payer = new SteadyPayer(network.Files, network.Paid))
        {
            await payer.Pay();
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
        AssertQuietLog(network.Slow);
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
