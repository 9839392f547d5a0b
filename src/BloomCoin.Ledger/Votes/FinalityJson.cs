using System.Text.Json;
using System.Text.Json.Serialization;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>The stored form of <see cref="FinalityState"/>. Its property names are part of the schema: never rename one.</summary>
internal static class FinalityJson
{
    public static string Write(FinalityState state) => JsonSerializer.Serialize(state, FinalityJsonContext.Default.FinalityState);

    /// <summary>Reads a stored state; that of a node without votes if there is none.</summary>
    public static FinalityState Read(string? json, Hash256 genesis) =>
        json is null ? FinalityState.Initial(genesis) : JsonSerializer.Deserialize(json, FinalityJsonContext.Default.FinalityState)!;

    internal sealed class HashConverter : JsonConverter<Hash256>
    {
        public override Hash256 Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Hash256.Parse(reader.GetString());

        public override void Write(Utf8JsonWriter writer, Hash256 value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }

    internal sealed class VoteSetConverter : JsonConverter<VoteSet>
    {
        public override VoteSet Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            VoteSet.Read(reader.GetBytesFromBase64());

        public override void Write(Utf8JsonWriter writer, VoteSet value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(value.ToArray());
    }

    /// <summary>Also reads the form of 0.15.0 and before, which stored some causes as Restored, with the exact cause beside it.</summary>
    internal sealed class WaitConverter : JsonConverter<SealerWait>
    {
        public override SealerWait Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var fields = JsonSerializer.Deserialize(ref reader, FinalityJsonContext.Default.WaitFields)!;
            return new SealerWait(fields.ExactCause ?? fields.Cause, fields.Since)
            {
                IsKeyNew = fields.IsKeyNew,
                IsFirstStart = fields.IsFirstStart,
                IsAfterStop = fields.IsAfterStop,
            };
        }

        public override void Write(Utf8JsonWriter writer, SealerWait value, JsonSerializerOptions options) => JsonSerializer.Serialize(
            writer, new(value.Cause, value.Since, ExactCause: null, value.IsKeyNew, value.IsFirstStart, value.IsAfterStop),
            FinalityJsonContext.Default.WaitFields);
    }

    internal sealed class SealerListConverter : JsonConverter<SealerList>
    {
        public override SealerList Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var (quorum, sealers, parent) = JsonSerializer.Deserialize(ref reader, FinalityJsonContext.Default.ListFields)!;
            return new SealerList(quorum, sealers, parent);
        }

        public override void Write(Utf8JsonWriter writer, SealerList value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(
                writer, new ListFields(value.Quorum, value.Sealers, value.Parent), FinalityJsonContext.Default.ListFields);
    }
}

/// <summary>The stored form of a <see cref="SealerList"/>.</summary>
internal sealed record ListFields(int Quorum, IReadOnlyList<Hash256> Sealers, Hash256? Parent);

/// <summary>The stored form of a <see cref="SealerWait"/>.</summary>
internal sealed record WaitFields(
    WaitCause Cause, DateTimeOffset Since, WaitCause? ExactCause, bool IsKeyNew, bool IsFirstStart, bool IsAfterStop);

[JsonSourceGenerationOptions(
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, UseStringEnumConverter = true,
    Converters =
    [
        typeof(FinalityJson.HashConverter), typeof(FinalityJson.VoteSetConverter), typeof(FinalityJson.SealerListConverter),
        typeof(FinalityJson.WaitConverter),
    ])]
[JsonSerializable(typeof(WaitFields))]
[JsonSerializable(typeof(FinalityState))]
[JsonSerializable(typeof(ListFields))]
internal sealed partial class FinalityJsonContext : JsonSerializerContext;
