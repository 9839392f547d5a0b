using System.Text;
using System.Text.Json;
using BloomCoin.Chain.Tests.Vectors;

namespace BloomCoin.Chain.Tests;

// spec/networks 1
public sealed class NetworkDefinitionTests
{
    private const string Key = "2f5a5996dec7862754b5478e00d5440de8eb4497f51d843cca66b551be5ef965";

    private const string Other = "9808e3da449463dae83dc1464e006af947a507de8c4c2f726d1b34855a01c7d5";

    /// <summary><see cref="Key"/> with a wrong last digit. No point of the curve has this number.</summary>
    private const string NoPoint = "2f5a5996dec7862754b5478e00d5440de8eb4497f51d843cca66b551be5ef960";

    /// <summary><see cref="Key"/> with letters of which one does not belong to its digits (spec/payments 1).</summary>
    private const string Mistyped = "2F5A5996Dec7862754b5478e00d5440DE8Eb4497f51d843CCa66b551Be5Ef965";

    private const string Zero = "0000000000000000000000000000000000000000000000000000000000000000";

    private static readonly string Example = $$"""
        {
          "name": "example",
          "genesisTime": 1767225600,
          "blockTime": 5,
          "sealers": ["{{Key}}"],
          "changes": [{ "height": 100, "sealers": ["{{Key}}", "{{Other}}"] }, { "height": 200, "sealers": ["{{Other}}"] }],
          "seeds": ["seed.example.org:8333"]
        }
        """;

    [Fact]
    public void The_identity_and_the_genesis_block_are_those_of_the_vectors()
    {
        var network = ChainVectors.Network.GetProperty("network");
        var definition = new NetworkDefinition(
            "example", network.GetProperty("genesisTime").GetUInt32(), network.GetProperty("blockTime").GetUInt32(),
            [.. network.GetProperty("sealers").EnumerateArray().Select(key => Hash256.Parse(key.GetString()))], [], []);

        Assert.Equal(network.Hash("identity"), definition.ComputeIdentity());
        Assert.Equal(network.Hex("genesis_header"), ChainParameters.Sealed(definition).Genesis.Bytes[..BlockHeader.Length].ToArray());
        Assert.Equal(network.Hash("genesis_hash"), ChainParameters.Sealed(definition).GenesisHash);
    }

    [Fact]
    public void Devnets_identity_and_genesis_hash_are_the_specified_ones()
    {
        Assert.Equal("56e59b3e628b51fae56c14f5270ee6a0ff854edf5e0a57edd7986dc1b1322cb3", NetworkDefinition.Devnet.ComputeIdentity().ToString());
        Assert.Equal("73552790ce122948b25b7eed4cb3ba668173cf795b97ae0dfcc2fe6a5a1a2aed", ChainParameters.Devnet.GenesisHash.ToString());
    }

    [Fact]
    public void A_file_is_read_and_written_without_loss()
    {
        var definition = Parse(Example);
        Assert.Equal(("example", 1_767_225_600u, 5u), (definition.Name, definition.GenesisTime, definition.BlockTime));
        Assert.Equal(["seed.example.org:8333"], definition.Seeds);
        Assert.Equal(definition.ToJson(), Parse(definition.ToJson()).ToJson());
        Assert.Equal(Parse(Example).ToJson(), definition.ToJson());
    }

