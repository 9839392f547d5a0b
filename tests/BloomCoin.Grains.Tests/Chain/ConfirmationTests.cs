using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>How many sealers have confirmed a block (spec/networks 2.7). In the tests, each letter is the sealer of a block.</summary>
public sealed class ConfirmationTests
{
    private static readonly BlockOutline Genesis = new(ChainParameters.Devnet.Genesis.Bytes[..BlockHeader.Length].ToArray(), 0, 0, default);

    [Theory]
    [InlineData("abc", "a", "1")]
    [InlineData("abc", "abcab", "33321")]
    [InlineData("abc", "ababab", "222221")]   // c does not run
    [InlineData("a", "aaa", "111")]
    [InlineData("abcd", "abcdabc", "4444321")]
    public async Task A_block_is_confirmed_by_the_sealers_of_itself_and_of_the_blocks_after_it(string sealers, string chain, string expected)
    {
        var blocks = await List(Network(sealers), chain, start: 1, count: 1000);
        Assert.Equal(expected, string.Concat(blocks.Select(block => block.Confirmations!.Sealers)));
        Assert.All(blocks, block => Assert.Equal(sealers.Length, block.Confirmations!.Total));
        Assert.Equal(chain.Select(Key), blocks.Select(block => block.Sealer!.Value));
    }

    [Fact]
    public async Task A_page_counts_the_blocks_after_it_too()
    {
        var block = Assert.Single(await List(Network("abc"), "abc", start: 1, count: 1));
        Assert.Equal((3, 3), (block.Confirmations!.Sealers, block.Confirmations.Total));
    }

    [Fact]
    public async Task Only_the_next_200_blocks_are_read()
    {
        var chain = string.Concat(Enumerable.Repeat("ab", 110)) + "c";
        Assert.Equal(2, Assert.Single(await List(Network("abc"), chain, start: 1, count: 1)).Confirmations!.Sealers);
        Assert.Equal(3, Assert.Single(await List(Network("abc"), chain, start: 30, count: 1)).Confirmations!.Sealers);
    }

    [Fact]   // c was replaced by d, so four different sealers follow block 1
    public async Task There_are_never_more_confirmations_than_sealers()
    {
        var network = Network("abc") with { Changes = [new SealerChange(4, [.. "abd".Select(Key)])] };
        Assert.Equal([3, 3, 3, 3, 2, 1], (await List(network, "abcdab", start: 1, count: 1000)).Select(block => block.Confirmations!.Sealers));
    }

    [Fact]   // the owner of c, cut off with its new key d, is one sealer and not two
    public async Task Only_keys_that_are_sealers_at_the_height_of_a_block_confirm_it()
    {
        var network = Network("abc") with { Changes = [new SealerChange(3, [.. "abd".Select(Key)])] };
        Assert.Equal([true, false, false], (await List(network, "acd", start: 1, count: 9)).Select(block => block.Confirmations!.IsFinal));
    }

    [Fact]   // no old sealer can confirm block 2 any more
    public async Task A_block_before_a_final_one_is_final()
    {
        var network = Network("abc") with { Changes = [new SealerChange(3, [.. "def".Select(Key)])] };
        Assert.Equal([2, 2, 2, 1], (await List(network, "abde", start: 1, count: 9)).Select(block => block.Confirmations!.Sealers));
    }

    [Fact]
    public async Task The_genesis_block_and_the_blocks_of_mainnet_have_no_sealer()
    {
        var genesis = (await List(Network("a"), "aa", start: 0, count: 2))[0];
        Assert.Equal((null, null), (genesis.Sealer, genesis.Confirmations));
        Assert.All(await List(ChainParameters.Mainnet, "abc", start: 0, count: 4), block => Assert.Equal((null, null), (block.Sealer, block.Confirmations)));
    }

    private static NetworkDefinition Network(string sealers) => NetworkDefinition.Devnet with { Sealers = [.. sealers.Select(Key)] };

    private static Hash256 Key(char sealer) => DoubleSha256.Of([(byte)sealer]);

    private static Task<BlockSummary[]> List(NetworkDefinition network, string chain, int start, int count) =>
        List(ChainParameters.Sealed(network), chain, start, count);

    private static Task<BlockSummary[]> List(ChainParameters network, string chain, int start, int count)
    {
        var store = DispatchProxy.Create<IChainStore, OutlineStore>();
        ((OutlineStore)store).Chain = [Genesis, .. chain.Select(sealer => Genesis with { Sealer = Key(sealer) })];
        return new BlockQueries(store, null!, null!, network, null!).ListBlocks(start, count);
    }
}

/// <summary>A store that has only summaries of blocks.</summary>
public class OutlineStore : DispatchProxy
{
    public IReadOnlyList<BlockOutline> Chain { get; set; } = [];

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => (targetMethod?.Name, args) switch
    {
        (nameof(IChainStore.ReadOutlines), [int start, int count, ..]) => Task.FromResult<IReadOnlyList<BlockOutline>>([.. Chain.Skip(start).Take(count)]),
        _ => throw new NotSupportedException(targetMethod?.Name),
    };
}
