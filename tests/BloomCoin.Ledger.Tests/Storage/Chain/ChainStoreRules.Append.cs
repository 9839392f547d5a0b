using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    [Fact, Trait("Needs", "Time")]
    public async Task The_reference_chain_is_read_back_byte_for_byte_after_a_restart()
    {
        var chain = TestChain.Reference;
        await Fill(chain);
        await Reopen();

        Assert.Equal(TestChain.Tip(chain[^1]), await Store.ReadTip());
        Assert.Equal(TestChain.Headers(chain), await Store.ReadHeaders(0, chain.Count));
        Assert.Equal(chain.Select(block => block.Bytes.ToArray()), await Store.ReadBlocks(TestChain.Hashes(chain), long.MaxValue));
    }

    [Fact]   // IChainStore.Append: compare and swap
    public async Task An_append_to_an_old_tip_fails_and_stores_nothing()
    {
        var chain = TestChain.New(10);
        await Fill(chain);
        var late = TestChain.Extend(chain[4], 3, seed: 2);

        Assert.False(await Store.Append(TestChain.Tip(chain[4]), late));
        Assert.False(await Store.Append(null, TestChain.New(3, seed: 3)));

        Assert.Equal(TestChain.Tip(chain[^1]), await Consistency.Check(Store));
        Assert.Null(await Store.FindHeader(late[0].Hash));
    }

    [Fact]
    public async Task An_append_to_an_empty_store_fails_if_it_expects_a_tip()
    {
        var chain = TestChain.New(10);

        Assert.False(await Store.Append(TestChain.Tip(chain[4]), chain[5..]));
        Assert.Null(await Consistency.Check(Store));
    }

    [Fact]   // the store decides between concurrent writers
    public async Task Exactly_one_of_several_writers_on_the_same_tip_succeeds()
    {
        var (beside, connections) = OpenBeside();
        await using var _ = connections;
        using var writerOfBeside = beside as IDisposable;
        ChainTip? tip = null;
        for (var round = 0; round < 60; round++)
        {
            var offers = Enumerable.Range(0, 4).Select(writer => TestChain.Extend(tip, 1 + writer, seed: 4 * round + writer)).ToList();
            var won = await Task.WhenAll(offers.Select((blocks, writer) => (writer % 2 == 0 ? Store : beside).Append(tip, blocks)));

            var winner = offers[Array.IndexOf(won, true)];
            Assert.Single(won, wins => wins);
            tip = TestChain.Tip(winner[^1]);
            Assert.Equal(tip, await Store.ReadTip());
        }

        Assert.Equal(tip, await Consistency.Check(beside));
    }

    [Fact]
    public async Task Blocks_of_a_stored_branch_can_be_appended()
    {
        var chain = TestChain.New(20);
        await Fill(chain[..10]);
        await Store.StoreBranch(chain[10..15]);

        Assert.True(await Store.Append(TestChain.Tip(chain[9]), chain[10..]));

        Assert.Equal(TestChain.Tip(chain[^1]), await Consistency.Check(Store));
    }

    [Fact]
    public async Task Appending_blocks_that_do_not_extend_the_expected_tip_throws()
    {
        var chain = TestChain.New(10);
        await Fill(chain[..5]);
        var tip = TestChain.Tip(chain[4]);

        await Assert.ThrowsAsync<ArgumentException>(() => Store.Append(tip, []));
        await Assert.ThrowsAsync<ArgumentException>(() => Store.Append(tip, chain[6..]));
        await Assert.ThrowsAsync<ArgumentException>(() => Store.Append(tip, [chain[5], chain[7]]));
        await Assert.ThrowsAsync<ArgumentException>(() => Store.Append(tip, [chain[5] with { Height = 7 }]));
        await Assert.ThrowsAsync<ArgumentException>(() => Store.Append(null, chain[1..]));

        Assert.Equal(tip, await Consistency.Check(Store));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task Large_and_small_blocks_are_stored_in_the_same_way()
    {
        var small = TestChain.New(1)[0];
        var outputs = Enumerable.Range(0, 27_000).Select(i => new TransactionOutput((ulong)i, small.Hash)).ToList();
        var wide = Transaction.Create([new(new OutPoint(default, 1), default)], outputs);
        var big = TestChain.Link(TestChain.Tip(small), Block.Create(small.Block.Header with { PrevHash = small.Hash }, small.Block.Certificate, [wide]));

        await Fill([small, big]);

        Assert.True(big.Bytes.Length > 1 << 20);
        Assert.Collection(
            await Store.ReadBlocks([small.Hash, big.Hash], long.MaxValue), read => Assert.Equal(small.Bytes.Span, read!), read => Assert.Equal(big.Bytes.Span, read!));
        Assert.Equal(27_000, (await Coins.ReadSupply()).Outputs);
    }
}
