using BloomCoin.Ledger.Tests.Storage.Chain;

namespace BloomCoin.Ledger.Tests.Storage;

public sealed class SqliteWriterCacheTests
{
    [Fact]
    public async Task The_cache_grows_for_a_large_append_up_to_its_limit_and_shrinks_for_the_next_small_one()
    {
        const int MostKiB = 10_000;
        await using var connection = SqliteDataSource.OpenAlone(":memory:");
        var (db, cache) = (new StoreSession(connection, CancellationToken.None), new SqliteWriterCache(MostKiB));

        Assert.Equal((MostKiB, SqliteWriterCache.LeastKiB), (await Fit(blocks: 400), await Fit(blocks: 2)));

        async Task<int> Fit(int blocks)
        {
            await cache.FitTo(db, TestChain.New(blocks));
            return -await db.First("PRAGMA cache_size", row => row.GetInt32(0));
        }
    }
}
