using BloomCoin.Cli.Blocks;
using BloomCoin.Cli.Tests.Fakes;
using CsCheck;

namespace BloomCoin.Cli.Tests.Export;

public sealed class BlockExportTests
{
    private static readonly byte[][] Chain = LinkedBlocks.Build(2600);

    [Fact]
    public async Task The_complete_best_chain_is_exported()
    {
        using var file = new MemoryStream();
        Assert.Equal(new ExportResult.Done(2600), await Export(new FakeNode(Chain), file));
        Assert.Equal(LinkedBlocks.File(Chain), file.ToArray());
    }

    [Fact]
    public async Task A_file_with_the_complete_chain_is_not_changed()
    {
        using var file = FileWith(LinkedBlocks.File(Chain));
        Assert.Equal(new ExportResult.Done(0), await Export(new FakeNode(Chain), file));
        Assert.Equal(LinkedBlocks.File(Chain), file.ToArray());
    }

    [Fact]
    public Task A_truncated_file_is_continued_after_its_last_complete_block()
    {
        var whole = LinkedBlocks.File(Chain);
        return Gen.Int[0, whole.Length].Seeded().SampleAsync(async cut =>
        {
            using var file = FileWith(whole[..cut]);
            Assert.Equal(new ExportResult.Done(2600 - cut / 104), await Export(new FakeNode(Chain), file));
            Assert.Equal(whole, file.ToArray());
        }, iter: 10);
    }

    [Fact]
    public Task A_file_with_another_branch_is_rejected_and_not_changed() =>
        Gen.Select(Gen.Int[0, 50], Gen.Int[1, 20]).Seeded().SampleAsync(async (at, length) =>
        {
            var other = LinkedBlocks.File(LinkedBlocks.Extend(Chain[..at], length, salt: 2));
            using var file = FileWith(other);
            var refused = Assert.IsType<ExportResult.Refused>(await Export(new FakeNode(Chain[..60]), file));
            Assert.Equal("the file does not contain the beginning of the node's best chain; use --overwrite to replace it", refused.Reason);
            Assert.Equal(other, file.ToArray());
        }, iter: 10);

    [Fact]
    public async Task A_file_that_extends_beyond_the_tip_is_rejected_and_not_changed()
    {
        using var file = FileWith(LinkedBlocks.File(Chain[..50]));
        Assert.IsType<ExportResult.Refused>(await Export(new FakeNode(Chain[..40]), file));
        Assert.Equal(LinkedBlocks.File(Chain[..50]), file.ToArray());
    }

    [Theory, InlineData("a"), InlineData("abc"), InlineData("a letter to a friend")]
    public async Task A_file_with_other_content_is_rejected_and_not_changed(string text)
    {
        var bytes = System.Text.Encoding.UTF8.GetBytes(text);
        using var file = FileWith(bytes);
        Assert.IsType<ExportResult.Refused>(await Export(new FakeNode(Chain[..40]), file));
        Assert.Equal(bytes, file.ToArray());
    }

    [Fact]
    public async Task An_incomplete_end_that_is_not_part_of_the_next_block_is_rejected_and_not_changed()
    {
        byte[] bytes = [.. LinkedBlocks.File(Chain[..10]), 100, 0, 0, 0, 9, 9, 9];
        using var file = FileWith(bytes);
        Assert.IsType<ExportResult.Refused>(await Export(new FakeNode(Chain[..40]), file));
        Assert.Equal(bytes, file.ToArray());
    }

    [Fact]   // the connection is closed then, and the last blocks before the end may be lost
    public async Task A_reorganisation_during_the_export_never_mixes_two_branches()
    {
        var (node, fork) = (new FakeNode(Chain[..2100]), LinkedBlocks.Extend(Chain[..490], 1700, salt: 2));
        var asked = 0;
        node.BeforeHeaders = () =>
        {
            if (++asked != 3) return;   // after two batches of 500 blocks
            foreach (var block in fork) node.Add(block);
        };
        using var file = new MemoryStream();
        var result = await Export(node, file);
        var chain = result is ExportResult.Refused ? Chain : fork[..2100];
        Assert.Equal(LinkedBlocks.File(chain)[..(int)file.Length], file.ToArray());
        Assert.Equal(result is ExportResult.Done, file.Length == LinkedBlocks.File(chain).Length);
    }

    [Fact]
    public async Task An_export_continues_after_a_lost_connection()
    {
        var node = new FakeNode(Chain);
        var asked = 0;
        node.BeforeHeaders = () =>
        {
            if (++asked == 3) throw new TimeoutException("the store is slow");
        };
        using var file = new MemoryStream();
        Assert.Equal(new ExportResult.Done(2600), await Export(node, file));
        Assert.Equal(LinkedBlocks.File(Chain), file.ToArray());
    }

    [Fact]
    public async Task A_cancelled_export_leaves_complete_blocks_and_can_be_continued()
    {
        using var stop = new CancellationTokenSource();
        var node = new FakeNode(Chain);
        var asked = 0;
        node.BeforeHeaders = () =>
        {
            if (++asked == 3) stop.Cancel();
        };
        using var file = new MemoryStream();
        var stopped = Assert.IsType<ExportResult.Stopped>(await Export(node, file, stop.Token));
        Assert.Equal(LinkedBlocks.File(Chain[..stopped.Next]), file.ToArray());

        file.Position = 0;
        Assert.Equal(new ExportResult.Done(2600 - stopped.Next), await Export(new FakeNode(Chain), file));
        Assert.Equal(LinkedBlocks.File(Chain), file.ToArray());
    }

    private static async Task<ExportResult> Export(FakeNode node, Stream file, CancellationToken cancellation = default)
    {
        using var app = new TestApp(node);
        using var api = await app.Connect();
        return await new BlockExport(api, new Steps()).Run(file, node.Best.Count - 1, cancellation);
    }

    private static MemoryStream FileWith(byte[] bytes)
    {
        var file = new MemoryStream();
        file.Write(bytes);
        file.Position = 0;
        return file;
    }
}
