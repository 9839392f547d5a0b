using System.Globalization;
using BloomCoin.Simulation.Network;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace BloomCoin.Simulation.Sealing;

/// <summary>Measures what phase gossip changes for sealers that have their own keys (spec/chain 9.4).</summary>
public sealed class GossipScenario : IScenario
{
    private static readonly GossipSetting[] Settings =
        [.. from sealers in (int[])[3, 7, 21] from isSharing in (bool[])[true, false] select new GossipSetting(sealers, isSharing)];

    public string Name => "gossip";

    public string Description =>
        "Compares sealers that share their phases with sealers that do not: the rounds for a bloom, and the time between blocks.";

    public int DefaultRuns => 4;

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        var results = input.RunAll(Settings, (setting, seed) => setting.Run(seed, cancellation), cancellation);
        if (input.Csv is { } csv) Write(csv, results);

        var table = new Table { Border = TableBorder.Markdown };
        table.AddColumns("sealers", "sharing", "rounds for a bloom", "mean, s", "median, s", "p99, s", "orphaned");
        foreach (var (setting, runs) in Settings.Zip(results))
        {
            var intervals = new Distribution(runs.SelectMany(run => run.Intervals));
            var orphans = runs.Sum(run => run.Orphans);
            table.AddRow(
                Format(setting.Sealers, "0"),
                setting.IsSharing ? "yes" : "no",
                Format(runs.Sum(run => run.Rounds) / (double)runs.Sum(run => run.Blooms), "0"),
                Format(intervals.Mean, "0.0"),
                Format(intervals.Quantile(0.5), "0.0"),
                Format(intervals.Quantile(0.99), "0.0"),
                Format(orphans / (double)(orphans + intervals.Count), "0.0 %"));
        }

        var heading = FormattableString.Invariant(
            $"{input.Runs} runs of {Settings[0].Blocks} blocks each, seed {input.Seed}; block time {GossipSetting.BlockTime} s\n");
        return [new Text(heading), table];
    }

    private static string Format(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);

    private static void Write(TextWriter csv, GossipRun[][] results)
    {
        csv.WriteLine("sealers,sharing,run,rounds_of_run,blooms_of_run,interval");
        var lines =
            from setting in Settings.Index()
            from run in results[setting.Index].Index()
            from interval in run.Item.Intervals
            select FormattableString.Invariant(
                $"{setting.Item.Sealers},{setting.Item.IsSharing},{run.Index},{run.Item.Rounds},{run.Item.Blooms},{interval:0.000}");
        foreach (var line in lines) csv.WriteLine(line);
    }
}

/// <summary>A network of sealers whose blocks never pause.</summary>
/// <param name="Sealers">The number of sealers.</param>
/// <param name="IsSharing">Whether the sealers send their phases to each other.</param>
/// <param name="Blocks">The number of blocks that are measured after the difficulty has adapted.</param>
public sealed record GossipSetting(int Sealers, bool IsSharing, int Blocks = 250)
{
    /// <summary>T, in seconds: the default of a new network.</summary>
    public const int BlockTime = 5;

    /// <summary>Simulates the network.</summary>
    /// <exception cref="InvalidOperationException">The network stands still.</exception>
    public GossipRun Run(int seed, CancellationToken cancellation = default)
    {
        using var network = SimulatedNetwork.OfSealers(BlockTime, Sealers, Sealers, seed);
        foreach (var node in network.Nodes) node.Phases.IsSharing = IsSharing;
        var before = CountUpTo(network, SealingSetting.Settled, cancellation);
        var after = CountUpTo(network, SealingSetting.Settled + Blocks, cancellation);

        var intervals = new List<double>();
        for (var block = network.Best; block.Tip.Height > SealingSetting.Settled; block = block.Parent!)
            intervals.Add((block.Sealed - block.Parent!.Sealed).TotalSeconds);
        intervals.Reverse();
        var orphans = network.Blocks.Count(block => block.Tip.Height > SealingSetting.Settled) - intervals.Count;
        return new GossipRun(after.Rounds - before.Rounds, after.Blooms - before.Blooms, intervals, orphans);
    }

    /// <summary>Runs the network to a height, and returns the totals of all miners since the start.</summary>
    private (long Rounds, long Blooms) CountUpTo(SimulatedNetwork network, int height, CancellationToken cancellation) =>
        network.RunTo(height, TimeSpan.FromSeconds(100.0 * BlockTime * height), cancellation)
            ? (network.Nodes.Sum(node => node.Miner!.Figures.Rounds), network.Nodes.Sum(node => node.Miner!.Figures.Blooms))
            : throw new InvalidOperationException($"{this}: the network stands still at height {network.Best.Tip.Height}");
}

/// <summary>The measurements of one simulated network.</summary>
/// <param name="Rounds">The rounds of all miners, including attempts that another sealer's block has ended.</param>
/// <param name="Blooms">The blooms of all miners.</param>
/// <param name="Intervals">The seconds between consecutive blocks of the best chain.</param>
/// <param name="Orphans">The number of sealed blocks that are not on the best chain.</param>
public sealed record GossipRun(long Rounds, long Blooms, IReadOnlyList<double> Intervals, int Orphans);
