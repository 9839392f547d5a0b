using BloomCoin.Chain;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Opening;

/// <summary>Opens the chain.db of an earlier version: 28 blocks of three sealers, with payments, in schema version 7.</summary>
public sealed class OlderChainTests
{
    private static readonly (string Address, ulong Balance)[] Balances =
    [
        ("795c0d270620ededbd2f331a893185a45e58de99ea13cd521d761db2b7282758", 5_333_281_568),
        ("b990eb14e0c3e55e18037eb429bc61932e99aadd7a7288f9543167ecc176de2d", 7_689_512_156),
        ("88b6ac402c96f1c0ac1317052c5687e5b93249edf8022624d982cd3226f09201", 6_168_691_764),
    ];

    [Fact]
    public async Task Balances_are_the_same_before_and_after_their_history_is_completed()
    {
        var folder = StoreFolder.Create("bloom-older-");
        File.Copy(Path.Combine(AppContext.BaseDirectory, "vectors", "chain-schema-7.db"), Path.Combine(folder.FullName, "chain.db"));
        await using (var storage = await ChainStorage.OpenSqlite(folder.FullName))
        {
            await Check(storage.Coins, isComplete: false);
            Assert.True(await storage.Coins.ExtendHistory());
            await Check(storage.Coins, isComplete: true);
        }

        folder.Delete(recursive: true);
    }

    private static async Task Check(ICoinStore coins, bool isComplete)
    {
        var supply = await coins.ReadSupply();
        Assert.Equal((28, 19_191_485_488ul, 29), (supply.Height, supply.Total, supply.Outputs));
        foreach (var (text, balance) in Balances)
        {
            Assert.True(Hash256.TryParse(text, out var address));
            Assert.Equal(balance, (await coins.ReadBalance(address)).Total);
            Assert.Equal(isComplete ? balance : null, (await coins.ReadHistory(address, null, 1)).Transactions[0].Balance);
        }
    }
}
