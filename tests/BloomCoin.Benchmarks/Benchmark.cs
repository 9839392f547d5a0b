namespace BloomCoin.Benchmarks;

/// <summary>A benchmark that the command line can name.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Run">Measures, and prints the tables.</param>
internal sealed record Benchmark(string Name, Func<Task> Run)
{
    /// <summary>What the user must provide first; null if it can run.</summary>
    public string? Lack { get; init; }
}
