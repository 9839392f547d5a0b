using System.IO.Compression;
using BloomCoin.Client;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Tests.Backup;
using BloomCoin.Node.Tests.Chains;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>The data of version 0.1.0 (vectors/data-0.1.0): 501 blocks of the reference chain, and a ban.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class OlderDataTests(PostgreSqlServer server)
{
    private const int TipHeight = 500;

    [Theory, InlineData(StorageProvider.Sqlite), InlineData(StorageProvider.PostgreSql)]
    public async Task The_data_of_version_0_1_0_is_opened_whole(StorageProvider provider)
    {
        using var store = await NodeStore.Create(provider, server);
        await Restore(store);
        await using (var node = await HostedNode.Start(new NodeSettings(store)))
        {
            await using var client = await Bloom.Connect(node);
            Assert.Equal(ReferenceChain.Ids[TipHeight], (await client.Node.Chain.GetTip()).Hash);
            Assert.Equal("203.0.113.7", Assert.Single(await client.Node.Reputation.GetBans(0, 10)).Address);
            await ItsAddressesGetAHistory(client.Node);
        }

        await using var storage = await store.Open();
        Assert.Equal(TipHeight + 1, (await StoreCheck.HoldsOneChain(storage)).Count);
    }

    private static async Task Restore(NodeStore store)
    {
        var recorded = Path.Combine(AppContext.BaseDirectory, "vectors", "data-0.1.0");
        if (store.Database is null) await ZipFile.ExtractToDirectoryAsync(recorded + ".zip", store.Directory);
        else Assert.Equal((0, $"restore: done; tip at height {TipHeight}"), await BackupTests.Run("restore", store.Database, recorded + ".dump"));
    }

    /// <summary>The node adds the history of addresses to the older chain while it runs. It must explain every balance.</summary>
    private static async Task ItsAddressesGetAHistory(IBloomClient node)
    {
        await Eventually.True("the history is complete", async () => (await node.Ledger.GetHistory(default, null, 1)).IndexedHeight == TipHeight);
        var unspent = StoreCheck.UnspentAfter(Enumerable.Range(0, TipHeight + 1).Select(ReferenceChain.Block)).Values.ToLookup(output => output.Address, output => (long)output.Amount);
        foreach (var address in ReferenceBalances.ByAddress.Keys)
        {
            var balance = unspent[address].Sum();
            Assert.Equal(balance, (long)(await node.Ledger.GetBalance(address)).Total);
            var payments = (await node.Ledger.GetHistory(address, null, 1000)).Transactions;
            Assert.Equal(balance, (long?)payments[0].Balance);
            Assert.Equal(balance, payments.Sum(payment => (long)payment.Received - (long)payment.Sent));
        }
    }
}
