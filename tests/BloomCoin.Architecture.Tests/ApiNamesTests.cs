using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using BloomCoin.Api;

namespace BloomCoin.Architecture.Tests;

public sealed partial class ApiNamesTests
{
    private const string Stored = """{"Position":"1-1-ab","State":"final","Output":"aa:0","Amount":150000000}""";

    private static readonly Type[] Records =
        [.. typeof(ApiJson).Assembly.GetExportedTypes().Where(type => ApiJson.Default.GetTypeInfo(type) is not null)];

    [Fact]   // with other names, JsonSerializer would read fee_rate as null and say nothing
    public void The_records_of_the_API_have_its_names_without_any_options()
    {
        Assert.Contains(typeof(Receipt), Records);
        Rule.Check(
            "A record of the API has the API's names with any serializer options.",
            "Give each member a [JsonPropertyName] with its name in snake case.",
            from record in Records
            let names = JsonSerializerOptions.Default.GetTypeInfo(record).Properties.Where(one => !one.IsExtensionData)
            let wanted = record.GetProperties().Select(property => JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name))
            where !wanted.SequenceEqual(names.Select(one => one.Name))
            select $"{record.Name}, which needs {string.Join(", ", wanted)}");
    }

    [Fact]
    public void Every_record_reads_what_a_program_has_stored_with_any_naming_policy() => Assert.All(Records, record =>
    {
        var expected = Sample(record, JsonNamingPolicy.SnakeCaseLower, new Random(1)).Deserialize(record);
        (JsonNamingPolicy? Policy, JsonSerializerOptions Options)[] programs =
        [
            (null, JsonSerializerOptions.Default), (null, ApiJson.Default.Options), (JsonNamingPolicy.CamelCase, JsonSerializerOptions.Web),
            (JsonNamingPolicy.KebabCaseUpper, JsonSerializerOptions.Default),
        ];
        foreach (var (policy, options) in programs)
        {
            var read = Sample(record, policy, new Random(1)).Deserialize(record, options);
            var (wanted, found) = (JsonSerializer.Serialize(expected), JsonSerializer.Serialize(read));
            Rule.Check<string>(
                "A record of the API also reads its members in other spellings, such as FeeRate.",
                "Derive it from ApiRecord, and give each member a [JsonPropertyName].",
                wanted == found ? [] : [$"{record.Name}, which reads {found} instead of {wanted}"]);
        }
    });

    [Fact]
    public void A_stored_payment_is_read_by_reflection_and_by_a_generated_serializer_of_the_program()
    {
        var payment = JsonSerializer.Deserialize<PaymentEventFacts>(Stored)!;

        Assert.Equal(("1-1-ab", 150_000_000UL), (payment.Position, payment.Amount));
        Assert.Equal(payment, JsonSerializer.Deserialize(Stored, ShopJson.Default.PaymentEventFacts));
    }

    [Fact]
    public void Spellings_can_be_mixed_and_unknown_members_leave_no_trace()
    {
        var block = JsonSerializer.Deserialize<FinalBlockFacts>("""{"height":1,"Hash":"ab","colour":"red"}""");

        Assert.Equal(new FinalBlockFacts(1, "ab"), block);
        Assert.Equal("FinalBlockFacts { Height = 1, Hash = ab }", $"{block}");
    }

    [Fact]
    public void A_stored_value_of_another_type_is_an_error() =>
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<PaymentEventFacts>("""{"Amount":"much"}"""));

    /// <summary>Returns JSON in which no value is the default of its type.</summary>
    private static JsonNode Sample(Type type, JsonNamingPolicy? policy, Random random)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(string)) return $"text {random.Next()}";
        if (type == typeof(bool)) return true;
        if (type.IsPrimitive) return random.Next(1, 1000);
        if (type.IsGenericType) return new JsonArray(Sample(type.GenericTypeArguments[0], policy, random));
        if (type == typeof(NetworkChangeFacts)) policy = JsonNamingPolicy.SnakeCaseLower;   // it has always refused all other names
        return new JsonObject(type.GetProperties().Select(property => new KeyValuePair<string, JsonNode?>(
            policy?.ConvertName(property.Name) ?? property.Name, Sample(property.PropertyType, policy, random))));
    }

    [JsonSerializable(typeof(PaymentEventFacts))]
    private sealed partial class ShopJson : JsonSerializerContext;
}
