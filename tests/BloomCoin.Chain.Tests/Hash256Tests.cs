using CsCheck;

namespace BloomCoin.Chain.Tests;

public sealed class Hash256Tests
{
    [Fact]
    public void A_hash_is_shown_in_the_order_in_which_its_bytes_are_stored() => Gen.Byte.Array[Hash256.Length].Seeded().Sample(bytes =>
    {
        var hash = new Hash256(bytes);
        Assert.Equal(Convert.ToHexStringLower(bytes), hash.ToString());
        Assert.Equal(bytes, hash.ToArray());
        Assert.Equal(hash, Hash256.Parse(hash.ToString()));
        Assert.Equal(hash.GetHashCode(), Hash256.Parse(hash.ToString()).GetHashCode());
    });

    [Theory, InlineData(8, 16), InlineData(0, 4), InlineData(24, 28), InlineData(0, 16)]
    public void Addresses_that_a_payer_has_made_alike_do_not_share_a_hash_code(int one, int other)
    {
        var codes = Enumerable.Range(0, 1000).Select(number =>
        {
            var bytes = new byte[Hash256.Length];
            BitConverter.GetBytes(number).CopyTo(bytes, one);
            BitConverter.GetBytes(number).CopyTo(bytes, other);
            return new Hash256(bytes).GetHashCode();
        });
        Assert.InRange(codes.Distinct().Count(), 990, 1000);
    }

    [Theory, InlineData(""), InlineData("00"), InlineData("zz63c5e07a79be7a693111e0680f12dc2da17d795b736acccea06c0db3788e49")]
    public void Any_other_text_is_not_a_hash(string text)
    {
        Assert.False(Hash256.TryParse(text, out var hash));
        Assert.True(hash.IsZero);
        Assert.Throws<FormatException>(() => Hash256.Parse(text));
    }

    [Fact]
    public void Hashes_are_joined_and_split_in_their_order()
    {
        byte[] bytes = [.. Enumerable.Range(0, 3 * Hash256.Length).Select(index => (byte)index)];
        Assert.Equal(bytes.Chunk(Hash256.Length).Select(one => new Hash256(one)), Hash256.Split(bytes));
        Assert.Equal(bytes, Hash256.Join(Hash256.Split(bytes)));
    }

    [Fact]
    public void Hashes_that_differ_in_one_bit_differ() =>
        Gen.Select(Gen.Byte.Array[Hash256.Length], Gen.Int[0, 255]).Seeded().Sample((bytes, bit) =>
        {
            var hash = new Hash256(bytes);
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            return hash != new Hash256(bytes) && !hash.Equals((object)new Hash256(bytes));
        });
}
