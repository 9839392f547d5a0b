using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using CsCheck;

namespace BloomCoin.Ledger.Tests.Histories;

/// <summary>spec/chain 8: after blocks in any order, a node has the best valid chain and its outputs.</summary>
public sealed class HistoryTests(PostgreSqlServer server)
{
    private const long SqliteCases = 100, PostgreSqlCases = 10;

    private readonly HistoryCounts _counts = new();

    [Fact, Trait("Needs", "Time")]
    public async Task Any_history_ends_with_the_tip_and_outputs_of_the_model_on_SQLite()
    {
        var root = StoreFolder.Create("bloom-histories-");
        var start = root.CreateSubdirectory("start");
        await Fill(await ChainStorage.OpenSqlite(start.FullName));
        var number = 0;
        await HistoryPlan.Any.Seeded().SampleAsync(async plan =>
        {
            var directory = root.CreateSubdirectory($"{++number}");
            foreach (var file in start.EnumerateFiles()) file.CopyTo(Path.Combine(directory.FullName, file.Name));
            await using (var storage = await ChainStorage.OpenSqlite(directory.FullName)) await Check(plan, storage);
            directory.Delete(recursive: true);
        }, iter: SqliteCases, threads: 1, print: Print);
        root.Delete(recursive: true);
        Report(SqliteCases);
        _counts.CheckWorth(SqliteCases);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Any_history_ends_with_the_tip_and_outputs_of_the_model_on_PostgreSQL()
    {
        var start = await server.CreateDatabase();
        await Fill(await ChainStorage.OpenPostgreSql(start));
        await HistoryPlan.Any.Seeded().SampleAsync(async plan =>
        {
            await using var storage = await ChainStorage.OpenPostgreSql(await server.CopyDatabase(start));
            await Check(plan, storage);
        }, iter: PostgreSqlCases, threads: 1, print: Print);
        Report(PostgreSqlCases);
    }

    /// <summary>Writes the base of all histories into an empty store and closes it, so that each history can start from a copy.</summary>
    private static async Task Fill(ChainStorage empty)
    {
        await using var storage = empty;
        Assert.True(await storage.Chain.Append(null, BaseChain.Stored));
    }

    private void Report(long cases) => TestContext.Current.TestOutputHelper!.WriteLine($"{cases} histories: {_counts}");

    private static string Print(HistoryPlan plan) => JsonSerializer.Serialize(plan);

    private async Task Check(HistoryPlan plan, ChainStorage storage)
    {
        var tree = HistoryTree.Build(plan);
        using var run = new HistoryRun(storage, _counts);
        await run.Go(plan, tree);

        var model = run.Model;
        Assert.Equal(new ChainTip(model.Tip.Block.Hash, model.Tip.Height, model.Tip.Work), await storage.Chain.ReadTip());
        await CheckOutputs(storage.Coins, model.Tip.Ledger!, tree);
        foreach (var owner in NaiveOwner.All) await CheckBalance(storage.Coins, owner.Address, model.Tip);
        foreach (var block in tree.Blocks) Assert.Equal(model.Holds(block), await storage.Chain.FindHeader(block.Block.Hash) is not null);
    }

    private static async Task CheckOutputs(ICoinStore store, NaiveLedger ledger, HistoryTree tree)
    {
        var found = await store.ReadCoins([.. ledger.Coins.Keys]);
        Assert.Equal(ledger.Coins.Values, found.Select(coin => coin is { } c
            ? new NaiveCoin(c.Coin.Amount, c.Coin.Address, c.Coin.Height, c.Coin.IsCoinbase, c.SpentHeight)
            : null));
        var unspent = ledger.Coins.Values.Where(coin => coin.SpentAt is null).ToList();
        var supply = await store.ReadSupply();
        Assert.Equal((unspent.Count, unspent.Sum(coin => (decimal)coin.Amount)), (supply.Outputs, (decimal)supply.Total));

        var elsewhere = tree.Blocks.SelectMany(block => block.Block.Transactions).Select(transaction => new OutPoint(transaction.Id, 0))
            .Where(output => !ledger.Coins.ContainsKey(output)).ToList();
        Assert.All(await store.ReadCoins(elsewhere), Assert.Null);
    }

    /// <summary>Compares the balance, and the balance after the last transaction of the history, with the model.</summary>
    private static async Task CheckBalance(ICoinStore store, Hash256 address, HistoryBlock tip)
    {
        var unspent = tip.Ledger!.Coins.Values.Where(coin => coin.SpentAt is null && coin.Address == address).ToList();
        var immature = unspent.Where(coin => coin.IsCoinbase && coin.Height > tip.Height - 6).Sum(coin => (decimal)coin.Amount);
        var balance = await store.ReadBalance(address);
        Assert.Equal((unspent.Count, unspent.Sum(coin => (decimal)coin.Amount), immature), ((int)balance.Outputs, (decimal)balance.Total, (decimal)balance.Immature));

        var history = (await store.ReadHistory(address, null, int.MaxValue)).Transactions;
        Assert.Equal(balance.Total, history[0].Balance);
        Assert.All(history.Zip(history.Skip(1)), pair => Assert.Equal(pair.First.Balance, pair.Second.Balance + pair.First.Received - pair.First.Sent));
    }
}
