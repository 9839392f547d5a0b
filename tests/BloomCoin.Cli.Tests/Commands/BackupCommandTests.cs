using BloomCoin.Cli.Http;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class BackupCommandTests
{
    [Fact]
    public async Task A_backup_is_not_replaced_by_one_with_fewer_blocks()
    {
        var node = new FakeNode([.. TestBlocks.Chain(2).Select(block => block.Bytes.ToArray())]);
        using var app = new TestApp(node);
        var path = app.PathOf("shop.backup");
        Assert.Equal(0, await BackUp(height: 70));
        var good = await File.ReadAllBytesAsync(path);

        Assert.Equal(1, await BackUp(height: 0));
        Assert.Contains("has the chain up to height 70, and the node only up to height 0", app.Error, StringComparison.Ordinal);
        Assert.Equal(good, await File.ReadAllBytesAsync(path));
        Assert.Equal([path], Directory.GetFiles(app.PathOf("")));
        Assert.Equal(0, await BackUp(height: 70));

        async Task<int> BackUp(int height)
        {
            using var server = await NodeServer.Start(
                node, settings: web => web with { CopyDatabase = () => (new MemoryStream([1, 2, 3]), height) });
            app.Variables[NodeAddress.Variable] = server.Address;
            return await app.Run("backup", path);
        }
    }
}
