using Spectre.Console;
using Spectre.Console.Rendering;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>Searches the operator's procedures for a sequence after which a key contradicts itself, or payments stay stopped.</summary>
internal sealed class ProceduresScenario : IScenario
{
    public const int DefaultLength = 2;

    private const int MostNamed = 20;

    public string Name => "procedures";

    public string Description => """
        Moves and replaces keys, restores nodes and cuts links: all short sequences of such steps, and long random ones. Exits with 1, and
        tells the story, if payments stay stopped, or if votes or final payments conflict beyond what the fault model admits.
        """;

    public int DefaultRuns => 20;

    public bool HasFailed { get; private set; }

    public IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation)
    {
        HasFailed = false;
        if (input.Schedule is { } chosen) return [Tell(Procedure.Parse(chosen)!)];
        var length = input.Length ?? DefaultLength;
        var procedures = Procedure.Networks.SelectMany(network => network.Extend(length)
            .Concat(Enumerable.Range(1, input.Runs).Select(number => network.Draw(unchecked((input.Seed * 1_000_003) + number))))).ToList();
        var results = Array.ConvertAll((input with { Runs = 1 }).RunAll(procedures, (one, _) => Run(one), cancellation), runs => runs[0]);
        input.Csv?.WriteLine("procedure,case,fault");
        foreach (var result in results)
            input.Csv?.WriteLine($"\"{result.Procedure}\",\"{result.Case}\",\"{(result.Fault ?? result.Stuck)?.Split('\n')[0]}\"");

        var title = new Text(Invariant($"All sequences of up to {length} steps, and {input.Runs} random ones each, seed {input.Seed}\n"));
        var dangers = new Text("Starts of an only sealer that lacked final payments\n");
        IRenderable[] report = [title, Tabulate(results), dangers, TabulateDangers(results)];
        if (Array.FindAll(results, result => result.HasFailed) is not [var first, ..] failed) return report;
        var names = string.Join(" ", failed.OrderBy(one => one.Procedure.Steps.Count).Take(MostNamed).Select(one => one.Procedure));
        return [.. report, Tell(first.Procedure), new Text($"These fail, and --schedule repeats one: {names}\n")];
    }

    public static RehearsalResult Run(Procedure procedure)
    {
        using var rehearsal = new Rehearsal(procedure, tellsStory: false);
        return rehearsal.Run();
    }

    private static Table Tabulate(RehearsalResult[] results)
    {
        var table = new Table().AddColumns("network", "sequences", "unsafe", "stuck", "excused in part", "random ones judged whole");
        foreach (var runs in results.GroupBy(result => result.Procedure.Name))
        {
            var random = runs.Where(run => run.Procedure.Seed != 0).ToList();
            table.AddRow(
                runs.Key, Count(_ => true), Count(run => run.Fault is not null), Count(run => run.Stuck is not null),
                Count(run => run.Case is not null), Invariant($"{random.Count(run => run.Case is null)} of {random.Count}"));

            string Count(Func<RehearsalResult, bool> holds) => Invariant($"{runs.Count(holds)}");
        }

        return table;
    }

    private static Table TabulateDangers(RehearsalResult[] results)
    {
        var table = new Table().AddColumns("step", "losses that the wait prevented", "not prevented", "because");
        foreach (var same in results.SelectMany(result => result.Dangers).GroupBy(danger => danger.Step).OrderBy(same => same.Key))
        {
            var losses = same.Select(danger => danger.Loss).OfType<string>().ToList();
            var causes = losses.CountBy(loss => loss).Select(one => Invariant($"{one.Key} ({one.Value})"));
            var prevented = same.Count() - losses.Count;
            table.AddRow($"{same.Key}", Invariant($"{prevented}"), Invariant($"{losses.Count}"), string.Join("\n", causes));
        }

        return table;
    }

    private Text Tell(Procedure procedure)
    {
        using var rehearsal = new Rehearsal(procedure, tellsStory: true);
        var result = rehearsal.Run();
        HasFailed |= result.HasFailed;
        return new Text($"The story of {procedure}\n{rehearsal.Story}\n{(result.Case is null ? "" : $"Excused: {result.Case}\n")}");
    }
}
