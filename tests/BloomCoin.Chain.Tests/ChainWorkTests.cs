using System.Numerics;
using CsCheck;

namespace BloomCoin.Chain.Tests;

// spec/chain 8: work = sum of floor(2^256 / (target + 1))
public sealed class ChainWorkTests
{
    private static readonly ChainWork Most = new((BigInteger.One << 256) - 1);

    private static readonly Gen<ChainWork> Works = Gen.Byte.Array[ChainWork.Length].Select(bytes => ChainWork.FromBytes(bytes));

    [Fact]
    public void Stored_work_reads_back() => Works.Seeded().Sample(work => ChainWork.FromBytes(work.ToArray()) == work);

    [Fact]
    public void Stored_work_sorts_like_numbers() => Gen.Select(Works, Works).Seeded().Sample((left, right) =>
        Math.Sign(left.ToArray().AsSpan().SequenceCompareTo(right.ToArray())) == Math.Sign(left.CompareTo(right))
        && left < right == right > left
        && left <= right == right >= left);

    [Fact]
    public void Work_is_limited_to_the_largest_storable_value()
    {
        var hardest = CompactTarget.Work(CompactTarget.Encode(1));
        Assert.Equal(Most, hardest + hardest);
        Assert.Equal(Most, Most + hardest);
        Assert.Equal(32, (hardest + hardest).ToArray().Length);
    }

    [Fact]
    public void A_higher_difficulty_means_more_work() => Assert.True(CompactTarget.Work(0x1c3fffc0) > CompactTarget.Work(0x1d00ffff));
}
