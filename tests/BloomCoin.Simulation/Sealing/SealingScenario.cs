using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace BloomCoin.Simulation.Sealing;

/// <summary>Measures the blocks of sealed networks, and what happens when sealers leave (spec/networks 2 and 3).</summary>
public sealed class SealingScenario : IScenario
{
    private static readonly int[] BlockTimes = [5, 60];

    public string Name => "sealing";

    public string Description => """
        Measures how long payments take, how steadily sealed networks make blocks, and what happens when sealers leave at once. Runs the node's own miners and rules:
        100 rounds a second, phases shared every second, sealers all over the world.
        """;

    public int DefaultRuns => 4;

    /// <summary>Networks of which no sealer leaves.</summary>
    public static IReadOnlyList<SealingSetting> Undisturbed { get; } =
        [.. from blockTime in BlockTimes from sealers in (int[])[1, 3, 7, 21] select new SealingSetting(blockTime, sealers)];

    /// <summary>Networks of which a third of the sealers leave.</summary>
    public static IReadOnlyList<SealingSetting> Weakened { get; } =
        [.. from blockTime in BlockTimes from sealers in (int[])[3, 7, 21] select new SealingSetting(blockTime, sealers, sealers / 3)];

    /// <summary>Networks of which one sealer more leaves than they survive.</summary>
    public static IReadOnlyList<SealingSetting> Halted { get; } =
        [.. from network in ((int BlockTime, int Sealers)[])[(5, 3), (5, 7), (5, 21), (60, 3), (60, 7)]
            select new SealingSetting(network.BlockTime, network.Sealers, network.Sealers - (network.Sealers / 2))];

    /// <summary>Networks that pause, with single payments and with five a second.</summary>
    public static IReadOnlyList<PaymentSetting> Paying { get; } =
        [.. from perSecond in (int?[])[null, 5] from sealers in (int[])[1, 3, 7, 21] select new PaymentSetting(sealers, perSecond)];

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        var payments = input.RunAll(Paying, (setting, seed) => setting.Run(seed, cancellation), cancellation);
        var runs = input.RunAll([.. Undisturbed, .. Weakened, .. Halted], (setting, seed) => setting.Run(seed, cancellation), cancellation);
        if (input.Csv is { } csv) Write(csv, runs);
        return
        [
            new Text(string.Create(CultureInfo.InvariantCulture, $"{input.Runs} runs each, seed {input.Seed}; times in seconds: mean (5th to 95th percentile)\n")),
            SealingTables.Paying(Paying, payments),
            SealingTables.Undisturbed(runs[..Undisturbed.Count]),
            SealingTables.Weakened(runs[Undisturbed.Count..^Halted.Count]),
            SealingTables.Halted(runs[^Halted.Count..]),
        ];
    }

    private static void Write(TextWriter csv, IEnumerable<IEnumerable<SealingRun>> runs)
    {
        csv.WriteLine("block_time,sealers,leaving,run,left,back,height,sealer,time,on_best_chain");
        foreach (var setting in runs)
        {
            foreach (var (number, run) in setting.Index())
            {
                foreach (var block in run.Blocks)
                {
                    csv.WriteLine(string.Create(
                        CultureInfo.InvariantCulture,
                        $"{run.Setting.BlockTime},{run.Setting.Sealers},{run.Setting.Leaving},{number},{run.Left:0.000},{run.Back:0.000},{block.Height},{block.Sealer},{block.Time:0.000},{block.IsBest}"));
                }
            }
        }
    }
}
