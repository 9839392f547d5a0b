using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Ledger.Tests.Blocks;

/// <summary>spec/networks 1.5: a changed definition holds for the next block, and earlier verdicts do not outlive it.</summary>
public sealed class ChangedDefinitionTests : IAsyncLifetime
{
    private readonly PrivateKey[] _keys = [.. Enumerable.Range(0, 4).Select(_ => PrivateKey.Generate())];
    private readonly ChainParameters _network;
    private WriterScene _scene = null!;

    public ChangedDefinitionTests() => _network = ChainParameters.Sealed(
        new NetworkDefinition("changed", GenesisTime: 1_735_689_600, BlockTime: 5, [.. _keys.Take(3).Select(key => key.Address)], Changes: [], Seeds: []));

    public async ValueTask InitializeAsync() => _scene = await WriterScene.Start(_network);

    public async ValueTask DisposeAsync()
    {
        await _scene.DisposeAsync();
        foreach (var key in _keys) key.Dispose();
    }

    [Fact]
    public async Task A_block_of_a_new_sealer_is_refused_until_the_definition_has_it()
    {
        var first = Next(Genesis, 0);
        var second = Next(Genesis.After(first), 3);
        Assert.Null((await Offer(first)).Refusal);
        var refusal = (await Offer(second)).Refusal!;
        Assert.Equal((RefusalKind.UnknownSealer, $"{_keys[3].Address} is not a sealer at height 2"), (refusal.Kind, refusal.Reason));

        _network.Redefine(_network.Definition! with { Changes = [new SealerChange(2, [_keys[3].Address])] });
        Assert.Equal(second.Hash, (await Offer(second)).Tip.Hash);
    }

    [Fact]   // the number of sealers decides how many others must come between two blocks of one
    public async Task A_condemned_block_is_judged_again()
    {
        var first = Next(Genesis, 0);
        var second = Next(Genesis.After(first), 0);
        await Offer(first);
        Assert.Equal(RefusalKind.Condemned, (await Offer(second)).Refusal!.Kind);
        Assert.Equal(0, _scene.Writer.FindCondemned(second.Hash.ToArray()));

        _network.Redefine(_network.Definition! with { Changes = [new SealerChange(2, [_keys[0].Address])] });
        Assert.Equal(-1, _scene.Writer.FindCondemned(second.Hash.ToArray()));
        Assert.Equal(second.Hash, (await Offer(second)).Tip.Hash);
    }

    [Fact]
    public void A_definition_of_another_network_is_not_taken_over()
    {
        var before = _network.Definition!;
        Assert.Throws<ArgumentException>(() => _network.Redefine(before with { BlockTime = 6 }));
        Assert.Throws<ArgumentException>(() => ChainParameters.Mainnet.Redefine(before));
        Assert.Same(before, _network.Definition);

        _network.Redefine(before with { Name = "renamed" });
        Assert.Equal("renamed", _network.Name);
    }

    private SealedBlocks.ChainEnd Genesis => new(_network.GenesisHash, 0, _network.Genesis.Header.Timestamp, _network.Genesis.Header.Difficulty);

    private Block Next(SealedBlocks.ChainEnd parent, int sealer) => SealedBlocks.Next(_network, parent, _keys[sealer], parent.Timestamp + 5);

    private Task<AppendReport> Offer(Block block)
    {
        var batch = new BlockBatchBuilder();
        batch.Add(block.Bytes.Span);
        return _scene.Writer.Offer(batch.Build(), null);
    }
}
