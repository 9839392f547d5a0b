using System.Text.Json;
using System.Text.Json.Serialization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Wallet;
using Microsoft.Extensions.Configuration;

namespace BloomCoin.Client.Tests.Values;

public sealed partial class TextValueTests
{
    private static readonly Hash256 Bob = TestBlocks.Bob;
    private static readonly JsonSerializerOptions Sparse = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

    [Fact]
    public void A_value_has_one_text_in_JSON_configuration_and_logs_and_other_text_is_refused()
    {
        Check(Bob, $"{Bob}");
        Check(new OutPoint(Bob, 7), $"{Bob}:7");
        Check(new ChainWork(1234), "1234");
        Check(new TransactionPlace(2500, 1), "2500:1");
        Check(new EventPosition(Guid.AllBitsSet, 9), $"{Guid.AllBitsSet:N}-9");
        Check(new PaymentPosition(3, 4, Bob), $"3-4-{Bob}");
        Check(new TablePosition(3, Bob), $"3:{Bob}");
        Check(TablePosition.Start, "-1");
        Check(new BlockName(12, default), "12");
        Check(PaymentFee.PerByte(2), "2 units/byte");
        Check(PaymentFee.Fixed(500), "500 units");
        Assert.Equal(Bob, Bind<Hash256>(AddressText.Format(Bob)));
        Assert.Throws<InvalidOperationException>(() => Bind<Hash256>("5" + AddressText.Format(Bob)[1..]));
    }

    [Fact]
    public void The_objects_that_version_0_5_0_has_stored_are_read()
    {
        Assert.Equal(new(Guid.AllBitsSet, 9), Read<EventPosition>($$"""{"epoch":"{{Guid.AllBitsSet}}","sequence":"9"}"""));
        Assert.Equal(new(2500, 1), Read<TransactionPlace>("""{"Height":2500,"Position":1}"""));
        Assert.Equal(new(Bob, 7), Read<OutPoint>($$"""{"tx_id":"{{Bob}}","index":7}"""));   // with the program's own converter of hashes
        Assert.Equal(new(12, default), Read<BlockName>("""{"Height":12,"Hash":{"IsZero":true}}"""));
        Assert.Equal(PaymentPosition.At(3), Read<PaymentPosition>("""{"Final":3,"Height":3,"Block":null}"""));
        Assert.Equal(PaymentPosition.At(3), Read<PaymentPosition>("""{"Final":3,"Height":5,"Block":{"IsZero":false}}"""));
        Assert.Equal(new(2500, 1), Newtonsoft.Json.JsonConvert.DeserializeObject<TransactionPlace>("""{"Height":2500,"Position":1}"""));
    }

    [Fact]
    public void A_value_that_version_0_5_0_did_not_write_is_zero_as_in_that_version()
    {
        const string Lost = """{"IsZero":false}""", Stored = $$"""{"Address":{{Lost}},"Amount":5}""";
        var order = new WalletOrder(new Payee(default, 5)) { Fee = default(PaymentFee) };
        Assert.Equal(order, Read<WalletOrder>($$"""{"Fee":{},"Payees":[{{Stored}}]}"""));
        Assert.Equal(order, Newtonsoft.Json.JsonConvert.DeserializeObject<WalletOrder>($$"""{"Fee":{},"Payees":[{{Stored}}]}"""));
        Assert.Equal(new(default, 7, default), Read<ChainTip>($$"""{"Hash":{{Lost}},"Work":{"Value":{"Sign":1} },"Height":7}"""));
        Assert.Equal(4ul, Read<Amendment>($$"""{"Genesis":{{Lost}},"Change":{"FeeRate":4},"End":9}""")!.Change.FeeRate);
        Assert.Equal(default, JsonSerializer.Deserialize<Hash256>("{}", Sparse));

        Assert.Throws<JsonException>(() => Read<Payee>("""{"Amount":5}"""));
        Assert.All(
            ["{}", """{"IsZero":"ab"}""", """{"IsZero":false,"Hex":"ab"}"""],
            json => Assert.Throws<JsonException>(() => Read<Hash256>(json)));
    }

