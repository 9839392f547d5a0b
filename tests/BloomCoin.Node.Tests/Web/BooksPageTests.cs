using System.Globalization;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Runs the commands and queries of docs/books.md as they are written, against a real node and both databases.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "PostgreSQL"), Trait("Needs", "Sqlite3")]
public sealed class BooksPageTests(ShopNode shop, PostgreSqlServer server) : IClassFixture<ShopNode>
{
    private const string Odd = "=1+1, \"ä\"; \\n 😀";

    private const ulong Coin = ShopNode.Coin;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Both_databases_get_the_balances_of_the_node_and_find_what_differs_from_the_bank()
    {
        var bloom = Path.Combine(AppContext.BaseDirectory, "cli", "bloom.dll");
        using var page = new BooksPage(bloom, shop.Node.Ports.HttpEndpoint, await server.CreateDatabase());
        using PrivateKey firm = PrivateKey.Generate(), next = PrivateKey.Generate(), other = PrivateKey.Generate();
        await shop.Pay(new(firm.Address, 50 * Coin, "BANK-0001"), new(other.Address, 7 * Coin, Odd));
        await page.Create();
        await page.Load();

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
        var balances = page.Balances.Replace("2026-04-01T00:00:00Z", end.Header.Time, StringComparison.Ordinal);
        Assert.Empty(await page.Ask(balances));
        await page.Load();
        Assert.Equal(
            known.Select(one => string.Create(CultureInfo.InvariantCulture, $"{one.Address}|{one.Total}")), await page.Ask(balances));

        Assert.EndsWith(
            $"|{shop.Treasury}|{firm.Address}|5000000000", Assert.Single(await page.Ask(page.ByReference)), StringComparison.Ordinal);
        await page.Ask($"""
            CREATE TABLE bank (reference text, cents bigint);
            INSERT INTO bank VALUES ('BANK-0001', 5000), ('{Odd}', 700), ('BANK-0003', 1), ('{redemption}:0', -200);
            """);
        var differences = await page.Ask(page.Reconcile.Replace("RESERVE", AddressText.Format(shop.Treasury), StringComparison.Ordinal));
        var kinds = differences.ToLookup(row => row.Split(' ')[0] is "fee" or "reward" ? row.Split(' ')[0] : "payment");
        Assert.Equal([$"{Odd}|700000000|1400000000", "BANK-0003|1000000|0"], kinds["payment"]);
        Assert.Equal(2, kinds["fee"].Count());   // the reserve has paid twice. As the sealer, it also gets all fees as rewards

        // The old key has approved its replacement, and the new key the cancellation.
        var history = (await api.Get($"addresses/{firm.Address}/history", ApiJson.Default.HistoryPage, Cancellation)).Transactions;
        var (change, cancellation) = (history.Single(row => row.Signers is not null).Txid, history.Single(row => row.Cancels == true).Txid);
        Assert.Equal(
            [$"cancelled|{cancellation}", $"signers|{change}"],
            await page.Ask("SELECT kind, txid FROM payments WHERE units = 0 AND kind <> 'end';"));
        Assert.Equal([$"{firm.Address}", $"{next.Address}"], [await SignerOf(change), await SignerOf(cancellation)]);

        async Task<string> SignerOf(string txid) =>
            (await api.Get($"transactions/{txid}", ApiJson.Default.FoundTransactionFacts, Cancellation)).Transaction.Inputs[0].Signer!;
    }
}
