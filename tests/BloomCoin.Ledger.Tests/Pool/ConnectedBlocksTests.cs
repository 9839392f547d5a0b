using System.Reflection;
using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>The mempool reads new blocks in pieces, because a block has up to 32 MiB.</summary>
public sealed class ConnectedBlocksTests : IAsyncLifetime
{
    private readonly TestBranch _branch = TestBranch.FromGenesis().Extend(ConnectedBlocks.MaxBlocks + 5, nonce: 1);
    private WriterScene _scene = null!;

    public async ValueTask InitializeAsync()
    {
        _scene = await WriterScene.Start();
        await _scene.Writer.Append(_branch.Batch(1));
    }

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]
    public async Task A_piece_is_read_only_after_the_previous_one_was_processed()
    {
        var store = SmallPieces.Around(_scene.Store, out var reads);
        var connected = new ConnectedBlocks(store);
        var handedOut = new List<Hash256>();
        await foreach (var block in connected.Read((await connected.Find(At(3), At(20)))!))
        {
            handedOut.Add(block.Hash);
            Assert.Equal(handedOut.Count, reads.Count);
        }

        Assert.Equal(_branch.Blocks.Skip(4).Take(17).Select(block => block.Hash), handedOut);
    }

    [Fact]
    public async Task Blocks_are_read_one_by_one_only_if_they_are_few_and_both_tips_are_stored()
    {
        var connected = new ConnectedBlocks(_scene.Store);
        Assert.Equal(ConnectedBlocks.MaxBlocks, (await connected.Find(At(0), At(ConnectedBlocks.MaxBlocks)))?.Count);
        Assert.Null(await connected.Find(At(0), At(ConnectedBlocks.MaxBlocks + 1)));
        Assert.Empty((await connected.Find(At(5), At(5)))!);
        Assert.Null(await connected.Find(At(6), At(5)));
        Assert.Null(await connected.Find(At(5) with { Hash = default }, At(7)));
        Assert.Null(await connected.Find(At(5), At(7), fork: -1));
        Assert.Equal(_branch.Blocks.Skip(4).Take(4).Select(block => block.Hash), await connected.Find(At(5), At(7), fork: 3));
        Assert.Null(await connected.Find(At(5), At(7) with { Hash = _branch.Blocks[8].Hash }));
    }

    private ChainTip At(int height) => new(_branch.Blocks[height].Hash, height, ChainWork.Zero);

    /// <summary>A store that returns one block per query, as with large blocks.</summary>
    public class SmallPieces : DispatchProxy
    {
        private readonly List<int> _reads = [];
        private IChainStore? _store;

        public static IChainStore Around(IChainStore store, out IReadOnlyCollection<int> reads)
        {
            var proxy = Create<IChainStore, SmallPieces>();
            var self = (SmallPieces)(object)proxy;
            (self._store, reads) = (store, self._reads);
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == nameof(IChainStore.ReadBlocks))
            {
                _reads.Add(((IReadOnlyList<Hash256>)args![0]!).Count);
                args[1] = 1L;
            }

            return targetMethod.Invoke(_store, args);
        }
    }
}
