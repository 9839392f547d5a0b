using System.Diagnostics;
using BloomCoin.Chain;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>
/// Limits the round trips to PostgreSQL per append. Between two machines each takes about a millisecond. To allow more, change the number
/// here and give the reason.
/// </summary>
[Trait("Needs", "PostgreSQL")]
public sealed class StatementCountTests(PostgreSqlServer server)
{
    [Theory]
    [InlineData(1, 2)]
    [InlineData(500, 2)]   // one batch of a sync
    public async Task An_append_needs_the_same_number_of_round_trips_for_any_number_of_blocks(int blocks, int roundTrips)
    {
        var connectionString = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString);
        var chain = TestChain.New(blocks + 1);
        Assert.True(await storage.Chain.Append(null, chain[..1]));

        var counted = await Count(connectionString, async () => Assert.True(await storage.Chain.Append(TestChain.Tip(chain[0]), chain[1..])));
        Assert.InRange(counted, 1, roundTrips);
    }

    [Fact]
    public async Task A_change_of_the_mempool_takes_its_fence_along_in_one_question()
    {
        var connectionString = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString);
        var writer = await storage.Writers.TakeOver("mempool");
        var transactions = TestChain.New(10).Select(block => new KeptTransaction(0, block.Hash, DateTimeOffset.UnixEpoch, IsLocal: true, new byte[100])).ToList();
        Assert.Equal(1, await Count(connectionString, () => storage.Mempool.Change(writer, new MempoolChange(transactions, [], []))));
    }

    [Fact]
    public async Task A_step_of_finality_takes_its_fence_and_its_quorums_along_in_one_question()
    {
        var connectionString = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString);
        var chain = TestChain.New(20);
        Assert.True(await storage.Chain.Append(null, chain));
        var fence = await storage.Votes.TakeOver();
        var write = new FinalityWrite("{}", 19, fence.Tip, [.. chain[1..].Select(ChainStoreRules.CommitsOf)]);
        Assert.Equal(1, await Count(connectionString, async () => Assert.Equal(19, await storage.Votes.Save(fence, write))));
        Assert.Equal((19, 7), (await storage.Votes.ReadFinalHeight(), (await storage.Votes.FindCommits(7))?.Ballot.Height));
    }

    [Fact]
    public async Task The_funds_of_many_payers_are_one_question_and_so_are_the_transactions_of_many_claims()
    {
        var connectionString = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString);
        var chain = TestChain.New(60, seed: 5);
        Assert.True(await storage.Chain.Append(null, chain));
        var coins = CoinModel.Of(chain);
        var claims = chain.SelectMany(block => block.Transactions).Where(one => Mark.Of(one) is not null)
            .Select(one => new PayerClaim(coins[one.Inputs[0].Spends].Coin.Address, Mark.Of(one)!.Value.Name)).ToList();
        var payers = claims.ConvertAll(claim => new PayerNames(claim.Payer, [claim.Name]));
        Assert.Equal(1, await Count(connectionString, async () => Assert.NotEmpty((await storage.Coins.ReadFunds(payers, 10))!.Payers)));
        Assert.Equal(1, await Count(connectionString, async () => Assert.NotEmpty(await storage.Coins.FindClaimants(claims))));
    }

    [Fact]
    public async Task Claims_in_a_large_block_among_small_ones_read_a_few_rows_each()
    {
        const int Payments = 1000, Asked = 64;
        var database = await server.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        await using var source = new PostgreSqlHosts(new NpgsqlConnectionStringBuilder(database) { MaxPoolSize = 1 });
        var (store, chain) = (new PostgreSqlChainStore(source), TestChain.New(1));
        var payer = chain[0].Hash;
        while (chain.Count < 3000) chain.Add(TestChain.Pay(chain[^1], payer));
        var payments = Enumerable.Range(1, Payments).Select(number => Transaction.Create(
            [new(new(chain[number].Transactions[0].Id, 0), default)], [new Mark((UInt128)number, 1).ToOutput(), new(100, payer)]));
        chain.Add(TestChain.Pay(chain[^1], payer, [.. payments]));
        Assert.True(await store.Append(null, chain));
        await Run("ANALYZE");

        var before = await CountRows();
        var found = await store.TryFindClaimants([.. Enumerable.Range(1, Asked).Select(name => new PayerClaim(payer, (UInt128)name))]);
        Assert.Equal(Asked, found!.Values.Count(claim => claim is not null));
        Assert.InRange(await CountRows() - before, Asked, 20 * Asked);

        async Task<long> CountRows()
        {
            await Run("SELECT pg_stat_force_next_flush()");
            return (long)(await Run("SELECT CAST(sum(idx_tup_read) AS bigint) FROM pg_stat_user_indexes"))!;
        }

        async Task<object?> Run(string sql)
        {
            await using var command = source.CreateCommand(sql);
            return await command.ExecuteScalarAsync();
        }
    }

    internal static async Task<int> Count(string connectionString, Func<Task> work)
    {
        var count = 0;
        using var listener = Listen(connectionString, text =>
        {
            Interlocked.Increment(ref count);
            TestContext.Current.TestOutputHelper?.WriteLine(text);
        });
        await work();
        return count;
    }

    /// <summary>Reports the text of each round trip to a database when it has ended, in the flow of its caller.</summary>
    internal static ActivityListener Listen(string connectionString, Action<string> onEnd)
    {
        var database = new NpgsqlConnectionStringBuilder(connectionString).Database;
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = statement =>
            {
                if (Equals(statement.GetTagItem("db.namespace"), database)) onEnd($"{statement.GetTagItem("db.query.text")}");
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
