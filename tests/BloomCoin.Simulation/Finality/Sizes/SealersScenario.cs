using Spectre.Console;
using Spectre.Console.Rendering;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality.Sizes;

/// <summary>Measures what a block costs with many sealers, and checks that payments keep their pace when a third of them fail.</summary>
public sealed class SealersScenario : IScenario
{
    private const string Usual = "4-killed-back,16-killed-back,16-paused,16-cut,16-far,31-killed";

    public string Name => "sealers";

    public string Description => """
        Runs up to 100 sealers, and stops as many as may fail. Measures the time until payments are final, and what each sealer receives,
        verifies and stores for a block. Exits with 1 if payments stay slow, a sealer gets no turn, or votes are sent too often.
        """;

    public int DefaultRuns => 1;

    public bool HasFailed { get; private set; }

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        var results = input.RunAll((input.Schedule ?? Usual).Split(','), Run, cancellation).SelectMany(runs => runs).ToList();
        HasFailed = results.Exists(result => result.FindBroken().Any());
        string[] columns =
            ["network", "final_s", "after_s", "longest_s", "back_s", "orphans", "votes", "messages", "checks", "bytes", "broken"];
        var table = new Table().AddColumns([.. columns.Select(name => name.Replace('_', ' '))]);
        input.Csv?.WriteLine(string.Join(',', columns));
        foreach (var row in results.Select(Format))
        {
            table.AddRow(row.Select(cell => new Text(cell)));
            input.Csv?.WriteLine(string.Join(',', row));
        }

        return [new Text(Invariant($"{input.Runs} runs each, seed {input.Seed}\n")), table];
    }

    internal static SizeResult Run(string network, int seed)
    {
        using var run = new SizeRun(SizeSetting.Parse(network)!, seed);
        return run.Run();
    }

    private static string[] Format(SizeResult result) =>
    [
        result.Setting.Name, Invariant($"{result.Before:0.00}"), Invariant($"{result.After:0.00}"), Invariant($"{result.Longest:0.0}"),
        Invariant($"{result.BackAfter:0}"), Invariant($"{result.Orphans}"), Invariant($"{result.Cost.Votes:0.0}"),
        Invariant($"{result.Cost.Messages:0}"), Invariant($"{result.Cost.Checks:0}"), Invariant($"{result.Cost.Bytes:0}"),
        string.Join("; ", result.FindBroken()).Split('\n')[0].Replace(',', ';'),
    ];
}
