using Spectre.Console;
using Spectre.Console.Rendering;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality.Slowness;

/// <summary>Slows one part of one node at a time, and checks that the delays add up instead of running away.</summary>
public sealed class SlownessScenario : IScenario
{
    public string Name => "slowness";

    public string Description => """
        Slows the database, the processor or the links of a sealer or of a node without a key, by 5 to 400 ms. Measures the time until
        payments are final, and how far the slow node falls behind. Exits with 1 if a delay runs away, or if a node blames the wrong part.
        """;

    public int DefaultRuns => 1;

    public bool HasFailed { get; private set; }

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        var results = input.RunAll(SlowSetting.Sweep, Run, cancellation).SelectMany(runs => runs).ToList();
        HasFailed = results.Exists(result => result.FindBroken().Any());
        string[] columns = ["node", "part", "delay_ms", "final_s", "times_before", "lag_s", "named_after_s", "broken"];
        var table = new Table().AddColumns([.. columns.Select(name => name.Replace('_', ' '))]);
        input.Csv?.WriteLine(string.Join(',', columns));
        foreach (var row in results.Select(Format))
        {
            table.AddRow(row.Select(cell => new Text(cell)));
            input.Csv?.WriteLine(string.Join(',', row));
        }

        return [new Text(Invariant($"{input.Runs} runs each, seed {input.Seed}\n")), table];
    }

    internal static SlowResult Run(SlowSetting setting, int seed)
    {
        using var run = new SlowRun(setting, seed);
        return run.Run();
    }

    private static string[] Format(SlowResult result) =>
    [
        $"{result.Setting.Node}", $"{result.Setting.Part}", Invariant($"{result.Setting.Milliseconds}"), Invariant($"{result.During:0.00}"),
        Invariant($"{result.During / result.Before:0.0}"), Invariant($"{result.Lag:0.0}"), Invariant($"{result.NamedAfter:0}"),
        string.Join("; ", result.FindBroken()).Split('\n')[0].Replace(',', ';'),
    ];
}
