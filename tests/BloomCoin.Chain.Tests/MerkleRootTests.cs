using BloomCoin.Chain.Tests.Vectors;
using CsCheck;

namespace BloomCoin.Chain.Tests;

// spec/chain 5
public sealed class MerkleRootTests
{
    private static readonly Gen<Hash256[]> Leaves =
        Gen.Byte.Array[Hash256.Length].Select(bytes => new Hash256(bytes)).Array[0, 70];

    [Fact]
    public void The_root_matches_the_recursive_definition() => Leaves.Seeded().Sample(leaves =>
        MerkleRoot.Compute(leaves, out _) == Recursive(leaves));

    [Fact]
    public void Each_path_of_a_tree_leads_to_the_root() => Leaves.Seeded().Sample(leaves =>
    {
        var tree = new MerkleTree(leaves = [.. leaves.Distinct()]);
        Assert.Equal(Recursive(leaves), tree.Root);
        Assert.All(leaves, (leaf, index) => Assert.Equal(tree.Root, MerklePath.FindRoot(leaf, index, tree.PathOf(index))));
        Assert.Throws<ArgumentOutOfRangeException>(() => tree.PathOf(leaves.Length));
    });

    [Fact]   // so that a gateway can keep the trees of a million payments
    public void The_tree_of_a_large_block_takes_little_more_than_its_txids()
    {
        var txids = Enumerable.Range(0, 5001).Select(number => DoubleSha256.Of(BitConverter.GetBytes(number))).ToArray();
        var tree = new MerkleTree(txids);
        Assert.InRange(tree.Bytes, 32 * txids.Length, 37 * txids.Length);
        Assert.All(txids[^40..], txid =>
            Assert.Equal(tree.Root, MerklePath.FindRoot(txid, tree.IndexOf(txid), tree.PathOf(tree.IndexOf(txid)))));
    }

    [Fact]
    public void Computing_the_root_does_not_change_the_leaves() => Leaves.Seeded().Sample(leaves =>
    {
        var before = leaves.ToArray();
        MerkleRoot.Compute(leaves, out _);
        Assert.Equal(before, leaves);
    });

    [Theory]   // CVE-2012-2459: a tail that fills up a level can be repeated without changing the root
    [InlineData(3, 1), InlineData(5, 1), InlineData(6, 2), InlineData(7, 1), InlineData(10, 2), InlineData(12, 4), InlineData(20, 4)]
    public void A_repeated_tail_keeps_the_root_but_is_detected(int count, int tail)
    {
        var leaves = Enumerable.Range(0, count).Select(i => new Hash256(Enumerable.Repeat((byte)i, Hash256.Length).ToArray())).ToArray();
        var root = MerkleRoot.Compute(leaves, out var honest);
        var same = MerkleRoot.Compute([.. leaves, .. leaves[^tail..]], out var repeated);

        Assert.Equal(root, same);
        Assert.False(honest);
        Assert.True(repeated);
    }

    [Fact]
    public void Equal_leaves_in_different_pairs_do_not_count_as_a_repeated_tail()
    {
        Hash256 a = Mutation.Original.Hash, b = Mutation.Original.Header.MerkleRoot;
        MerkleRoot.Compute([a, b, b, a], out var repeats);
        Assert.False(repeats);
    }

    private static Hash256 Recursive(Hash256[] level)
    {
        if (level.Length <= 1)
            return level.FirstOrDefault();
        return Recursive([.. level.Chunk(2).Select(pair => DoubleSha256.Of([.. pair[0].ToArray(), .. pair[^1].ToArray()]))]);
    }
}
