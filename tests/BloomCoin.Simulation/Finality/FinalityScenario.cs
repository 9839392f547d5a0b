using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality;

/// <summary>Tries to break finality (spec/finality 2), and measures how long it takes.</summary>
public sealed class FinalityScenario : IScenario
{
    /// <summary>Times vary only with the places of the sealers, so they need few runs.</summary>
    private const int MaxTimedRuns = 10;

    private const int MostNamed = 20;

    /// <summary>How many usual schedules cost about as much as a large one. A run of all settings has fewer large ones.</summary>
    private const int CostOfLarge = 10;

    private static readonly int[] TimedSealers = [3, 7, 21];

    public string Name => "finality";

    public string Description => """
        Runs the node's own replica, relay, sync, mempool and miner through random schedules of faults. Measures the time until a block
        is final. Exits with 1, and tells the story, if a schedule of the node fails.
        """;

    public int DefaultRuns => 100;

    public bool HasFailed { get; private set; }

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        HasFailed = false;
        var chosen = input.Schedule is null ? null : Parse(input.Schedule);
        if (chosen is (var only, { } seed)) return [Tell(only, seed)];
        var settings = chosen is null ? FinalitySetting.Whole : [chosen.Value.Setting];
        var runs = settings.GroupBy(setting => chosen is null && setting.IsLarge ? Math.Max(1, input.Runs / CostOfLarge) : input.Runs)
            .SelectMany(same => same.Zip((input with { Runs = same.Key }).RunAll([.. same], Run, cancellation))).ToList();
        var failed = runs.SelectMany(row => row.Second.Where(run => !run.IsGood).Select(run => (row.First, run.Seed))).ToList();
        var fewer = runs[^1].Second.Length is var count && count < input.Runs ? Invariant($" ({count} with many sealers)") : "";
        List<IRenderable> results = [new Text(Invariant($"{input.Runs} schedules each{fewer}, seed {input.Seed}\n")), TabulateFaults(runs)];
        if (chosen is null)
        {
            var timed = input with { Runs = Math.Min(input.Runs, MaxTimedRuns) };
            results.Add(TabulateTimes(timed.RunAll(TimedSealers, RoundTrips.Measure, cancellation)));
        }

        if (input.Csv is { } csv) Write(csv, runs);
        HasFailed = failed.Count > 0;
        if (!HasFailed) return results;
        var names = string.Join(" ", failed.Take(MostNamed).Select(one => Invariant($"{one.First.Name}:{one.Seed}")));
        return [.. results, Tell(failed[0].First, failed[0].Seed), new Text($"These fail, and --schedule repeats one: {names}\n")];
    }

    /// <summary>Reads <c>clocks</c> or <c>clocks:17</c>; null if there are no such schedules.</summary>
    internal static (FinalitySetting Setting, int? Seed)? Parse(string name)
    {
        var parts = name.Split(':', 2);
        if (FinalitySetting.Whole.FirstOrDefault(one => one.Name == parts[0]) is not { } setting) return null;
        if (parts.Length == 1) return (setting, null);
        return int.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var seed) ? (setting, seed) : null;
    }

    internal static FinalityResult Run(FinalitySetting setting, int seed)
    {
        using var schedule = new NodeSchedule(setting, seed, tellsStory: false);
        return schedule.Run();
    }

    private Text Tell(FinalitySetting setting, int seed)
    {
        using var schedule = new NodeSchedule(setting, seed, tellsStory: true);
        HasFailed |= !schedule.Run().IsGood;
        return new Text(Invariant($"The story of {setting.Name}:{seed}\n{schedule.Story}\n"));
    }

    private static Table TabulateFaults(IEnumerable<(FinalitySetting Setting, FinalityResult[] Runs)> rows)
    {
        var table = new Table().AddColumns(
            "faults", "blocks", "payments", "amendments", "unsafe", "stuck", "needed parent", "recovery, s: median (most)");
        foreach (var (setting, runs) in rows)
        {
            var recovery = new Distribution(runs.Where(run => run.IsGood).Select(run => run.Seconds));
            table.AddRow(
                setting.Name, Format(runs.Sum(run => run.Blocks)), Format(runs.Sum(run => run.Payments)),
                Format(runs.Sum(run => run.Amendments)), Format(runs.Count(run => run.Fault is not null)),
                Format(runs.Count(run => run.IsStuck)), Format(runs.Count(run => run.NeededParent)),
                recovery.Count == 0 ? "" : Invariant($"{recovery.Quantile(0.5):0} ({recovery.Quantile(1):0})"));
        }

        return table;
    }

    private static Table TabulateTimes(RoundTrips[][] times)
    {
        var table = new Table().AddColumns("sealers", "mean round trip, ms", "sealed until final, ms: median (95 %)", "in round trips");
        foreach (var (sealers, runs) in TimedSealers.Zip(times))
        {
            var seconds = new Distribution(runs.SelectMany(run => run.Times));
            var trips = new Distribution(runs.SelectMany(run => run.Times.Select(time => time / run.RoundTrip)));
            table.AddRow(
                Format(sealers), Invariant($"{1000 * runs.Average(run => run.RoundTrip):0}"),
                Invariant($"{1000 * seconds.Quantile(0.5):0} ({1000 * seconds.Quantile(0.95):0})"),
                Invariant($"{trips.Quantile(0.5):0.0} ({trips.Quantile(0.95):0.0})"));
        }

        return table;
    }

    private static void Write(TextWriter csv, IEnumerable<(FinalitySetting Setting, FinalityResult[] Runs)> rows)
    {
        csv.WriteLine("faults,without,seed,blocks,recovery,needed_parent,fault");   // "without" stays for scripts that count columns
        foreach (var (setting, runs) in rows)
        {
            foreach (var run in runs)
            {
                var fault = (run.Fault ?? run.Stuck)?.Split('\n')[0].Replace(',', ';');
                csv.WriteLine(Invariant(
                    $"\"{setting.Faults}\",None,{run.Seed},{run.Blocks},{run.Recovery},{run.NeededParent},{fault}"));
            }
        }
    }

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);
}
