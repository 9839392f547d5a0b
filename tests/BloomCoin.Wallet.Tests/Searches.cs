namespace BloomCoin.Wallet.Tests;

/// <summary>What the tests with a <see cref="LaggingNetwork"/> share.</summary>
internal static class Searches
{
    /// <summary>The first seed of each search. BLOOM_TEST_SEED selects another.</summary>
    private static readonly int FirstSeed =
        1000 * (int.TryParse(Environment.GetEnvironmentVariable("BLOOM_TEST_SEED"), out var seed) ? seed : 0);

    public static IEnumerable<ulong> Amounts(int orders) => Enumerable.Range(1, orders).Select(number => (ulong)number);

    public static void Search(Action<Random, SimulatedTime> run, int seeds = 24)
    {
        var failures = Enumerable.Range(FirstSeed, seeds)
            .Select(seed => (Seed: seed, Failure: Record.Exception(() => run(new(seed), new()))))
            .Where(one => one.Failure is not null)
            .Select(one => $"seed {one.Seed}: {one.Failure!.Message.ReplaceLineEndings(" ")}").ToList();
        Assert.True(failures.Count == 0, $"{failures.Count} of {seeds} seeds fail\n{string.Join('\n', failures)}");
    }

    /// <summary>Runs work for the numbers from 1 on.</summary>
    public static Task ForEach(int count, int atOnce, Func<int, Task> work)
    {
        var next = 0;
        return Task.WhenAll(Enumerable.Range(0, atOnce).Select(async _ =>
        {
            while (next < count) await work(++next);
        }));
    }
}
