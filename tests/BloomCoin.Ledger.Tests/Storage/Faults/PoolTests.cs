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

    [Fact]
    public async Task Questions_that_wait_together_share_their_round_trips_and_get_the_current_answers()
    {
        var database = await server.CreateDatabase();
        await using var silo = await ChainStorage.OpenPostgreSql($"{database};MaxPoolSize=4");
        var chain = TestChain.New(60);
        Assert.True(await silo.Chain.Append(null, chain[..30]));
        await using var other = await Open(database, Lock);
        var hanging = Task.WhenAll(Enumerable.Range(0, 2).Select(_ => ReaderQueue.AsReader(() => silo.Reputation.ReadScore("192.0.2.1"))));
        await Eventually.True("the readers have their connections", async () => await CountWaiting(database) == 2);
        Assert.True(await silo.Chain.Append(TestChain.Tip(chain[29]), chain[30..50]));

        string[] together = [];
        var trips = await StatementCountTests.Count(database, async () =>
        {
            var asking = ReaderQueue.AsReader(AskAll);
            await other.CloseAsync();
            together = await asking;
        });
        await hanging;

        Assert.Equal(await AskAll(), together);
        Assert.InRange(trips, 1, 20);   // for over 300 questions of 6 kinds, also about blocks that are not stored

        Task<string[]> AskAll() => Task.WhenAll(chain.Where(block => block.Transactions.Count > 0).SelectMany(Ask));

        IEnumerable<Task<string>> Ask(StoredBlock block)
        {
            var (txid, owner) = (block.Transactions[0].Id, block.Transactions[0].Outputs[0].Address);
            yield return Print(silo.Coins.FindTransaction(txid), found => found?.Height);
            yield return Print(silo.Coins.ReadCoins([new(txid, 0)]), coins => coins[0]);
            yield return Print(silo.Coins.ReadBalance(owner), balance => balance);
            yield return Print(silo.Coins.ReadLargest(owner, null, 1 + block.Height), outputs => string.Join(' ', outputs));
            yield return Print(silo.Chain.ReadOutlines(block.Height, 3), outlines => outlines.Sum(one => one.Header[4]));
            yield return Print(silo.Votes.ReadFinalHeight(), height => height);
        }

        static async Task<string> Print<T>(Task<T> answer, Func<T, object?> select) => $"{select(await answer)}";
    }

    [Fact]
    public async Task Balances_that_are_read_together_have_every_block_that_was_stored_before_the_question()
    {
        await using var silo = await ChainStorage.OpenPostgreSql(await server.CreateDatabase());
        var chain = TestChain.New(40);
        var owners = chain.SelectMany(block => block.Transactions).Select(one => one.Outputs[0].Address).ToList();
        var stored = 0;
        Assert.True(await silo.Chain.Append(null, chain[..1]));

        var asking = Task.WhenAll(owners.Take(24).Select(owner => ReaderQueue.AsReader(async () =>
        {
            for (var least = 0; least < chain[^1].Height;)
            {
                least = Volatile.Read(ref stored);
                Assert.InRange((await silo.Coins.ReadBalance(owner)).Tip!.Height, least, chain[^1].Height);
            }
        })));
        foreach (var block in chain[1..])
        {
            Assert.True(await silo.Chain.Append(TestChain.Tip(chain[stored]), [block]));
            Volatile.Write(ref stored, block.Height);
        }

        await asking;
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
