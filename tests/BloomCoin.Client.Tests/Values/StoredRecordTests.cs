using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Wallet;

namespace BloomCoin.Client.Tests.Values;

/// <summary>Records of the HTTP API that programs have stored with options of their own.</summary>
public sealed class StoredRecordTests
{
    private static readonly JsonSerializerOptions Own = new()
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(ApiRecord.ApplyOptions),
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        Converters = { new Coins() },
    };

    [Fact]
    public void Numbers_as_strings_are_read_and_an_incomplete_receipt_loads_but_proves_nothing()
    {
        Assert.Equal(300ul, JsonSerializer.Deserialize<OutputFacts>("""{"Amount":"300","Address":"ab"}""")!.Amount);
        var receipt = JsonSerializer.Deserialize<Receipt>($$"""{"Network":"{{ChainParameters.Devnet.GenesisHash}}","Height":3}""")!;
        Assert.Equal(3, receipt.Height);
        Assert.False(receipt.TryVerify(ChainParameters.Devnet, out _, out _));
    }

    [Fact]
    public void With_the_modifier_the_options_of_the_program_apply_to_both_spellings()
    {
        const string Present = """{"amount":3,"address":"ab","change":false,"reference":null}""";
        var output = new OutputFacts(300_000_000, "ab");
        Assert.Equal(Present, JsonSerializer.Serialize(output, Own));
        Assert.Equal(output, JsonSerializer.Deserialize<OutputFacts>(Present, Own));
        Assert.Equal(output, JsonSerializer.Deserialize<OutputFacts>("""{"Amount":3,"Address":"ab"}""", Own));
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<OutputFacts>("""{"amuont":3,"address":"ab"}""", Own));
    }

    private sealed class Coins : JsonConverter<ulong>
    {
        public override ulong Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            (ulong)(reader.GetDecimal() * 1e8m);

        public override void Write(Utf8JsonWriter writer, ulong value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value / 1e8m);
    }
}
