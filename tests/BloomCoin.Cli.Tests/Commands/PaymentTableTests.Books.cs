using BloomCoin.Chain;
using BloomCoin.Testing;
using CsCheck;
using static System.FormattableString;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>The commands and queries of docs/books.md, on chains that no wallet would make.</summary>
public sealed partial class PaymentTableTests
{
    [Fact, Trait("Needs", "PostgreSQL"), Trait("Needs", "Sqlite3"), NeedsLinux("bash")]
    public async Task The_queries_are_right_for_a_random_chain_whose_sums_exceed_64_bits_and_another_chain_is_not_loaded()
    {
        const ulong Large = 90_000_000 * Constants.UnitsPerBloom;
        var (unspent, seed) = (new Dictionary<OutPoint, TransactionOutput>(), 0ul);
        Gen.ULong.Seeded().Sample(drawn => seed = drawn, iter: 1, threads: 1);
        var random = new PCG(1, seed);
        await using var server = new PostgreSqlServer();
        using var page = await OpenPage(server);
        Apply(Network.GenesisTransaction!);

        // The reserve is Alice. She is a payer, a further input and a payee, and pays fees. A large coin goes back and forth.
        while (_chain.Count < 150)
        {
            Append([Apply(Reward(Divide(random, 300))), .. Enumerable.Range(0, 4).Select(_ => Apply(Spend(random, unspent))).ToList()]);
            if (_chain.Count == 60) await page.Load();
        }

        List<Transaction> large = [Apply(Reward([new(Large, Bob)]))];
        while (large.Count < 2201)
        {
            TransactionOutput[] outputs = [new(Large, large.Count % 2 == 0 ? Bob : Alice), .. Reference($"Müller, \"😀\" {large.Count}")];
            large.Add(Apply(Transaction.Create([new(new(large[^1].Id, 0), default)], outputs)));
        }

        Append([.. large]);
        Append([Reward([new(0, Bob), new(1, Carol)])]);
        await page.Load();

        var balances = Sum(unspent.Values.Select(one => (one.Address, (long)one.Amount)));
        var monthEnd = Invariant($"{DateTimeOffset.FromUnixTimeSeconds(_chain[^1].Header.Timestamp):s}Z");
        var listed = await page.Ask(page.Balances.Replace("2026-04-01T00:00:00Z", monthEnd, StringComparison.Ordinal));
        Assert.Equal(
            balances.Select(one => Invariant($"{one.Key}|{one.Value}")).Order(StringComparer.Ordinal),
            listed.Where(row => !row.EndsWith("|0", StringComparison.Ordinal)));
        Assert.Equal(
            [Invariant($"{large[7].Id}|{Bob}|{Alice}|{Large}")],
            await page.Ask(page.ByReference.Replace("BANK-0001", "Müller, \"😀\" 7", StringComparison.Ordinal)));

        // Without a statement of the bank, the differences are all that the reserve has lost.
        await page.Ask("CREATE TABLE bank (reference text, cents bigint);");
        var differences = await page.Ask(page.Reconcile.Replace("RESERVE", $"{Alice}", StringComparison.Ordinal));
        Assert.Equal(
            1000 - balances.GetValueOrDefault(Alice), differences.Sum(row => decimal.Parse(row.Split('|')[^1], provider: null)));
        Assert.All(["fee ", "contribution "], kind => Assert.Contains(differences, row => row.StartsWith(kind, StringComparison.Ordinal)));

        var count = await page.Ask("SELECT count(*) FROM payments WHERE kind <> 'end';");
        _chain.RemoveAt(_chain.Count - 1);
        _node.Rewind(_chain.Count);
        for (var added = 0; added < 3; added++) Append([Reward([new(7, Bob)])], nonce: 1);
        Assert.Equal((2, 2), await page.TryLoad());
        Assert.Equal(count, await page.Ask("SELECT count(*) FROM payments WHERE kind <> 'end';"));

        Transaction Apply(Transaction transaction)
        {
            foreach (var input in transaction.Inputs) unspent.Remove(input.Spends);
            foreach (var (index, output) in transaction.Outputs.Index()) unspent.Add(new(transaction.Id, (uint)index), output);
            return transaction;
        }
    }

    [Fact, Trait("Needs", "PostgreSQL"), Trait("Needs", "Sqlite3"), NeedsLinux("bash")]
    public async Task A_load_into_SQLite_that_misses_any_part_of_the_file_loads_nothing_and_books_without_a_hash_are_refused()
    {
        await using var server = new PostgreSqlServer();
        using var page = await OpenPage(server);
        await page.Load();
        AppendRewards(3, final: 3);
        await page.Run("bloom payments whole.csv --after 0");

        // Ctrl+C ends the import at any byte. A row that fails leaves fewer rows than the file has lines.
        int[] cuts = [3, 12, 60, 130, 200];
        string[] faults =
        [
            .. cuts.Select(lost => Invariant($"bloom() {{ head -c -{lost} whole.csv > new.csv; }}")),
            "bloom() { head -n -1 whole.csv > new.csv; }", "bloom() { sed 2d whole.csv > new.csv; }; wc() { command wc -l < whole.csv; }",
        ];
        foreach (var fault in faults) Assert.NotEqual(0, (await page.Try($"{fault}\n{page.LoadSqlite}")).Code);

        await page.Load();
        await page.Run("sqlite3 books.db \"UPDATE loaded SET txid = '' WHERE kind = 'end'\"");
        await page.Run("psql -Xqc \"UPDATE loaded SET txid = NULL WHERE kind = 'end'\"");
        Assert.Equal((2, 2), await page.TryLoad());
        Assert.Contains("--after 3: has no hash", (await page.Try(page.LoadSqlite)).Lines, StringComparison.Ordinal);

        await page.Run("sqlite3 books.db 'DELETE FROM loaded'", "psql -Xqc 'DELETE FROM loaded'");
        await page.Load();
        Assert.Equal(["3|21"], await page.Ask("SELECT count(*), sum(units) FROM payments WHERE kind = 'reward';"));
    }

    private async Task<BooksPage> OpenPage(PostgreSqlServer server)
    {
        var bloom = System.IO.Path.Combine(AppContext.BaseDirectory, "bloom.dll");
        var page = new BooksPage(bloom, _server.Address, await server.CreateDatabase());
        await page.Create();
        return page;
    }
}
