using BloomCoin.Chain;
using BloomCoin.Cli.Blocks;
using BloomCoin.Cli.Tests.Fakes;
using CsCheck;

namespace BloomCoin.Cli.Tests.Blocks;

public sealed class BlockFileReaderTests
{
    private static readonly byte[] Reference = LinkedBlocks.ReferenceFile();

    private static readonly Gen<byte[][]> Files = Gen.Byte.Array[0, 300].Array[0, 20];

    // The .blocks format: the length (u32, little-endian), then the block, starting with height 0.
    [Fact]
    public async Task The_reference_file_has_the_blocks_of_heights_0_to_2500()
    {
        var (blocks, reader) = await ReadAll(new MemoryStream(Reference));
        Assert.Equal(2501, blocks.Count);
        Assert.Equal(2500, reader.Height);
        Assert.Equal("756d6c0f7e763d94c6b2df0ac91274c3cbb92483ac9997826044963c7df0d710", BlockHeader.HashOf(blocks[^1]).ToString());
        Assert.Null(reader.Fault);
        Assert.Equal(Reference.Length, reader.Position);
    }

    // spec/chain 7.1: an incomplete block cannot be parsed.
    [Fact]
    public Task A_truncated_file_has_the_complete_blocks_and_reports_the_incomplete_one() =>
        Files.SelectMany(blocks => Gen.Int[0, LinkedBlocks.File(blocks).Length], (blocks, cut) => (blocks, cut))
            .Seeded().SampleAsync(async sample =>
            {
                var file = LinkedBlocks.File(sample.blocks)[..sample.cut];
                var (read, reader) = await ReadAll(new MemoryStream(file));
                Assert.Equal(sample.blocks[..read.Count], read);
                var whole = LinkedBlocks.File(sample.blocks[..read.Count]).Length;
                Assert.Equal(whole, reader.Position);
                Assert.Equal(whole != sample.cut, reader.IsTorn);
                Assert.Equal(whole == sample.cut ? null : read.Count, reader.Fault?.Height);
            });

    [Fact]
    public Task A_stream_that_returns_partial_reads_gives_the_same_blocks() =>
        Gen.Select(Files, Gen.Int[1, 40]).Seeded().SampleAsync(async (blocks, piece) =>
        {
            var (read, reader) = await ReadAll(new PiecesStream(LinkedBlocks.File(blocks), piece));
            Assert.Equal(blocks, read);
            Assert.Null(reader.Fault);
        });

    // spec/chain 7.1: at most 32 MiB.
    [Fact]
    public Task A_length_over_32_MiB_is_an_invalid_block_and_not_a_truncated_file() =>
        Gen.Select(Files, Gen.UInt[Constants.MaxBlockLength + 1u, uint.MaxValue]).Seeded().SampleAsync(async (blocks, length) =>
        {
            byte[] file = [.. LinkedBlocks.File(blocks), .. BitConverter.GetBytes(length), .. new byte[100]];
            var (read, reader) = await ReadAll(new MemoryStream(file));
            Assert.Equal(blocks, read);
            Assert.Equal(new(blocks.Length, 1, $"the block has {length} bytes; the maximum is {32 * 1024 * 1024}"), reader.Fault);
            Assert.False(reader.IsTorn);
        });

    [Fact]
    public Task Arbitrary_bytes_cause_no_exception() =>
        Gen.Byte.Array[0, 500].Seeded().SampleAsync(async bytes =>
        {
            var (read, reader) = await ReadAll(new MemoryStream(bytes));
            Assert.Equal(reader.Position, LinkedBlocks.File(read).Length);
            Assert.Equal(reader.Position == bytes.Length, reader.Fault is null);
            Assert.False(await reader.Read(CancellationToken.None));
        });

    [Fact]
    public async Task A_wrong_length_allocates_at_most_twice_the_data()
    {
        byte[] file = [.. BitConverter.GetBytes(Constants.MaxBlockLength), .. new byte[200_000]];
        var reader = new BlockFileReader(new MemoryStream(file));
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.False(await reader.Read(CancellationToken.None));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1_000_000);   // 128 Ki + 256 Ki of buffers, and some small objects
        Assert.True(reader.IsTorn);
    }

    [Fact]
    public async Task A_block_of_exactly_32_MiB_is_read()
    {
        byte[] file = [.. BitConverter.GetBytes(Constants.MaxBlockLength), .. new byte[Constants.MaxBlockLength]];
        var reader = new BlockFileReader(new MemoryStream(file));
        Assert.True(await reader.Read(CancellationToken.None));
        Assert.Equal(Constants.MaxBlockLength, reader.Current!.Value.Length);
    }

    private static async Task<(List<byte[]> Blocks, BlockFileReader Reader)> ReadAll(Stream file)
    {
        var reader = new BlockFileReader(file);
        var blocks = new List<byte[]>();
        while (await reader.Read(CancellationToken.None))
        {
            blocks.Add(reader.Current!.Value.ToArray());
        }

        return (blocks, reader);
    }
}
