using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>A database with a primary and a standby, both in the connection string.</summary>
[Trait("Needs", "PostgreSQL")]
[Trait("Needs", "Time")]
public sealed class FailoverTests(PostgreSqlServer server)
{
    /// <summary>Takes a minute, and two more seconds after it was cancelled. Npgsql then gives the connection up, and would avoid the host for ten seconds.</summary>
    private const string Stubborn = "DO $$ BEGIN PERFORM pg_sleep(60); EXCEPTION WHEN query_canceled THEN PERFORM pg_sleep(2); END $$";

    [Fact]
    public async Task The_store_follows_the_promoted_standby_and_does_not_return_to_the_old_primary()
    {
        var chain = TestChain.New(6);
        await using var first = PostgreSqlServer.Own();
        var atFirst = await first.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(atFirst)).DisposeAsync();
        var (second, atSecond) = await PostgreSqlServer.StandbyOf(atFirst);
        var (old, promoted) = (HostOf(atFirst), HostOf(atSecond));
        var both = new NpgsqlConnectionStringBuilder(atFirst) { Host = $"{old},{promoted}", TargetSessionAttributes = "primary" }.ToString();
        await using var storage = await ChainStorage.OpenPostgreSql(both);
        await using (second)
        {
            Assert.Equal(old, await storage.Chain.ProbeWrite());
            Assert.True(await storage.Chain.Append(null, chain[..3]));
            await Promote(atSecond, height: 2);

            // The old primary runs on and accepts writes, as it does when only the link between both has failed.
            await Eventually.True("the store uses the promoted standby", async () => await Probe(storage.Chain) == promoted);
            Assert.True(await storage.Chain.Append(TestChain.Tip(chain[2]), chain[3..]));
            await using var restarted = await ChainStorage.OpenPostgreSql(both);
            Assert.Equal(TestChain.Tip(chain[5]), await restarted.Chain.ReadTip());
        }

        await using var hosts = new PostgreSqlHosts(new NpgsqlConnectionStringBuilder(both));
        await hosts.Start();
        Assert.Equal(old, hosts.Primary);   // it cannot know that there was a newer one
        Assert.StartsWith("the database does not answer: ", (await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ReadTip())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Remembered_numbers_are_not_used_on_a_promoted_standby_that_has_got_the_same_tip_from_another_silo()
    {
        var chain = TestChain.New(1);
        while (chain.Count < 4) chain.Add(TestChain.Pay(chain[^1], chain[Math.Min(1, chain.Count - 1)].Hash));
        await using var first = PostgreSqlServer.Own("autovacuum = off");
        var atFirst = await first.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(atFirst)).DisposeAsync();
        var (second, atSecond) = await PostgreSqlServer.StandbyOf(atFirst, "autovacuum = off");
        await using var _ = second;
        await using PostgreSqlHosts both = new(new(atFirst) { Host = $"{HostOf(atFirst)},{HostOf(atSecond)}" }),
            promoted = new(new(atSecond));
        PostgreSqlChainStore store = new(both), other = new(promoted);
        Assert.True(await store.Append(null, chain[..2]));
        await Promote(atSecond, height: 1);

        // Both servers store block 2 in a transaction with the same id, but give its sealer another number.
        await Sql.Run(atFirst, "INSERT INTO owner VALUES (100, '')");
        await Sql.Run(atSecond, "INSERT INTO owner VALUES (200, '')");
        foreach (var silo in (PostgreSqlChainStore[])[store, other]) Assert.True(await silo.Append(TestChain.Tip(chain[1]), [chain[2]]));
        await Eventually.True("the store uses the promoted standby", async () => await both.Choose() && both.Primary == HostOf(atSecond));
        Assert.True(await store.Append(TestChain.Tip(chain[2]), [chain[3]]));
        await CoinModel.Check(other, chain);
        await HistoryModel.Check(other, chain);
    }

    [Fact]
    public async Task One_statement_that_takes_too_long_leaves_the_host_in_use()
    {
        using var closed = new ClosedPort();
        var database = await server.CreateDatabase();
        var connectionString = new NpgsqlConnectionStringBuilder(database) { CancellationTimeout = 100 };
        connectionString.Host = $"{HostOf(database)},{closed}";
        await using var hosts = new PostgreSqlHosts(connectionString);
        await hosts.Start();
        await using (var slow = hosts.CreateCommand(Stubborn))
        {
            slow.CommandTimeout = 1;
            await Assert.ThrowsAsync<NpgsqlException>(() => slow.ExecuteNonQueryAsync());
        }

        await using var next = hosts.CreateCommand("SELECT 1");
        Assert.Equal(1, await next.ExecuteScalarAsync());
    }

    [Theory, InlineData(3, 180, true), InlineData(180, 3, false)]   // one round of questions takes 2 s
    public async Task A_slow_primary_has_the_timeout_of_the_connection_string(int delay, int timeout, bool isFound)
    {
        await using var own = PostgreSqlServer.Own();   // on a shared server, signals from other sessions end the delay early
        using var closed = new ClosedPort();
        var database = await own.CreateDatabase();
        await using var hosts = new PostgreSqlHosts(new NpgsqlConnectionStringBuilder(database)
        {
            Host = $"{closed},{HostOf(database)}",
            Options = $"-c post_auth_delay={delay}",
            Timeout = timeout,
        });

        var failure = await Record.ExceptionAsync(() => hosts.Start().WaitAsync(Eventually.Limit));

        if (isFound) Assert.Equal((null, HostOf(database)), (failure, hosts.Primary));
        else Assert.Contains($"{HostOf(database)} does not answer", Assert.IsType<NpgsqlException>(failure).Message);
    }

    private static string HostOf(string connectionString) => new NpgsqlConnectionStringBuilder(connectionString) is var server ? $"{server.Host}:{server.Port}" : "";

    /// <summary>Returns the host in use; null if the store has changed its host during the call, which fails the call.</summary>
    private static async Task<string?> Probe(IChainStore store)
    {
        try
        {
            return await store.ProbeWrite();
        }
        catch (ChainStoreException failure) when (failure.IsTransient)
        {
            return null;
        }
    }

    private static async Task Promote(string standby, int height)
    {
        await using var source = NpgsqlDataSource.Create(standby);
        await using var tip = source.CreateCommand("SELECT height FROM tip");
        await Eventually.True("the standby has the blocks", async () => await tip.ExecuteScalarAsync() is int there && there == height);
        await using var promote = source.CreateCommand("SELECT pg_promote()");
        await promote.ExecuteNonQueryAsync();
    }
}
