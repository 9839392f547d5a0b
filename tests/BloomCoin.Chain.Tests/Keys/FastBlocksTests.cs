using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Chain.Tests.Keys;

// spec/fast-blocks 1
public sealed class FastBlocksTests
{
    private static readonly NetworkDefinition Usual = NetworkDefinition.Devnet with { Name = "shop", Quorum = 1 };

    [Fact]
    public void Each_time_in_the_range_survives_the_file_and_ends_the_input_of_the_identity()
    {
        byte[] before =
            [.. "BloomCoin network"u8, .. BitConverter.GetBytes(Usual.GenesisTime), 5, 0, 0, 0, 1, 0, 0, 0, .. Usual.Sealers[0].ToArray()];
        Assert.Equal(SHA256.HashData(before), Usual.ComputeIdentity().ToArray());
        for (var time = 100u; time <= 1000; time++)
        {
            var read = Parse((Usual with { MinBlockTimeMs = time }).ToJson());
            Assert.Equal(SHA256.HashData([.. before, .. BitConverter.GetBytes(time)]), read.ComputeIdentity().ToArray());
        }
    }

    [Theory, InlineData("99"), InlineData("1001"), InlineData("0.2"), InlineData("-200"), InlineData("\"200ms\"")]
    public void Another_value_is_refused_with_the_range(string value)
    {
        var json = (Usual with { MinBlockTimeMs = 200 }).ToJson().Replace(": 200,", $": {value},", StringComparison.Ordinal);
        Assert.Contains("100 to 1000 milliseconds", Assert.Throws<FormatException>(() => Parse(json)).Message);
    }

    [Fact]
    public void They_need_votes() => Assert.StartsWith(
        "quorum is missing",
        Assert.Throws<FormatException>(() => Parse((Usual with { MinBlockTimeMs = 200, Quorum = null }).ToJson())).Message);

    [Theory]
    [InlineData(200u, 0, null), InlineData(200u, 1, null), InlineData(200u, -1, Fault.TimestampNotLater)]
    [InlineData(null, 0, Fault.TimestampNotLater), InlineData(null, 1, Fault.UnexpectedDifficulty)]
    public void Only_a_fast_block_may_follow_at_once_with_the_easiest_difficulty(uint? time, int later, Fault? fault)
    {
        var network = ChainParameters.Sealed(Usual with { MinBlockTimeMs = time });
        var header = network.Genesis.Header with { PrevHash = network.GenesisHash, Timestamp = (uint)(Usual.GenesisTime + later) };
        var parent = HeaderWindow.FromGenesis(network.Genesis);
        Assert.Equal(fault, HeaderRules.Check(header, parent, network.Rules, DateTimeOffset.MaxValue)?.Fault);
    }

    private static NetworkDefinition Parse(string json) => NetworkDefinition.Parse(Encoding.UTF8.GetBytes(json));
}
