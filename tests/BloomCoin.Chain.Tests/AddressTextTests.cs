using BloomCoin.Chain.Tests.Vectors;

namespace BloomCoin.Chain.Tests;

// spec/payments 1
public sealed class AddressTextTests
{
    private const string Lower = "f8ec1bcac79f0864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20";

    private static readonly IReadOnlyList<(string Lower, string Text)> Valid =
        [.. ChainVectors.Money.GetProperty("addresses").GetProperty("valid").EnumerateArray().Select(one => (one.GetProperty("lower").GetString()!, one.GetProperty("text").GetString()!))];

    [Fact]
    public void The_letters_of_an_address_are_those_of_the_vectors() =>
        Assert.All(Valid, one => Assert.Equal(one.Text, AddressText.Format(Hash256.Parse(one.Lower))));

    [Fact]
    public void An_address_is_read_in_lower_case_in_upper_case_and_with_its_letters() => Assert.All(Valid, one =>
    {
        foreach (var typed in (string[])[one.Lower, one.Lower.ToUpperInvariant(), one.Text])
        {
            Assert.True(AddressText.TryParsePayee(typed, out var address, out var fault), fault);
            Assert.Equal(one.Lower, address.ToString());
        }
    });

    [Fact]
    public void What_the_vectors_refuse_is_nobody_to_pay() => Assert.All(
        ChainVectors.Money.GetProperty("addresses").GetProperty("refused").EnumerateArray(),
        one => Assert.False(AddressText.TryParsePayee(one.GetProperty("text").GetString(), out _, out _), one.GetProperty("why").GetString()));

    [Theory]
    [InlineData("F0ec1bCAc79f0864e618e456fC0937A99840fCf7F0aB9335E312AE888c1C2d20", "is mistyped: its upper and lower case letters do not belong to its digits")]
    [InlineData("f8ec1bcac7a10864e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20", "is nobody's address: it is mistyped, or the hash of something else (no point of the curve)")]
    [InlineData("f8ec1bcac79f0866e618e456fc0937a99840fcf7f0ab9335e312ae888c1c2d20", "is nobody's address: it is mistyped, or the hash of something else (a point outside the prime-order subgroup)")]
    [InlineData("c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a", "is nobody's address: it is mistyped, or the hash of something else (a point of small order)")]
    [InlineData("f8ec1b", "is not an address of 64 hexadecimal digits")]
    public void The_message_says_which_check_failed(string typed, string expected)
    {
        Assert.False(AddressText.TryParsePayee(typed, out _, out var fault));
        Assert.StartsWith(expected, fault, StringComparison.Ordinal);
    }

    [Fact]   // half of all numbers are no point of the curve, and seven eighths of the points lie outside the subgroup
    public void Fifteen_of_sixteen_typing_mistakes_in_lower_case_are_noticed()
    {
        var mistakes = from place in Enumerable.Range(0, Lower.Length)
                       from digit in "0123456789abcdef"
                       where digit != Lower[place]
                       select $"{Lower[..place]}{digit}{Lower[(place + 1)..]}";
        Assert.InRange(mistakes.Where((_, i) => i % 3 == 0).Count(typed => AddressText.TryParsePayee(typed, out _, out _)), 5, 40);   // of 320
    }

    [Fact]   // as balances and blocks do
    public void A_look_up_accepts_what_cannot_be_paid() => Assert.True(AddressText.TryParse(new string('0', 64), out _, out _));
}
