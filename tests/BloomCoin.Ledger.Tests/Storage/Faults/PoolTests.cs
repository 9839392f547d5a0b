using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>More questions than a silo has connections to PostgreSQL. They hang here, because the table that they read is locked.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class PoolTests(PostgreSqlServer server)
{
    private const string Lock = "BEGIN; LOCK TABLE reputation";

    [Fact]
    public async Task Readers_wait_briefly_and_blocks_are_stored_meanwhile()
    {
        var database = await server.CreateDatabase();
        await using var silo = await ChainStorage.OpenPostgreSql(database);
        await using var other = await Open(database, Lock);
        var questions = Enumerable.Range(0, 100).Select(_ => ReaderQueue.AsReader(() => silo.Reputation.ReadScore("192.0.2.1"))).ToList();
        await Eventually.True("the readers have their connections", async () => await CountWaiting(database) == 12);

        Assert.True(await silo.Chain.Append(null, TestChain.New(2)));
        var refusal = await Assert.ThrowsAsync<ChainStoreException>(() => questions[^1]);
        Assert.Equal((true, null), (refusal.IsTransient, refusal.Condition));
        Assert.StartsWith("the database is busy", refusal.Message, StringComparison.Ordinal);

        await other.CloseAsync();
        Assert.All(await Task.WhenAll(questions[..12]), Assert.Null);
        Assert.Null(await ReaderQueue.AsReader(() => silo.Reputation.ReadScore("192.0.2.1")));
    }

    [Theory, InlineData("", 20), InlineData(";MaxPoolSize=25", 25)]
    public async Task A_silo_opens_20_connections_unless_it_is_told_otherwise(string setting, int connections)
    {
        var database = await server.CreateDatabase();
        await using var silo = await ChainStorage.OpenPostgreSql($"{database};Timeout=120{setting}");
        await using var other = await Open(database, Lock);
        var questions = Task.WhenAll(Enumerable.Range(0, 60).Select(_ => silo.Reputation.ReadScore("192.0.2.1")));
        await Eventually.True("the pool is in use", async () => await CountWaiting(database) >= connections);
        await other.CloseAsync();
        await questions;
        Assert.Equal(connections, await Count(database, "true"));
    }

    private static Task<long> CountWaiting(string database) => Count(database, "wait_event_type = 'Lock'");

    private static async Task<long> Count(string database, string condition)
    {
        await using var connection = await Open(database, "SELECT 1");
        await using var query = new NpgsqlCommand(
            $"SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'bloomcoin' AND {condition}",
            connection);
        return (long)(await query.ExecuteScalarAsync())!;
    }

    private static async Task<NpgsqlConnection> Open(string database, string statement)
    {
        var connection = new NpgsqlConnection($"{database};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(statement, connection);
        await command.ExecuteNonQueryAsync();
        return connection;
    }
}
