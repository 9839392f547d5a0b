using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Blocks;

/// <summary>A failover to a standby that had not received the last blocks.</summary>
public sealed class LostBlocksTests : IAsyncLifetime
{
    private readonly TestBranch _branch = TestBranch.FromGenesis().Extend(12, nonce: 1);
    private WriterScene _scene = null!, _standby = null!;

    public async ValueTask InitializeAsync()
    {
        (_scene, _standby) = (await WriterScene.Start(), await WriterScene.Start());
        await _scene.Writer.Append(_branch.Batch(1, 3));
        await _scene.Writer.Append(_branch.Batch(4, 7));
        await _standby.Writer.Append(_branch.Batch(1, 6));
    }

    public async ValueTask DisposeAsync()
    {
        await _scene.DisposeAsync();
        await _standby.DisposeAsync();
    }

    [Fact]
    public async Task Blocks_that_the_writer_has_in_memory_are_stored_again_and_the_chain_continues()
    {
        _scene.Calls.Standby = [_standby.Store];
        await _scene.Writer.CheckTip();
        Assert.Equal(_branch.Blocks[10].Hash, (await _standby.Store.ReadTip())!.Hash);
        Assert.Contains(_scene.Log, line => line.Text.StartsWith("Stored 4 blocks again", StringComparison.Ordinal));
        Assert.Equal(10, _scene.Published.Count);   // nobody has to know
        Assert.Equal(_branch.Tip, (await _scene.Writer.Append(_branch.Batch(11))).Tip.Hash);
    }

    [Fact]   // peers have them, or other sealers continue from there
    public async Task If_the_blocks_are_not_in_memory_the_chain_continues_from_what_is_left()
    {
        await _scene.Restart();
        _scene.Calls.Standby = [_standby.Store];
        await _scene.Writer.CheckTip();
        Assert.Equal((6, _branch.Blocks[6].Hash), (_scene.Writer.Tip.Height, _scene.Published.Last().Hash));
    }

    [Fact]
    public void Only_the_end_of_one_branch_is_kept_in_memory()
    {
        var newest = new NewestBlocks();
        var (first, other) = (TestBranch.FromGenesis().Extend(NewestBlocks.MaxKept + 5, nonce: 1), TestBranch.FromGenesis().Extend(2, nonce: 2));
        foreach (var block in first.Blocks.Skip(1)) newest.Add([Stored(block)]);
        Assert.Equal(NewestBlocks.MaxKept, newest.After(first.Blocks[5].Hash).Count);
        Assert.Empty(newest.After(first.Blocks[4].Hash));

        newest.Add([.. other.Blocks.Skip(1).Select(Stored)]);
        Assert.Equal(2, newest.After(other.Blocks[0].Hash).Count);
        Assert.Empty(newest.After(first.Blocks[50].Hash));
    }

    private static StoredBlock Stored(BloomCoin.Chain.Block block) => new(block, 0, default);
}
