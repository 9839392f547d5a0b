using BloomCoin.Node.Configuration;
using CsCheck;

namespace BloomCoin.Node.Tests.Configuration;

/// <summary>The edit distance that finds the suggestion for a mistyped key.</summary>
public sealed class EditDistanceTests
{
    private static readonly Gen<string> Words = Gen.String[Gen.Char["abcde"], 0, 12];

    [Theory]
    [InlineData("", "", 0)]
    [InlineData("Listen", "Lisen", 1)]
    [InlineData("Listen", "Listne", 2)]
    [InlineData("kitten", "sitting", 3)]
    [InlineData("", "Listen", 6)]
    public void It_counts_inserted_deleted_and_replaced_letters(string one, string other, int expected) =>
        Assert.Equal(expected, EditDistance.Between(one, other));

    [Fact]
    public void Case_is_ignored() => Assert.Equal(0, EditDistance.Between("siloPORT", "SiloPort"));

    [Fact]
    public void It_is_zero_only_for_equal_words() =>
        Gen.Select(Words, Words).Seeded().Sample((one, other) =>
            (EditDistance.Between(one, other) == 0) == string.Equals(one, other, StringComparison.Ordinal));

    [Fact]
    public void It_is_symmetric() =>
        Gen.Select(Words, Words).Seeded().Sample((one, other) => EditDistance.Between(one, other) == EditDistance.Between(other, one));

    [Fact]
    public void The_triangle_inequality_holds() => Gen.Select(Words, Words, Words).Seeded().Sample((one, between, other) =>
        EditDistance.Between(one, other) <= EditDistance.Between(one, between) + EditDistance.Between(between, other));

    [Fact]
    public void It_is_between_the_difference_of_the_lengths_and_the_longer_length() =>
        Gen.Select(Words, Words).Seeded().Sample((one, other) =>
            EditDistance.Between(one, other) <= Math.Max(one.Length, other.Length)
            && EditDistance.Between(one, other) >= Math.Abs(one.Length - other.Length));
}