    [Fact]
    public void A_missing_member_has_its_default_as_in_version_0_5_0()
    {
        Assert.Equal(new(5, 0), Read<TransactionPlace>("""{"Height":5}"""));
        Assert.Equal(new(Bob, 0), Read<OutPoint>($$"""{"TxId":"{{Bob}}"}"""));
        Assert.Equal(PaymentPosition.At(3), Read<PaymentPosition>("""{"Final":3}"""));
        Assert.Throws<JsonException>(() => Read<TransactionPlace>("""{"Height":"five"}"""));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_hashes_that_a_programs_own_converter_has_written_as_objects_are_read(bool isFactory)
    {
        var options = new JsonSerializerOptions { Converters = { isFactory ? new HashObjectFactory() : new HashObjects() } };
        var hash = $$"""{"hex":"{{Bob}}"}""";
        Assert.Equal(new(Bob, 7), Load<OutPoint>($$"""{"TxId":{{hash}},"Index":7}"""));
        Assert.Equal(new(3, 5, Bob), Load<PaymentPosition>($$"""{"Final":3,"Height":5,"Block":{{hash}} }"""));
        Assert.Equal(PaymentPosition.At(3), Load<PaymentPosition>("""{"Final":3,"Height":5,"Block":{"IsZero":false}}"""));

        T? Load<T>(string json) => JsonSerializer.Deserialize<T>(json, options);
    }

    [Fact]
    public void A_programs_own_event_is_written_with_the_members_of_all_events()
    {
        var json = JsonSerializer.SerializeToElement<NodeEvent>(new OwnEvent());
        Assert.Equal(["Position", "At"], json.EnumerateObject().Select(member => member.Name));
    }

    [Fact]
    public void A_generated_serializer_and_the_serializer_of_grain_state_keep_an_order()
    {
        var payee = new Payee(Bob, 5, "INV-1");
        var order = WalletOrder.All(payee) with { Fee = PaymentFee.PerByte(2) };
        var type = OutboxJson.Default.WalletOrder;
        Assert.Equal(order, JsonSerializer.Deserialize(JsonSerializer.Serialize(order, type), type));
        Assert.Equal(order, Newtonsoft.Json.JsonConvert.DeserializeObject<WalletOrder>(Newtonsoft.Json.JsonConvert.SerializeObject(order)));
    }

    [Fact]
    public void A_key_shows_only_its_address()
    {
        using var key = TestBlocks.VectorKey(1);
        Assert.Equal(($$"""{"Address":"{{Bob}}"}""", $"the key of {Bob}"), (JsonSerializer.Serialize(key), $"{key}"));
    }

    private static void Check<T>(T value, string text)
        where T : struct, IParsable<T>
    {
        Assert.Equal((text, $"\"{text}\""), ($"{value}", JsonSerializer.Serialize(value)));
        Assert.Equal((value, value, value), (T.Parse(text, null), Read<T>($"\"{text}\""), Bind<T>(text)));
        Assert.Equal(1, Read<Dictionary<T, int>>(JsonSerializer.Serialize(new Dictionary<T, int> { [value] = 1 }))![value]);
        Assert.All(["null", "{\"a\":1}", "[]", "true", "\"\"", $"\"{text}?\""], json => Assert.Throws<JsonException>(() => Read<T>(json)));
        Assert.All(["", $"-{text}"], wrong => Assert.Throws<InvalidOperationException>(() => Bind<T>(wrong)));

        var random = new Random(1);
        for (var i = 0; i < 500; i++)
        {
            var at = random.Next(text.Length);
            var changed = text.Remove(at, random.Next(2)).Insert(at, random.GetString("09aF:- /ü", random.Next(3)));
            if (T.TryParse(changed, null, out var other)) Assert.Equal(other, T.Parse($"{other}", null));
        }
    }

    private static T? Read<T>(string json) => JsonSerializer.Deserialize<T>(json);

    private static T? Bind<T>(string text) =>
        new ConfigurationBuilder().AddInMemoryCollection([new("Value", text)]).Build().GetValue<T>("Value");

    private sealed record OwnEvent : NodeEvent;

    private sealed class HashObjects : JsonConverter<Hash256>
    {
        public override Hash256 Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Hash256.Parse(JsonElement.ParseValue(ref reader).GetProperty("hex").GetString()!);

        public override void Write(Utf8JsonWriter writer, Hash256 value, JsonSerializerOptions options) =>
            throw new NotSupportedException();
    }

    private sealed class HashObjectFactory : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert == typeof(Hash256);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) => new HashObjects();
    }

    [JsonSerializable(typeof(WalletOrder))]
    private sealed partial class OutboxJson : JsonSerializerContext;
}
