using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Blocks;

/// <summary>Memory that remote peers can fill with orphans and condemned blocks is bounded.</summary>
public sealed class RememberedBlocksTests
{
    [Fact]
    public void Orphans_are_bounded_in_number_and_the_oldest_are_evicted()
    {
        var orphans = new OrphanBlocks();
        var branch = TestBranch.FromGenesis().Extend(OrphanBlocks.MaxKept + 10, nonce: 1);
        foreach (var block in branch.Blocks.Skip(2)) orphans.Add(CandidateBlock.Judge(block.Bytes, TestBranch.Parameters.Rules));

        Assert.Equal(OrphanBlocks.MaxKept, orphans.Count);
        Assert.Empty(orphans.TakeChildren(branch.Blocks[1].Hash));
        Assert.Single(orphans.TakeChildren(branch.Blocks[^2].Hash));
        Assert.Equal(OrphanBlocks.MaxKept - 1, orphans.Count);
    }

    [Fact]
    public void An_orphan_is_stored_once_and_an_invalid_one_is_not_stored()
    {
        var orphans = new OrphanBlocks();
        var block = TestBranch.FromGenesis().Extend(2, nonce: 1).Blocks[2];
        orphans.Add(CandidateBlock.Judge(block.Bytes, TestBranch.Parameters.Rules));
        orphans.Add(CandidateBlock.Judge(block.Bytes.ToArray(), TestBranch.Parameters.Rules));
        orphans.Add(CandidateBlock.Judge(block.Bytes[..^1], TestBranch.Parameters.Rules));
        Assert.Equal(1, orphans.Count);
    }

    [Fact]
    public void Condemned_hashes_are_bounded_and_the_oldest_are_evicted()
    {
        var condemned = new RecentSet<Hash256>(Refusals.MaxCondemned);
        for (var i = 0; i <= Refusals.MaxCondemned; i++) condemned.Add(Hash(i));

        Assert.False(condemned.Contains(Hash(0)));
        Assert.True(condemned.Contains(Hash(1)));
        Assert.True(condemned.Contains(Hash(Refusals.MaxCondemned)));
    }

    private static Hash256 Hash(int number)
    {
        var bytes = new byte[Hash256.Length];
        BitConverter.TryWriteBytes(bytes, number);
        return new Hash256(bytes);
    }
}
