using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>Excludes parallel tests, because the memory of the whole process is measured.</summary>
[CollectionDefinition(nameof(PoolMemoryTests), DisableParallelization = true)]
public sealed class AloneInTheProcess;

/// <summary>The pool is bounded in memory, so the calculated cost of an entry must cover its actual cost.</summary>
[Collection(nameof(PoolMemoryTests))]
[Trait("Needs", "Time")]
public sealed class PoolMemoryTests
{
    /// <summary>The tolerance for allocations in the background, in bytes.</summary>
    private const long Unsettled = 100_000;

    private const int Attempts = 4;

    [Theory]   // each shape of transaction that peers can create
    [InlineData(20_000, 1, 1)]
    [InlineData(20_000, 2, 2)]
    [InlineData(2_000, 100, 1)]
    [InlineData(2_000, 1, 100)]
    public void An_entry_takes_at_most_its_calculated_memory(int count, int inputs, int outputs)
    {
        // Garbage of earlier tests can be collected during a measurement, which then shows too little memory.
        var (taken, counted) = (0L, long.MaxValue);
        for (var attempt = 0; attempt < Attempts && taken < counted / 4; attempt++) (taken, counted) = Measure(count, inputs, outputs);
        TestContext.Current.TestOutputHelper?.WriteLine($"{inputs} in, {outputs} out: {taken / count} B each, counted {counted / count}");
        Assert.InRange(taken, counted / 4, counted);
    }

    private static (long Taken, long Counted) Measure(int count, int inputs, int outputs)
    {
        var pool = new TransactionPool(long.MaxValue);
        var before = Settled();
        for (var i = 0; i < count; i++)
        {
            var spends = Enumerable.Range(i * inputs, inputs).Select(Unsigned.Coin).ToList();
            Assert.True(pool.TryAdd(Unsigned.Paying((ulong)i, spends, outputs), isNew: true, [], out _));
        }

        var taken = Settled() - before;
        GC.KeepAlive(pool);
        return (taken, pool.Bytes);
    }

    /// <summary>Returns the memory in use after garbage collections free no more.</summary>
    private static long Settled()
    {
        long last, now = long.MaxValue;
        do
        {
            last = now;
            GC.Collect();
            GC.WaitForPendingFinalizers();
            now = GC.GetTotalMemory(forceFullCollection: true);
        }
        while (last - now > Unsettled);
        return now;
    }
}