    public static TheoryData<string, byte[]> Saved => new()
    {
        { "UTF-8 with a byte order mark", [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Example)] },
        { "UTF-16", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Example)] },
        { "UTF-16 of other machines", [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(Example)] },
        { "line ends of Windows", Encoding.UTF8.GetBytes(Example.ReplaceLineEndings("\r\n")) },
        { "comments", Encoding.UTF8.GetBytes("// ours\n" + Example.Replace("5,", "5, /* seconds */", StringComparison.Ordinal)) },
        { "trailing commas", Encoding.UTF8.GetBytes(Example.Replace("]", ",]", StringComparison.Ordinal)) },
        { "blanks around values", Encoding.UTF8.GetBytes(Example.Replace(": \"", ": \" ", StringComparison.Ordinal).Replace("\"]", " \"]", StringComparison.Ordinal)) },
        { "capital digits", Encoding.UTF8.GetBytes(Example.Replace(Key, Key.ToUpperInvariant(), StringComparison.Ordinal)) },
    };

    [Theory, MemberData(nameof(Saved))]
    public void How_an_editor_saves_a_file_does_not_matter(string how, byte[] file)
    {
        Assert.NotEmpty(how);
        Assert.Equal(Parse(Example).ToJson(), NetworkDefinition.Parse(file).ToJson());
    }

    [Theory, InlineData(1, 1), InlineData(99, 1), InlineData(100, 2), InlineData(199, 2), InlineData(200, 1), InlineData(int.MaxValue, 1)]
    public void A_change_replaces_the_sealers_from_its_height_on(int height, int sealers) => Assert.Equal(sealers, Parse(Example).SealersAt(height).Count);

    [Fact]
    public void Changes_seeds_and_the_order_of_sealers_do_not_change_the_identity()
    {
        var definition = Parse(Example) with { Sealers = [Hash256.Parse(Key), Hash256.Parse(Other)] };
        var same = definition with { Name = "renamed", Sealers = [Hash256.Parse(Other), Hash256.Parse(Key)], Changes = [], Seeds = [] };
        Assert.Equal(definition.ComputeIdentity(), same.ComputeIdentity());
        Assert.NotEqual(definition.ComputeIdentity(), (definition with { BlockTime = 6 }).ComputeIdentity());
    }

    [Theory]
    [InlineData("\"example\"", "\"Example\"", "name = \"Example\"; accepted: 1 to 32 of a-z, 0-9 and -")]
    [InlineData("\"example\"", "\"mainnet\"", "name = \"mainnet\"; accepted: a name that is not built in")]
    [InlineData("\"example\"", "\"\\u001b[31m\"", "name = \"\\u001b[31m\"; accepted")]
    [InlineData("\"example\"", "null", "name = null; accepted")]
    [InlineData("\"blockTime\": 5", "\"blockTime\": 1", "blockTime = 1; accepted: 2 to 3600 seconds")]
    [InlineData("\"blockTime\": 5", "\"blockTime\": \"5\"", "blockTime = \"5\"; accepted: 2 to 3600 seconds, as a whole number")]
    [InlineData("\"blockTime\": 5", "\"blockTime\": 5.0", "blockTime = 5.0; accepted: 2 to 3600 seconds, as a whole number")]
    [InlineData("\"blockTime\": 5,", "", "blockTime is missing")]
    [InlineData("\"blockTime\": 5,", "\"blockTime\": 5, \"blockTime\": 6,", "blockTime is there twice")]
    [InlineData("\"blockTime\": 5,", "\"blockTime\": 5", "line 5 is not valid JSON")]
    [InlineData("\"seeds\"", "\"seed\"", "seed is not a field; accepted: name, genesisTime, blockTime, sealers, changes, seeds")]
    [InlineData("\"height\": 200", "\"hight\": 200", "changes[1].hight is not a field; accepted: height, sealers, reward")]
    [InlineData("seed.example.org:8333", "http://localhost:8333", "seeds[0] = \"http://localhost:8333\"; accepted: a host")]
    [InlineData("1767225600", "-1", "genesisTime = -1; accepted: 0 to 4294967295 seconds since 1970")]
    [InlineData("1767225600", "1767225600000", "genesisTime = 1767225600000; accepted: 0 to 4294967295 seconds since 1970")]
    [InlineData("\"height\": 200", "\"height\": 100", "changes[1].height = 100; accepted: heights above 1, in ascending order")]
    [InlineData("[\"" + Key + "\"],\n", "[],\n", "sealers = 0 keys; accepted: 1 to 100 keys")]
    [InlineData("[\"" + Key + "\"],\n", "[\"" + Key + "\", \"" + Key + "\"],\n", "sealers = " + Key + " twice; accepted: distinct keys")]
    [InlineData("[\"" + Key + "\"],\n", "[\"key\"],\n", "sealers[0] = \"key\"; accepted: an Ed25519 public key in 64 hexadecimal digits")]
    [InlineData("[\"" + Key + "\"],\n", "[\"" + NoPoint + "\"],\n", "sealers[0] = \"" + NoPoint + "\"; accepted: an Ed25519 public key")]
    [InlineData("[\"" + Key + "\"],\n", "[\"" + Mistyped + "\"],\n", "sealers[0] = \"" + Mistyped + "\"; accepted: an Ed25519 public key")]
    [InlineData("[\"" + Key + "\"],\n", "[\"" + Zero + "\"],\n", "sealers[0] = \"" + Zero + "\"; accepted: an Ed25519 public key")]
    public void A_mistake_is_named_with_what_is_accepted(string part, string mistake, string expected)
    {
        var json = Example.ReplaceLineEndings("\n");
        Assert.Contains(part, json, StringComparison.Ordinal);
        Assert.Contains(expected, Assert.Throws<FormatException>(() => Parse(json.Replace(part, mistake, StringComparison.Ordinal))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Coins_are_part_of_the_identity_and_of_the_genesis_transaction() => Assert.All(ChainVectors.Money.GetProperty("networks").EnumerateArray(), vector =>
    {
        var (start, allocations) = (ChainVectors.Money.GetProperty("base"), vector.GetProperty("allocations").EnumerateArray());
        var network = ChainParameters.Sealed(new NetworkDefinition(
            "example", start.GetProperty("genesisTime").GetUInt32(), start.GetProperty("blockTime").GetUInt32(),
            [.. start.GetProperty("sealers").EnumerateArray().Select(key => Hash256.Parse(key.GetString()))], [], [])
        {
            Reward = vector.GetProperty("reward").GetUInt64(),
            Allocations = [.. allocations.Select(one => new TransactionOutput(one.GetProperty("units").GetUInt64(), one.Hash("address")))],
        });

        Assert.Equal(vector.Hash("identity"), network.Definition!.ComputeIdentity());
        Assert.Equal(vector.Hash("genesis_hash"), network.GenesisHash);
        if (!vector.TryGetProperty("genesis_txid", out _)) Assert.Null(network.GenesisTransaction);
        else Assert.Equal((vector.Hash("genesis_txid"), vector.GetProperty("genesis_transaction").GetString()), (network.GenesisTransaction!.Id, Convert.ToHexStringLower(network.GenesisTransaction.Bytes.Span)));
    });

    [Fact]
    public void What_a_definition_says_about_its_coins_is_read_and_written_without_loss()
    {
        var definition = Parse(WithCoins("""
            "reward": 2.5, "idleTime": 300, "symbol": "SHOP",
            "allocations": [{ "address": "KEY", "amount": 1e6 }, { "address": "KEY", "amount": "0.00000001" }],
            "changes": [{ "height": 10, "reward": 0 }, { "height": 20, "sealers": ["OTHER"] }, { "height": 30, "sealers": ["OTHER"], "reward": "1000" }]
            """));

        Assert.Equal((250_000_000ul, 300u, "SHOP"), (definition.Reward, definition.IdleTime, definition.Symbol));
        Assert.Equal([new(100_000_000_000_000, Hash256.Parse(Key)), new(1, Hash256.Parse(Key))], definition.Allocations);
        Assert.Equal([250_000_000ul, 250_000_000, 0, 0, 100_000_000_000], ((int[])[1, 9, 10, 29, 30]).Select(height => definition.RewardAt(height)!.Value));
        Assert.Equal([Key, Key, Other, Other], ((int[])[9, 19, 20, 30]).Select(height => definition.SealersAt(height).Single().ToString()));
        Assert.Equal(definition.ToJson(), Parse(definition.ToJson()).ToJson());
        Assert.Contains("\"amount\": 1000000\n", definition.ToJson().ReplaceLineEndings("\n"), StringComparison.Ordinal);
    }

    [Fact]   // a file with fields that they do not know is refused by older nodes
    public void A_definition_that_says_nothing_about_its_coins_is_written_as_before() => Assert.Equal(
        ["name", "genesisTime", "blockTime", "sealers", "changes", "seeds"], JsonDocument.Parse(Parse(Example).ToJson()).RootElement.EnumerateObject().Select(field => field.Name));

    [Fact]
    public void A_new_reward_for_a_running_network_does_not_change_its_identity()
    {
        var definition = Parse(Example);
        var changed = Parse(Example.Replace("{ \"height\": 200,", "{ \"height\": 200, \"reward\": 7,", StringComparison.Ordinal));
        Assert.Equal(definition.ComputeIdentity(), changed.ComputeIdentity());
        Assert.Equal((null, 700_000_000ul), (changed.RewardAt(199), changed.RewardAt(200)));
    }

    [Theory]
    [InlineData("0", 0)]
    [InlineData("0e9", 0)]
    [InlineData("0.1", 10_000_000)]
    [InlineData("1.00000000000000000000000000000000", 100_000_000)]
    [InlineData("1E+3", 100_000_000_000)]
    [InlineData("12345678900e-10", 123_456_789)]
    [InlineData("\"999.99999999\"", 99_999_999_999)]
    public void An_amount_is_read_as_an_exact_decimal(string json, ulong units) => Assert.Equal(units, Parse(WithCoins($"\"reward\": {json}")).Reward);

    [Theory]
    [InlineData("\"reward\": 1000.00000001", "reward = 1000.00000001; accepted: 0 to 1000 coins with up to 8 decimals")]
    [InlineData("\"reward\": 0.000000001", "reward = 0.000000001; accepted")]
    [InlineData("\"reward\": -1", "reward = -1; accepted")]
    [InlineData("\"reward\": 1e2000000000", "reward = 1e2000000000; accepted")]
    [InlineData("\"reward\": \"1,5\"", "reward = \"1,5\"; accepted")]
    [InlineData("\"reward\": null", "reward = null; accepted")]
    [InlineData("\"idleTime\": 4", "idleTime = 4; accepted: the blockTime (5) to 600 seconds, as a whole number")]
    [InlineData("\"idleTime\": 601", "idleTime = 601; accepted")]
    [InlineData("\"symbol\": \"1UP\"", "symbol = \"1UP\"; accepted: 1 to 8 of A-Z and 0-9, a letter first")]
    [InlineData("\"symbol\": \"Coin\"", "symbol = \"Coin\"; accepted")]
    [InlineData("\"symbol\": \"ABCDEFGHI\"", "symbol = \"ABCDEFGHI\"; accepted")]
    [InlineData("\"allocations\": [{ \"address\": \"KEY\", \"amount\": 1 }]", "reward is missing: allocations need it")]
    [InlineData("\"reward\": 0, \"allocations\": [{ \"address\": \"KEY\", \"amount\": 0 }]", "allocations[0].amount = 0; accepted: more than 0 and at most 21000000 coins")]
    [InlineData("\"reward\": 0, \"allocations\": [{ \"address\": \"KEY\", \"amount\": 21000000.1 }]", "allocations[0].amount = 21000000.1; accepted")]
    [InlineData("\"reward\": 0, \"allocations\": [{ \"address\": \"KEY\" }]", "allocations[0].amount is missing")]
    [InlineData("\"reward\": 0, \"allocations\": [{ \"address\": \"OFF\", \"amount\": 1 }]", "is nobody's address: it is mistyped, or the hash of something else (no point of the curve)")]
    [InlineData("\"reward\": 0, \"allocations\": [FIVE]", "allocations = 90000000.00000001 coins together; accepted: at most 90000000")]
    [InlineData("\"changes\": [{ \"height\": 10, \"reward\": 1, \"amendment\": true }]",
        "changes[0].amendment = true; accepted: true, beside parent")]
    [InlineData("\"changes\": [{ \"height\": 10 }]", "changes[0] changes nothing; accepted: sealers, reward, quorum, parent, feeRate")]
    [InlineData("\"changes\": [{ \"height\": 10, \"reward\": 1001 }]", "changes[0].reward = 1001; accepted: 0 to 1000 coins")]
    public void A_mistake_about_coins_is_named(string fields, string expected)
    {
        var five = string.Join(',', ((string[])["2e7", "2e7", "2e7", "2e7", "10000000.00000001"]).Select(amount => $"{{ \"address\": \"KEY\", \"amount\": {amount} }}"));
        var json = WithCoins(fields.Replace("FIVE", five, StringComparison.Ordinal));
        Assert.Contains(expected, Assert.Throws<FormatException>(() => Parse(json)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"quorum\": 2", "quorum = 2; accepted: 1 to 1")]
    [InlineData("\"quorum\": 0", "quorum = 0; accepted: 1 to 1")]
    [InlineData("\"quorum\": 1, \"changes\": [{ \"height\": 9, \"sealers\": [\"KEY\", \"OTHER\"] }]",
        "changes[0].quorum is missing: 1 does not fit")]
    [InlineData(
        "\"changes\": [{ \"height\": 9, \"sealers\": [\"KEY\", \"OTHER\"], \"quorum\": 1 }]", "changes[0].quorum = 1; accepted: 2 to 2")]
    [InlineData("\"changes\": [{ \"height\": 9, \"parent\": \"KEY\" }]", "changes[0].quorum is missing: parent needs votes")]
    [InlineData(
        "\"quorum\": 1, \"changes\": [{ \"height\": 9, \"parent\": \"12\" }]", "changes[0].parent = \"12\"; accepted: a block hash")]
    [InlineData("\"feeRate\": 0.5", "feeRate = 0.5; accepted: 0 to 1000000 units a byte")]
    public void A_mistake_about_votes_or_fees_is_named(string fields, string expected) =>
        Assert.Contains(expected, Assert.Throws<FormatException>(() => Parse(WithCoins(fields))).Message, StringComparison.Ordinal);

    [Fact]
    public void Quorum_and_fee_rate_hold_until_they_change_survive_writing_and_are_outside_the_identity()
    {
        var read = Parse(WithCoins("""
            "feeRate": 3,
            "changes": [{ "height": 5, "quorum": 1 }, { "height": 7, "feeRate": 0 }, { "height": 9, "parent": "OTHER" }]
            """));
        var written = Parse(read.ToJson());
        Assert.Equal([null, 1, 1], ((int[])[4, 5, 9]).Select(written.QuorumAt));
        Assert.Equal([3ul, 0ul, 0ul], ((int[])[6, 7, 9]).Select(written.FeeRateAt));
        Assert.Equal(Hash256.Parse(Other), written.Changes[2].Parent);
        Assert.Equal(Parse(WithCoins("\"quorum\": 1")).ComputeIdentity(), written.ComputeIdentity());
    }

    [Fact]   // a node reads its file every few seconds; other tests may read files in between
    public void The_same_file_is_not_checked_again() => Assert.Contains(Enumerable.Range(0, 100), _ => ReferenceEquals(Parse(Example), Parse(Example)));

    [Fact]
    public void A_definition_has_at_most_2000_allocations()
    {
        Assert.Equal(2000, Parse(WithAllocations(2000)).Allocations.Count);
        Assert.True(ChainParameters.Sealed(Parse(WithAllocations(2000))).GenesisTransaction!.Bytes.Length < Constants.MaxTransactionLength);
        Assert.Contains("accepted: at most 2000", Assert.Throws<FormatException>(() => Parse(WithAllocations(2001))).Message, StringComparison.Ordinal);

        static string WithAllocations(int count) => WithCoins($"\"reward\": 0, \"allocations\": [{string.Join(',', Enumerable.Repeat("{ \"address\": \"KEY\", \"amount\": 1 }", count))}]");
    }

    [Fact]
    public void A_wrong_value_is_shown_up_to_its_seventieth_letter() => Assert.Equal(
        $"name = \"{new string('x', 70)}... (500000 characters)\"; accepted: 1 to 32 of a-z, 0-9 and -",
        Assert.Throws<FormatException>(() => Parse(Example.Replace("\"example\"", $"\"{new string('x', 500_000)}\"", StringComparison.Ordinal))).Message);

    /// <summary>Returns a definition with some fields. KEY, OTHER and OFF stand for two keys and for a number that is none.</summary>
    private static string WithCoins(string fields) =>
        $"{{ \"name\": \"shop\", \"genesisTime\": 1767225600, \"blockTime\": 5, \"sealers\": [\"KEY\"], {fields} }}"
            .Replace("KEY", Key, StringComparison.Ordinal).Replace("OTHER", Other, StringComparison.Ordinal).Replace("OFF", NoPoint, StringComparison.Ordinal);

    private static NetworkDefinition Parse(string json) => NetworkDefinition.Parse(Encoding.UTF8.GetBytes(json));
}
