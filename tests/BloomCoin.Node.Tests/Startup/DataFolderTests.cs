using BloomCoin.Chain;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Startup;

public sealed class DataFolderTests
{
    [Fact]
    public async Task Each_network_has_a_folder_of_its_own_by_default()
    {
        using var store = NodeStore.Sqlite();
        var cancellation = TestContext.Current.CancellationToken;
        Assert.Equal(store.Directory, await NodeStorage.FolderOf(ChainParameters.Mainnet, store.Directory, cancellation));

        var configuration = NodeConfiguration.Read([.. store.Arguments], "Production");
        await using var first = await NodeStorage.Open(configuration, ChainParameters.Devnet, cancellation);
        Assert.Equal(store.Directory, await NodeStorage.FolderOf(ChainParameters.Devnet, store.Directory, cancellation));   // it is in use, which the start then reports
        var other = await NodeStorage.FolderOf(ChainParameters.Mainnet, store.Directory, cancellation);
        Assert.Equal((store.Directory, $"mainnet-{ChainParameters.Mainnet.GenesisHash.ToString()[..8]}"), (Path.GetDirectoryName(other), Path.GetFileName(other)));
    }
}
