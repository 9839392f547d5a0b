using System.Text;
using System.Text.Json;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Rules;
using BloomCoin.Chain.Tests.Vectors;
using CsCheck;

namespace BloomCoin.Chain.Tests;

/// <summary>spec/chain 4.4: marks, and the rule that a branch has each claim once.</summary>
public sealed class ClaimTests
{
    private static readonly NetworkDefinition Without = NetworkDefinition.Devnet with { Name = "shop", HasClaims = false };

    private static readonly NetworkDefinition FromTen = Without with { Changes = [new(10, Without.Sealers) { AddsClaims = true }] };

    [Fact]
    public void The_marks_of_the_vectors_are_recognised() => Assert.All(ChainVectors.Claims.GetProperty("marks").EnumerateArray(), one =>
        Assert.Equal(
            (one.GetProperty("name").GetString(), one.GetProperty("digest").GetString()),
            Mark.Of(Read(one.GetProperty("bytes"))) is { } mark ? (Mark.ToText(mark.Name), Mark.ToText(mark.Digest)) : (null, null)));

    [Theory, InlineData(9, false), InlineData(10, true)]
    public void From_the_height_of_the_rule_no_block_repeats_a_claim_of_its_own_or_of_an_earlier_block(int height, bool hasRule)
    {
        var (rules, first) = (ChainParameters.Sealed(FromTen).Rules, Read(ChainVectors.Claims.GetProperty("first")));
        foreach (var vector in ChainVectors.Claims.GetProperty("second").EnumerateArray())
        {
            var second = Read(vector.GetProperty("bytes"));
            Fault? expected = hasRule && vector.GetProperty("repeats").GetBoolean() ? Fault.AlreadyClaimed : null;
            Assert.Equal(expected, Check(Coins(), height, first, second));

            var (branch, earlier) = (Coins(), Coins().Above());
            Assert.Null(Check(earlier, 1, first));
            Assert.Equal(expected, Check(earlier.Above(), height, second));
            Assert.Null(Check(earlier = branch.Above(), 1, first));
            branch.Absorb(earlier);
            Assert.Equal(expected, Check(branch, height, second));
        }

        Fault? Check(CoinView coins, int at, params Transaction[] payments)
        {
            var genesis = ChainParameters.Devnet.Genesis;
            var block = Block.Create(genesis.Header, genesis.Certificate, [Transaction.CreateCoinbase(at, 0, default), .. payments]);
            return SpendingRules.Check(block, at, coins, [], rules)?.Fault;
        }
    }

    [Fact]
    public void A_mark_and_its_halves_survive_their_encodings() => Gen.ULong.Array[4].Seeded().Sample(numbers =>
    {
        var mark = new Mark(new UInt128(numbers[0], numbers[1]), new UInt128(numbers[2], numbers[3]));
        Assert.Equal(mark, Mark.Of([mark.ToOutput(), new(1, default)]));
        Assert.Equal(mark.ToOutput().Address.ToString(), Mark.ToText(mark.Name) + Mark.ToText(mark.Digest));
        Assert.True(Mark.TryParseHalf(Mark.ToText(mark.Name).ToUpperInvariant(), out var name) && name == mark.Name);
    });

    [Theory, InlineData(""), InlineData("1"), InlineData("000000000000000000000000000000001")]
    [InlineData("0000000000000000000000000000001\0"), InlineData("0x000000000000000000000000000001")]
    public void A_name_has_exactly_32_digits(string text) => Assert.False(Mark.TryParseHalf(text, out _));

    [Fact]
    public void The_amendment_of_the_vectors_adds_only_the_rule()
    {
        var vector = ChainVectors.Claims.GetProperty("amendment");
        var amendment = Amendment.Read(Convert.FromHexString(vector.GetProperty("bytes").GetString()!));
        Assert.Equal(new NetworkChange { AddsClaims = true }, amendment.Change);
        Assert.Equal(vector.GetProperty("id").GetString(), amendment.Id.ToString());
    }

    [Fact]
    public void A_file_says_from_which_height_the_rule_holds_and_keeps_its_identity()
    {
        NetworkDefinition[] all = [Without, Without with { HasClaims = true }, FromTen, NetworkDefinition.Devnet];
        var read = Array.ConvertAll(all, one => NetworkDefinition.Parse(Encoding.UTF8.GetBytes(one.ToJson())));
        Assert.Equal([null, 1, 10, 1], read.Select(one => one.ClaimsFrom));
        Assert.Single(read.DistinctBy(one => one.ComputeIdentity()));

        // Earlier versions refuse the field, and must go on reading these.
        Assert.DoesNotContain("claims", Without.ToJson() + NetworkDefinition.Devnet.ToJson(), StringComparison.Ordinal);
        var denied = Encoding.UTF8.GetBytes(FromTen.ToJson().Replace("true", "false", StringComparison.Ordinal));
        var refusal = Assert.Throws<FormatException>(() => NetworkDefinition.Parse(denied));
        Assert.Equal("changes[0].claims = false; accepted: true", refusal.Message);
    }

    private static CoinView Coins()
    {
        var coins = ChainVectors.Claims.GetProperty("coins").EnumerateArray().ToDictionary(
            one => one.GetProperty("output").GetString()!,
            one => new Coin(one.GetProperty("amount").GetUInt64(), Hash256.Parse(one.GetProperty("address").GetString()!), 0, false),
            StringComparer.Ordinal);
        return new CoinView(output => coins.TryGetValue(output.ToString(), out var coin) ? CoinState.Unspent(coin) : CoinState.Missing);
    }

    private static Transaction Read(JsonElement hex)
    {
        Assert.True(Transaction.TryParse(Convert.FromHexString(hex.GetString()!), out var transaction, out _));
        return transaction;
    }
}
