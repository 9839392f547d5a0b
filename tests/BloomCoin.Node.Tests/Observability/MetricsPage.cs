namespace BloomCoin.Node.Tests.Observability;

/// <summary>The tables of metrics in docs/telemetry.md, whose labels come from "Labels: ..." at the end of each description.</summary>
internal static class MetricsPage
{
    /// <summary>The cells of each metric: name, kind, labels, meaning.</summary>
    public static IReadOnlyDictionary<string, string[]> Rows { get; } = File.ReadLines(RepositoryFile.Path("docs", "telemetry.md"))
        .Where(line => line.StartsWith("| `bloom_", StringComparison.Ordinal))
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1])
        .ToDictionary(cells => cells[0].Trim('`'), StringComparer.Ordinal);

    public static IEnumerable<string> LabelsOf(string metric) =>
        Rows[metric][2] is "-" ? [] : Rows[metric][2].Split(',', StringSplitOptions.TrimEntries);
}
