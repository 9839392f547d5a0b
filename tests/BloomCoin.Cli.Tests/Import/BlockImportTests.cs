using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Blocks;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Tests.Fakes;
using CsCheck;

namespace BloomCoin.Cli.Tests.Import;

[Trait("Needs", "Time")]
public sealed class BlockImportTests
{
    private static readonly byte[][] Chain = LinkedBlocks.Build(2600);

    [Fact]
    public async Task The_reference_chain_is_imported_completely()
    {
        var file = LinkedBlocks.ReferenceFile();
        ReadOnlyMemory<byte> rest = file;
        Assert.True(BlockBatch.TryTake(ref rest, out var genesis));
        var node = new FakeNode([genesis.ToArray()], "mainnet");

        // Every node already has the genesis block.
        Assert.Equal(new ImportResult.Done(2500, 2500, "756d6c0f7e763d94c6b2df0ac91274c3cbb92483ac9997826044963c7df0d710"), await Import(node, file));
    }

    [Fact]
    public Task Blocks_that_the_node_has_are_skipped() =>
        Gen.Int[1, Chain.Length].Seeded().SampleAsync(async have =>
        {
            var node = new FakeNode(Chain[..have]);
            var done = Assert.IsType<ImportResult.Done>(await Import(node, LinkedBlocks.File(Chain)));
            Assert.Equal(Chain.Length - have, node.Batches.Sum(batch => batch.Split().Count));
            Assert.Equal(Chain.Length - 1, done.Height);
        }, iter: 10);

    [Fact]
    public async Task Nothing_is_sent_to_a_node_that_is_ahead_of_the_file()
    {
        var node = new FakeNode(Chain);
        var done = Assert.IsType<ImportResult.Done>(await Import(node, LinkedBlocks.File(Chain[..100])));
        Assert.Equal((0, Chain.Length - 1), (done.Imported, done.Height));
        Assert.Empty(node.Batches);
    }

    [Fact]
    public Task A_fork_is_imported_and_wins_if_it_is_longer() =>
        Gen.Select(Gen.Int[1, 300], Gen.Int[1, 300]).Seeded().SampleAsync(async (at, length) =>
        {
            var node = new FakeNode(Chain[..400]);
            var fork = LinkedBlocks.Extend(Chain[..at], length, salt: 2);
            var done = Assert.IsType<ImportResult.Done>(await Import(node, LinkedBlocks.File(fork)));
            Assert.Equal(length, node.Batches.Sum(batch => batch.Split().Count));
            Assert.Equal(Math.Max(400, fork.Length) - 1, done.Height);
        }, iter: 10);

    [Fact]
    public async Task A_pipe_is_imported_from_its_beginning()
    {
        var node = new FakeNode(Chain[..700]);
        using var pipe = new PiecesStream(LinkedBlocks.File(Chain), 50_000);
        var done = Assert.IsType<ImportResult.Done>(await Import(node, pipe));
        Assert.Equal(Chain.Length - 1, done.Height);
    }

    [Fact]
    public async Task A_block_that_exceeds_a_request_is_sent_alone()
    {
        var blocks = LinkedBlocks.Extend(LinkedBlocks.Extend(Chain[..3], 1, salt: 4, length: 5_000_000), 2, salt: 5);
        var steps = new Steps();
        var node = new FakeNode(Chain[..1]);
        await Import(node, new MemoryStream(LinkedBlocks.File(blocks)), steps);
        Assert.Equal([3, 4, 6], steps.Select(step => step.Height));
        Assert.Equal(1, steps[^1].Fraction);
    }

    [Fact]
    public async Task The_first_invalid_block_is_reported_and_the_node_keeps_the_blocks_before_it()
    {
        var node = new FakeNode(Chain[..1])
        {
            Judge = height => height == 1234 ? new(1234, 3, "the merkle root does not match.", RefusalKind.Invalid, null) : null,
        };
        Assert.Equal("block 1234 breaks rule 3: the merkle root does not match; the node has all blocks before it", await Refuse(node, LinkedBlocks.File(Chain)));
        Assert.Equal(1234, node.Best.Count);
    }

    // spec/chain 7.1: the length prefix is not trusted.
    [Theory, InlineData(1), InlineData(3), InlineData(50), InlineData(103)]
    public async Task A_truncated_file_breaks_rule_1_after_its_complete_blocks_were_sent(int left)
    {
        var node = new FakeNode(Chain[..1]);
        var file = LinkedBlocks.File(Chain[..701]);
        var refused = Assert.IsType<ImportResult.Refused>(await Import(node, file[..(file.Length - 104 + left)]));
        Assert.StartsWith("block 700 breaks rule 1: ", refused.Reason, StringComparison.Ordinal);
        Assert.Equal(700, node.Best.Count);
    }

    [Fact]
    public async Task A_file_of_another_network_is_rejected_with_both_genesis_blocks()
    {
        var reason = await Refuse(new FakeNode([ChainParameters.Devnet.Genesis.Bytes.ToArray()], "devnet"), LinkedBlocks.ReferenceFile());
        Assert.StartsWith("the blocks belong to another network: they begin with the genesis block 1a63c5e07a79be7a693111e0680f12dc2da17d795b736acccea06c0db3788e49", reason, StringComparison.Ordinal);
        Assert.Contains($"the node is on devnet, genesis {ChainParameters.Devnet.GenesisHash}", reason, StringComparison.Ordinal);
    }

    [Theory, InlineData(0, "the file has no blocks"), InlineData(2, "block 0 breaks rule 1: ")]
    public async Task A_file_without_a_complete_block_is_rejected(int length, string reason)
    {
        var refused = Assert.IsType<ImportResult.Refused>(await Import(new FakeNode(Chain[..1]), new byte[length]));
        Assert.StartsWith(reason, refused.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cancelled_import_can_be_continued()
    {
        var blocks = LinkedBlocks.Build(50, length: 100_000);   // 9 in each request
        using var stop = new CancellationTokenSource();
        var node = new FakeNode(blocks[..1]);
        node.BeforeAppend = () =>
        {
            if (node.Batches.Count == 2) stop.Cancel();
        };
        Assert.Equal(new ImportResult.Stopped(19),
            await Import(node, new MemoryStream(LinkedBlocks.File(blocks)), cancellation: stop.Token));
        Assert.Equal(49, Assert.IsType<ImportResult.Done>(await Import(node, LinkedBlocks.File(blocks))).Height);
    }

    private static Task<ImportResult> Import(FakeNode node, byte[] file) => Import(node, new MemoryStream(file));

    private static async Task<ImportResult> Import(FakeNode node, Stream file, Steps? steps = null, CancellationToken cancellation = default)
    {
        using var app = new TestApp(node);
        using var api = await app.Connect();
        return await new BlockImport(api, steps ?? []).Run(file, cancellation);
    }

    private static async Task<string> Refuse(FakeNode node, byte[] file) => (await Assert.ThrowsAsync<NodeException>(() => Import(node, file))).Message;
}
