using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The sealer g of seven has pushed 20 twins at height 1, each with a lower hash (spec/finality 2.1).</summary>
public sealed class TwinFloodTests : IAsyncLifetime
{
    private VotingScene _node = null!;
    private Block[] _twins = [];

    public async ValueTask InitializeAsync()
    {
        _node = await VotingScene.Start("abcdefg", quorum: 5);
        _twins = _node.MakeTwins(_node.Genesis, 'g', 20);
        foreach (var twin in _twins) await _node.Offer(twin);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task The_node_stores_three_and_has_the_evidence_and_still_takes_the_blocks_of_others()
    {
        Assert.Equal(_twins[..3], await FindStored(_twins));
        Assert.Equal(RefusalKind.NotNews, (await _node.Append(_twins[10])).Refusal?.Kind);
        Assert.Contains("bloom network propose --remove", await _node.Read(ConditionKind.SealerKeyTwice));
        Assert.Null((await _node.Offer(_node.Make(_node.Genesis, "b")[0])).Refusal);
    }

    [Theory, InlineData("b", true), InlineData("g", false)]
    public async Task A_vote_of_another_sealer_admits_a_twin(string voter, bool isAdmitted)
    {
        await _node.Prepare(_twins[10], voter);
        Assert.Equal(isAdmitted, (await _node.Offer(_twins[10])).Refusal is null);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_block_of_another_sealer_admits_the_twin_that_is_its_parent(bool isPushed)
    {
        var child = _node.Make(_twins[10], "b")[0];
        if (isPushed) await _node.Offer(child);
        var report = await (isPushed ? _node.Offer(_twins[10]) : _node.Append(_twins[10], child));
        Assert.Equal(child.Hash, report.Tip.Hash);
    }

    [Theory, InlineData("g", 3), InlineData("f", 5), InlineData("fg", 5)]
    public async Task Liars_that_build_on_the_twins_use_up_their_own_allowance(string liars, int stored)
    {
        foreach (var twin in _twins[3..10]) await _node.Append([twin, .. _node.Make(twin, liars)]);
        Assert.InRange((await FindStored(_twins)).Count, 3, stored);
    }

    [Fact]
    public async Task The_sync_can_bring_the_ancestors_of_a_committed_block_one_by_one()
    {
        var child = _node.Make(_twins[10], "b")[0];
        await _node.Commit(child, "bcdef");
        Assert.NotNull((await _node.Offer(_twins[11])).Refusal);
        await _node.Append(_twins[10]);
        await _node.Append(child);
        Assert.Equal(child.Hash, _node.State.Final.Hash);
    }

    [Fact]
    public async Task The_orphans_of_one_key_displace_no_orphan_of_another()
    {
        var (honest, hidden) = (_node.Make(_twins[0], "bc"), _node.Make(_twins[1], "d")[0]);
        await _node.Offer(honest[1]);
        foreach (var orphan in _node.MakeTwins(hidden, 'f', OrphanBlocks.MaxKept + 1)) await _node.Offer(orphan);
        Assert.Equal(honest[1].Hash, (await _node.Offer(honest[0])).Tip.Hash);
    }

    private ValueTask<List<Block>> FindStored(Block[] blocks) => blocks.ToAsyncEnumerable()
        .Where(async (block, cancellation) => await _node.Storage.Chain.FindHeader(block.Hash, cancellation) is not null).ToListAsync();
}
