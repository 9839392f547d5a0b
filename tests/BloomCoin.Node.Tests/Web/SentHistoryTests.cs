using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Client.Reading;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Web;

/// <summary>GET /addresses/{address}/history?sent=true</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "PostgreSQL"), Trait("Needs", "Time")]
public sealed class SentHistoryTests(PostgreSqlServer server)
{
    private const ulong Coin = ShopNode.Coin;

    [Theory, InlineData(false), InlineData(true)]
    public async Task It_lists_what_an_address_has_sent_behind_any_number_of_received_payments_in_bounded_pages(bool isPostgreSql)
    {
        using var store = isPostgreSql ? NodeStore.PostgreSql(await server.CreateDatabase()) : NodeStore.Sqlite();
        using var network = new OwnNetwork(sealers: 1, blockTime: 2, allocation: 1000 * Coin, change: own => own with { Quorum = 1 });
        await using var node = await HostedNode.Start(network.Sealer(0, store, roundsPerSecond: 2000));
        using var api = new ApiClient(Browser.At(node));
        using PrivateKey payer = PrivateKey.Generate(), payee = PrivateKey.Generate();
        await api.AwaitFinal(await api.Pay(network.Keys[0], new Payee(payer.Address, 10 * Coin)));
        List<string> sent = [await Pay(), await Pay(), await Pay()];
        await api.Flood(network.Keys[0], payer.Address, AddressHistory.MaxSearched);
        sent.Add(await Pay());

        var pages = new List<HistoryPage>();
        for (var next = $"addresses/{payer.Address}/history?sent=true&limit=2"; next is not null; next = pages[^1].Next)
            pages.Add(await api.Get(next, ApiJson.Default.HistoryPage));
        Assert.Equal([1, 2, 1], pages.Select(page => page.Transactions.Count));
        Assert.Equal(Enumerable.Reverse(sent), pages.SelectMany(page => page.Transactions).Select(row => row.Txid));
        Assert.All(pages, page => Assert.Null(page.Incomplete));
        Assert.Equal("INV-42", pages[^1].Transactions[0].Payments![0].Reference);

        async Task<string> Pay()
        {
            var txid = await api.Pay(payer, new Payee(payee.Address, Coin, "INV-42"));
            await api.AwaitFinal(txid);
            return txid;
        }
    }
}
