using BloomCoin.Chain;
using BloomCoin.Peering.Gossip;

namespace BloomCoin.Peering.Tests.Gossip;

/// <summary>What a peer has is not announced to it.</summary>
public sealed class KnownHashesTests
{
    [Theory, InlineData(BlockSpread.MaxKnown), InlineData(1000)]
    public void The_newest_hashes_are_known(int limit)
    {
        var known = new KnownHashes(limit);
        for (var number = 0; number < 3 * limit; number++)
        {
            Assert.False(known.Contains(Hash(number)));
            Assert.True(known.Add(Hash(number)));
            Assert.False(known.Add(Hash(number).ToArray()));
        }

        Assert.All(Enumerable.Range(2 * limit, limit), number => Assert.True(known.Contains(Hash(number).ToArray())));
        Assert.False(known.Contains(Hash((2 * limit) - 1)));
    }

    [Fact]   // most connections are idle
    public void Nothing_is_allocated_before_the_first_hash()
    {
        var known = new KnownHashes(1000);
        var before = GC.GetAllocatedBytesForCurrentThread();
        known = new KnownHashes(1000);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 200);
        Assert.True(known.Add(Hash(1)));
    }

    private static Hash256 Hash(int number) => DoubleSha256.Of(BitConverter.GetBytes(number));
}
