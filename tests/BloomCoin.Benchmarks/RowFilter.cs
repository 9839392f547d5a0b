namespace BloomCoin.Benchmarks;

/// <summary>The networks and rows that the environment selects, each by a part of its title. The default is all.</summary>
internal static class RowFilter
{
    public static bool HasNetwork(string name) => Has("BLOOM_BENCH_NETWORKS", name) ?? true;

    public static bool HasPart(string title) => Has("BLOOM_BENCH_PARTS", title) ?? true;

    private static bool? Has(string variable, string title) =>
        Environment.GetEnvironmentVariable(variable)?.Split(',').Any(part => title.Contains(part, StringComparison.Ordinal));
}
