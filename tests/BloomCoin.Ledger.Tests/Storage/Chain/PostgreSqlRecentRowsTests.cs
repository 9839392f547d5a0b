using BloomCoin.Chain;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>What only PostgreSQL asks of the memory of recent rows: there, reads and the writes of several silos overlap.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class PostgreSqlRecentRowsTests(PostgreSqlServer server) : IAsyncLifetime
{
    private static readonly UInt128 Name = 7;

    private readonly List<StoredBlock> _chain = TestChain.New(1);
    private string _database = "";
    private ChainStorage _storage = null!;

    private ChainTip Tip => TestChain.Tip(_chain[^1]);

    private OutPoint Input => new(_chain[1].Transactions[0].Id, 0);

    /// <summary>Stores a reward for each of two addresses.</summary>
    public async ValueTask InitializeAsync()
    {
        _database = await server.CreateDatabase();
        _storage = await ChainStorage.OpenPostgreSql(_database);
        while (_chain.Count < 3) _chain.Add(TestChain.Pay(_chain[^1], _chain[^1].Hash));
        Assert.True(await _storage.Chain.Append(null, _chain));
    }

    public ValueTask DisposeAsync() => _storage.DisposeAsync();

    [Fact]   // otherwise the check of a later block would let the name be paid again
    public async Task A_name_and_an_input_that_a_block_takes_while_they_are_read_are_not_filed_under_that_block()
    {
        var (block, statements) = (Pay(), 0);
        using (StatementCountTests.Listen(_database, _ => AfterStatement()))
        {
            var early = await _storage.Coins.ReadInputs([Input], [Name]);
            Assert.Equal((null, false), (early.Coins[0]!.Value.SpentHeight, early.MayBeClaimed));
        }

        Assert.Equal(block.Hash, (await _storage.Chain.ReadTip())!.Hash);
        Assert.True((await _storage.Coins.ReadInputs([], [Name])).MayBeClaimed);
        Assert.Equal(block.Height, (await _storage.Coins.ReadInputs([Input], [])).Coins[0]!.Value.SpentHeight);

        // Npgsql calls this when the answer has arrived, and before the store goes on.
        void AfterStatement()
        {
            if (Interlocked.Increment(ref statements) == 1) Task.Run(() => _storage.Chain.Append(Tip, [block])).GetAwaiter().GetResult();
        }
    }

    [Fact]
    public async Task Numbers_are_not_used_after_another_silo_has_stored_the_same_tip_anew()
    {
        await _storage.Coins.ReadInputs([Input], [Name]);
        await using (var other = await ChainStorage.OpenPostgreSql(_database))
        {
            var rival = TestChain.Empty(_chain[0]);
            Assert.Equal(0, await other.Chain.Reorganise(Tip, rival.Hash, [rival]));
            await Sql.Run(_database, "UPDATE owner SET id = id + 100; INSERT INTO maker VALUES (100, 0, false, '')");
            Assert.Equal(0, await other.Chain.Reorganise(TestChain.Tip(rival), Tip.Hash, []));
        }

        await Append(Pay());
        await CoinModel.Check(_storage.Coins, _chain);
        await HistoryModel.Check(_storage.Coins, _chain);
    }

    [Fact]   // the check of a restore deletes such an owner, and moves no tip
    public async Task The_number_of_an_owner_without_outputs_is_not_used_again()
    {
        var marked = Pay();
        await Append(marked);
        await Append(TestChain.Pay(_chain[^1], default, Spend(new(marked.Transactions[1].Id, 0), new TransactionOutput(1, default))));
        await Sql.Run(_database, "DELETE FROM owner WHERE id IN (SELECT id FROM owner EXCEPT SELECT owner_id FROM output)");
        await Append(Pay(new OutPoint(_chain[2].Transactions[0].Id, 0)));
        await CoinModel.Check(_storage.Coins, _chain);
    }

    [Fact]   // a server process reports its statistics when it is idle, so all statements use the same one
    public async Task The_check_and_the_append_of_a_block_search_for_nothing_that_the_mempool_or_the_last_append_has_found()
    {
        var database = await server.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        await using var source = new PostgreSqlHosts(new NpgsqlConnectionStringBuilder(database) { MaxPoolSize = 1 });
        var store = new PostgreSqlChainStore(source);
        Assert.True(await store.Append(null, _chain));
        Assert.Equal(1, await StatementCountTests.Count(database, () => store.ReadInputs([Input], [Name])));
        var before = await CountSearches();
        Assert.Equal(1, await StatementCountTests.Count(database, () => store.ReadInputs([Input], [Name])));
        Assert.Equal(2, await StatementCountTests.Count(database, () => store.Append(Tip, [Pay()])));
        Assert.Equal(before + 1, await CountSearches());   // for the owner of the mark

        async Task<long> CountSearches()
        {
            await using (var flush = source.CreateCommand("SELECT pg_stat_force_next_flush()")) await flush.ExecuteNonQueryAsync();
            await using var count = source.CreateCommand("""
                SELECT CAST(sum(idx_scan) AS bigint) FROM pg_stat_user_indexes
                WHERE indexrelname IN ('maker_txid', 'owner_address_key', 'entry_owner')
                """);
            return (long)(await count.ExecuteScalarAsync())!;
        }
    }

    [Fact]
    public async Task The_look_ups_of_a_wallet_are_not_planned_anew_each_time()
    {
        var database = await server.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        await using var source = new PostgreSqlHosts(
            new NpgsqlConnectionStringBuilder(database) { MaxPoolSize = 1, MaxAutoPrepare = 100, NoResetOnClose = true });
        var (store, payer) = (new PostgreSqlChainStore(source), _chain[0].Hash);
        Assert.True(await store.Append(null, _chain));
        for (var order = 0; order < 20; order++)
        {
            await store.ReadBalance(payer);
            await store.ReadLargest(payer, after: null, 999);
            await store.ReadFunds([new(payer, [Name])], 65);
            await store.FindClaimants([new(payer, Name)]);
            await store.ReadCoins([Input]);
            await store.ReadInputs([Input], [Name]);
        }

        await using var plans = source.CreateCommand(
            "SELECT concat(count(*) >= 5, string_agg(statement, ';') FILTER (WHERE custom_plans > 5)) FROM pg_prepared_statements");
        Assert.Equal("t", await plans.ExecuteScalarAsync());
    }

    private static Transaction Spend(OutPoint input, params TransactionOutput[] outputs) =>
        Transaction.Create([new(input, default)], outputs);

    /// <summary>Creates the next block, in which a marked payment pays the two addresses.</summary>
    private StoredBlock Pay(OutPoint? input = null) => TestChain.Pay(
        _chain[^1], _chain[0].Hash, Spend(input ?? Input, new Mark(Name, 1).ToOutput(), new(60, _chain[1].Hash), new(40, _chain[0].Hash)));

    private async Task Append(StoredBlock block)
    {
        Assert.True(await _storage.Chain.Append(Tip, [block]));
        _chain.Add(block);
    }
}
