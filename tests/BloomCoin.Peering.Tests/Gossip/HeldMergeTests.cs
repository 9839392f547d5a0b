using BloomCoin.Peering.Gossip;
using CsCheck;

namespace BloomCoin.Peering.Tests.Gossip;

/// <summary>The digest that distinguishes merges.</summary>
public sealed class HeldMergeTests
{
    [Fact]
    public void Phases_that_differ_in_one_bit_have_different_digests() =>
        Gen.Select(Gen.Byte.Array[126], Gen.Int[0, (126 * 8) - 1]).Seeded().Sample((phases, bit) =>
        {
            var digest = HeldMerge.DigestOf(phases);
            Assert.Equal(digest, HeldMerge.DigestOf([.. phases]));
            phases[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotEqual(digest, HeldMerge.DigestOf(phases));
        });

    [Fact]   // a random collision is unlikely below 2^32 digests
    public void A_hundred_thousand_different_phases_have_different_digests()
    {
        var phases = new byte[126];
        var digests = new HashSet<ulong>();
        for (var number = 0; number < 100_000; number++)
        {
            BitConverter.TryWriteBytes(phases.AsSpan(number % 120), number);
            Assert.True(digests.Add(HeldMerge.DigestOf(phases)));
        }
    }
}
