using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Tests.Storage;

public sealed class WriterThreadTests
{
    [Fact]
    public async Task All_writes_run_on_one_thread_outside_the_pool_also_after_a_failure()
    {
        using var writer = new WriterThread();
        var first = await writer.Run(ReadThread);
        await Assert.ThrowsAsync<IOException>(() => writer.Run<int>(() => throw new IOException()));
        var later = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Task.Run(() => writer.Run(ReadThread))));
        Assert.False(first.IsThreadPoolThread);
        Assert.All(later, thread => Assert.Same(first, thread));

        static Task<Thread> ReadThread() => Task.FromResult(Thread.CurrentThread);
    }
}
