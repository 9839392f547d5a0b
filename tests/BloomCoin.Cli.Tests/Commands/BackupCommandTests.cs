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

    [Theory, InlineData("backup"), InlineData("export", "--overwrite"), InlineData("network change", "--reward", "1")]
    public async Task A_file_is_written_by_one_command_at_a_time(string verb, params string[] options)
    {
        var node = new FakeNode([.. TestBlocks.Chain(2).Select(block => block.Bytes.ToArray())]);
        using TestApp first = new(node), second = new(node);
        var path = first.PathOf("shop.backup");
        using var gate = new ManualResetEventSlim();
        var isAsked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var server = await NodeServer.Start(node, settings: web => web with
        {
            CopyDatabase = () =>
            {
                isAsked.SetResult();
                gate.Wait(Eventually.Limit);
                return (new MemoryStream([1, 2, 3]), 1);
            },
        });
        first.Variables[NodeAddress.Variable] = server.Address;
        var writing = first.Run("backup", path);
        await isAsked.Task.WaitAsync(Eventually.Limit);

        Assert.Equal(1, await second.Run([.. verb.Split(' '), path, .. options]));

        Assert.Contains($"another command is writing {path}", second.Error, StringComparison.Ordinal);
        gate.Set();
        Assert.Equal(0, await writing);
        Assert.Equal([path], Directory.GetFiles(first.PathOf("")));
    }
}
