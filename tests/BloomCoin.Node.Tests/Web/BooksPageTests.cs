using System.Globalization;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Runs the commands and queries of docs/books.md as they are written, against a real node and both databases.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "PostgreSQL"), Trait("Needs", "Sqlite3")]
public sealed partial class BooksPageTests(ShopNode shop, PostgreSqlServer server) : IClassFixture<ShopNode>, IDisposable
{
    private const string Odd = "=1+1, \"ä\"; \\n 😀";

    private const ulong Coin = ShopNode.Coin;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-books-");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [GeneratedRegex("^```(bash|sql)\n(?<code>.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Code { get; }

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Both_databases_get_the_balances_of_the_node_and_find_what_differs_from_the_bank()
    {
        var page = await File.ReadAllTextAsync(RepositoryFile.Path("docs", "books.md"), Cancellation);
        if (Code.Matches(page).Select(match => match.Groups["code"].Value).ToList() is not
            [var export, var createSqlite, var loadSqlite, var createServer, var loadServer, var balances, var byReference, var reconcile])
        {
            throw new InvalidOperationException("the page has other examples than this test runs");
        }

        var database = new NpgsqlConnectionStringBuilder(await server.CreateDatabase());
        using PrivateKey firm = PrivateKey.Generate(), next = PrivateKey.Generate(), other = PrivateKey.Generate();
        await shop.Pay(new(firm.Address, 50 * Coin, "BANK-0001"), new(other.Address, 7 * Coin, Odd));
        await Run(export, createSqlite, createServer, loadSqlite, loadServer);

        using var api = new NodeApi(Browser.At(shop.Node), token: null, TimeProvider.System);
        await shop.Pay(new Payee(other.Address, 7 * Coin, Odd));   // issued twice
        var redemption = await shop.Api.Pay(other, new Payee(shop.Treasury, 2 * Coin, "REDEEM-1"));
        await shop.Api.AwaitFinal(redemption);
        using (var before = new BloomWallet(api, firm)) await before.ChangeSigners(SignerSet.Of(next.Address), [next], Cancellation);
        using (var after = new BloomWallet(api, firm.Address, [next])) await after.Cancel("order", Cancellation);

        // The month ends at the first block after the balances.
        Hash256[] addresses = [.. new[] { shop.Treasury, firm.Address, other.Address }.Order()];
        BalanceFacts[] known = [];
        await Eventually.True("all balances are of one height", async () =>
        {
            known = await Task.WhenAll(addresses.Select(one => api.GetBalance(one, Cancellation)));
            return Array.TrueForAll(known, one => one.Height == known[0].Height);
        });
        await shop.Api.AwaitFinal(await shop.Api.Pay(other, new Payee(firm.Address, Coin, null)));
        var end = await api.Get(FormattableString.Invariant($"blocks/{known[0].Height + 1}"), ApiJson.Default.BlockFacts, Cancellation);
        balances = balances.Replace("2026-04-01T00:00:00Z", end.Header.Time, StringComparison.Ordinal);
        Assert.Empty(await Ask(balances));
        await Run(loadSqlite, loadServer);
        Assert.Equal(known.Select(one => string.Create(CultureInfo.InvariantCulture, $"{one.Address}|{one.Total}")), await Ask(balances));

        Assert.EndsWith($"|{shop.Treasury}|{firm.Address}|5000000000", Assert.Single(await Ask(byReference)), StringComparison.Ordinal);
        await Ask($"""
            CREATE TABLE bank (reference text, cents bigint);
            INSERT INTO bank VALUES ('BANK-0001', 5000), ('{Odd}', 700), ('BANK-0003', 1), ('{redemption}:0', -200);
            """);
        Assert.Equal(
            [$"{Odd}|700000000|1400000000", "BANK-0003|1000000|0"],
            await Ask(reconcile.Replace("RESERVE", AddressText.Format(shop.Treasury), StringComparison.Ordinal)));

        // The old key has approved its replacement, and the new key the cancellation.
        var history = (await api.Get($"addresses/{firm.Address}/history", ApiJson.Default.HistoryPage, Cancellation)).Transactions;
        var (change, cancellation) = (history.Single(row => row.Signers is not null).Txid, history.Single(row => row.Cancels == true).Txid);
        Assert.Equal(
            [$"cancelled|{cancellation}", $"signers|{change}"],
            await Ask("SELECT kind, txid FROM payments WHERE units = 0 AND kind <> 'end';"));
        Assert.Equal([$"{firm.Address}", $"{next.Address}"], [await SignerOf(change), await SignerOf(cancellation)]);

        async Task<string> SignerOf(string txid) =>
            (await api.Get($"transactions/{txid}", ApiJson.Default.FoundTransactionFacts, Cancellation)).Transaction.Inputs[0].Signer!;

        // Returns the sorted rows of a query, which both databases must agree on.
        async Task<string[]> Ask(string query)
        {
            await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "query.sql"), query, Cancellation);
            var rows = await Run("sqlite3 books.db < query.sql");
            Assert.Equal(rows, await Run("psql -XAtq -v ON_ERROR_STOP=1 -f query.sql"));
            return rows;
        }

        async Task<string[]> Run(params string[] commands)
        {
            var bloom = $"bloom() {{ dotnet '{Path.Combine(AppContext.BaseDirectory, "cli", "bloom.dll")}' \"$@\"; }}";
            var script = string.Join('\n', [bloom, .. commands]);
            await using var shell = ChildProcess.StartCommand("bash", ["bash", "-ec", script], _folder.FullName,
            [
                ("BLOOM_NODE", shop.Node.Ports.HttpEndpoint), ("PGHOST", database.Host!), ("PGDATABASE", database.Database!),
                ("PGPORT", database.Port.ToString(CultureInfo.InvariantCulture)), ("PGUSER", database.Username!),
                ("PGCLIENTENCODING", "UTF8"),
            ]);
            Assert.True(await shell.Exit() == 0 && shell.Errors.Count == 0, shell.Everything);
            return [.. shell.Output.Order(StringComparer.Ordinal)];
        }
    }
}
