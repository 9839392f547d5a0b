namespace BloomCoin.Benchmarks.Comparison;

/// <summary>The figures of one system under one load.</summary>
internal sealed record Row(string Name, double[] Figures)
{
    public const string Header = "| load | system | final/s | final, ms: p50 | p99 | blocks/s | cores of a validator | resident MB "
        + "| private MB | processor ms for a payment | KB written for a payment |\n|---|---|---|---|---|---|---|---|---|---|---|";

    public double P99 => Figures[2];

    /// <summary>Prints the median of the runs of each system, and that of their ratios, each with its range.</summary>
    public static void Compare(string title, IReadOnlyList<(Row Theirs, Row Ours)> runs)
    {
        Print(title, [.. runs.Select(run => run.Theirs)]);
        Print(title, [.. runs.Select(run => run.Ours)]);
        Print(title, [.. runs.Select(run =>
            new Row($"relative to {run.Theirs.Name}", [.. run.Ours.Figures.Zip(run.Theirs.Figures, (ours, theirs) => ours / theirs)]))]);
    }

    public static void Print(string title, params Row[] runs)
    {
        var cells = runs[0].Figures.Select((_, column) => Summarise(runs.Select(run => run.Figures[column])));
        Console.WriteLine($"| {title} | {runs[0].Name} | {string.Join(" | ", cells)} |");
    }

    /// <summary>Returns the median of an odd number of values, with their range if there are several.</summary>
    public static string Summarise(IEnumerable<double> values)
    {
        string[] sorted = [.. values.Order().Select(one => one < 10 ? $"{one:0.00}" : $"{one:0}")];
        return sorted is [var only] ? only : $"{sorted[sorted.Length / 2]} ({sorted[0]} to {sorted[^1]})";
    }
}
