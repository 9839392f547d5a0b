using System.Collections.Concurrent;
using Spectre.Console.Rendering;

namespace BloomCoin.Simulation;

/// <summary>A question that the simulation answers with tables. <c>./dev simulate</c> has one command for each.</summary>
public interface IScenario
{
    /// <summary>The name of the command.</summary>
    string Name { get; }

    /// <summary>The help text of the command.</summary>
    string Description { get; }

    /// <summary>The number of runs of each setting, unless the user chooses another.</summary>
    int DefaultRuns { get; }

    /// <summary>Whether the scenario can draw a chart of its results.</summary>
    bool HasChart => false;

    /// <summary>Whether the last run has found a fault in the node's rules.</summary>
    bool HasFailed => false;

    /// <summary>Runs all settings, writes the single results as comma-separated values, and returns the tables.</summary>
    IReadOnlyList<IRenderable> Run(ScenarioInput input, CancellationToken cancellation);
}

/// <summary>What a scenario needs to run.</summary>
/// <param name="Runs">The number of runs of each setting.</param>
/// <param name="Seed">Determines all random numbers.</param>
/// <param name="Csv">Receives the single results; null if nobody wants them.</param>
/// <param name="Progress">Receives the share of the work that is done, from 0 to 1, from any thread.</param>
/// <param name="Chart">Receives a chart as an SVG image; null if nobody wants it.</param>
public sealed record ScenarioInput(int Runs, int Seed, TextWriter? Csv, IProgress<double> Progress, TextWriter? Chart = null)
{
    /// <summary>The schedules to run, such as <c>clocks</c>, or the one to tell, such as <c>clocks:17</c>; null to run all.</summary>
    public string? Schedule { get; init; }

    /// <summary>The number of steps up to which all procedures are run; null for the default.</summary>
    public int? Length { get; init; }

    /// <summary>Runs each setting as often as the user wants, on all cores, and returns the runs of each.</summary>
    /// <param name="settings">The settings.</param>
    /// <param name="run">Runs a setting with a seed.</param>
    /// <param name="cancellation">Stops the simulation.</param>
    public TRun[][] RunAll<TSetting, TRun>(IReadOnlyList<TSetting> settings, Func<TSetting, int, TRun> run, CancellationToken cancellation)
    {
        var results = settings.Select(_ => new TRun[Runs]).ToArray();
        var done = 0;
        Parallel.ForEach(
            Partitioner.Create(Enumerable.Range(0, settings.Count * Runs), EnumerablePartitionerOptions.NoBuffering),
            new ParallelOptions { CancellationToken = cancellation, MaxDegreeOfParallelism = Environment.ProcessorCount },
            item =>
            {
                var (setting, number) = Math.DivRem(item, Runs);
                results[setting][number] = run(settings[setting], unchecked((Seed * 1_000_003) + number));
                Progress.Report(Interlocked.Increment(ref done) / (double)(settings.Count * Runs));
            });
        return results;
    }
}
