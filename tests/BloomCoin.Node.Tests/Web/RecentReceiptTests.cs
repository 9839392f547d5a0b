using System.Net;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The receipts that a node makes from the blocks which it has read for waits and for other receipts.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "PostgreSQL")]
public sealed class RecentReceiptTests(PostgreSqlServer server)
{
    [Theory, InlineData(StorageProvider.Sqlite, true), InlineData(StorageProvider.PostgreSql, false)]
    public async Task Each_way_gives_the_bytes_of_the_receipt_from_the_store(StorageProvider provider, bool isPrivate)
    {
        using var store = await NodeStore.Create(provider, server);
        using var network = new OwnNetwork(sealers: 1, allocation: 1000 * ShopNode.Coin, change: own =>
            own with { IdleTime = 600, Quorum = 1, HasSigners = true, Members = isPrivate ? [] : null });
        var settings = network.Sealer(0, store, roundsPerSecond: 2000);
        settings = settings with { More = [.. settings.More, $"--Bloom:Http:Token={NodeProcess.Token}"] };
        await using var node = await HostedNode.Start(settings);
        await using var client = await Bloom.Connect(node);
        using var api = new ApiClient(Browser.At(node), NodeProcess.Token);
        using var http = new NodeApi(Browser.At(node), NodeProcess.Token, TimeProvider.System);
        using var overHttp = new BloomWallet(http, network.Keys[0]);
        using var overOrleans = client.Node.OpenWallet(network.Keys[0]);
        var finals = node.Services.GetRequiredService<IFinalTransactions>();
        var order = new WalletOrder(new Payee(network.Keys[0].Address, 1000) { Reference = "rent" });
        var paid = new Dictionary<string, PayoutPart>();

        // Nobody waits for these, and the reader begins at the last one's block.
        foreach (var id in (string[])["old", "later", "last"])
        {
            paid[id] = (await overHttp.Send(id, order, TimeSpan.Zero)).Parts[0];
            await Eventually.True($"{id} is final", async () => (await overHttp.FindOrder(id)).State == OrderState.Paid);
        }

        using var end = new CancellationTokenSource();
        var reading = finals.Wait(default, Eventually.Limit, ReceiptNeed.None, end.Token);

        foreach (var (id, wallet) in new[] { ("first", overHttp), ("second", overOrleans), ("third", overHttp) })
        {
            var part = paid[id] = (await wallet.Pay(id, order)).Parts[0];
            var txid = part.Transaction.Id;
            var (plain, whole) = (await FromStore(txid, withSource: false), await FromStore(txid, withSource: true));
            Assert.Equal(isPrivate, plain != whole);
            Assert.Equal(plain, Print(part.Receipt));
            Assert.Equal(plain, Print(await api.Get($"transactions/{txid}/receipt", ApiJson.Default.Receipt)));
            Assert.Equal(whole, Print(await api.Get($"transactions/{txid}/receipt?wait=1&source=true", ApiJson.Default.Receipt)));

            var waited = await api.Get($"transactions/{txid}?wait=1&receipt=true", ApiJson.Default.FoundTransactionFacts);
            Assert.Equal(plain, Print(waited.Receipt));
            var usual = await api.Get($"transactions/{txid}", ApiJson.Default.FoundTransactionFacts);
            Assert.Equal(Describe(usual), Describe(waited with { Receipt = null }));
            if (id != "first") Assert.Equal(plain, Print((await client.Node.Chain.FindWhenFinal(txid, TimeSpan.Zero))!.ToReceipt()));
        }

        Assert.Equal(HttpStatusCode.NotFound, await api.Status(HttpMethod.Get, $"transactions/{default(Hash256)}?wait=1&receipt=true"));
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);

        foreach (var (id, first) in paid)
        {
            var txid = first.Transaction.Id;
            var (plain, whole) = (await FromStore(txid, withSource: false), await FromStore(txid, withSource: true));
            var direct = (await client.Node.Chain.FindWhenFinal(txid, TimeSpan.Zero))!;
            Assert.Equal((plain, first.Fee), (Print(direct.ToReceipt()), direct.Fee));
            Assert.Equal(whole, Print(await api.Get($"transactions/{txid}/receipt?source=true", ApiJson.Default.Receipt)));
            foreach (var wallet in new[] { overHttp, overOrleans })
            {
                var again = (await wallet.Pay(id, order)).Parts[0];
                Assert.Equal((txid, plain, first.Fee), (again.Transaction.Id, Print(again.Receipt), again.Fee));
                Assert.Equal([txid], (await wallet.FindOrder(id)).Transactions);
            }
        }

        async Task<string> FromStore(Hash256 txid, bool withSource) =>
            Print((await client.Node.Chain.FindReceipt(txid, withSource)).Receipt);
    }

    private static string Print(Receipt? receipt) => JsonSerializer.Serialize(Assert.IsType<Receipt>(receipt), ApiJson.Default.Receipt);

    private static string Describe(FoundTransactionFacts found) => JsonSerializer.Serialize(found, ApiJson.Default.FoundTransactionFacts);
}
