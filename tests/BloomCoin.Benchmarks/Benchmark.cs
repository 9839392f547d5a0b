namespace BloomCoin.Benchmarks;

/// <summary>A benchmark that the command line can name.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Run">Measures, and prints the tables.</param>
/// <param name="Smoke">Whether it has a smoke run, and what that needs.</param>
internal sealed record Benchmark(string Name, Func<Task> Run, Smoke Smoke = Smoke.None)
{
    /// <summary>What the user must provide first; null if it can run.</summary>
    public string? Lack { get; init; }

    /// <summary>The tool that its smoke run needs, as the tests' trait Needs names it.</summary>
    public string? SmokeNeed => Smoke switch { Smoke.WithPostgreSql => "PostgreSQL", Smoke.WithNumPy => "NumPy", _ => null };
}

/// <summary>The kinds of smoke runs. A benchmark has one if all of its sizes pass through <see cref="Sizes"/>.</summary>
internal enum Smoke
{
    None,
    Alone,
    WithPostgreSql,
    WithNumPy,
}
