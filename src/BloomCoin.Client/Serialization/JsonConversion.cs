using System.Text.Json;
using System.Text.Json.Serialization;

namespace BloomCoin.Client.Serialization;

/// <summary>Sends a value as its JSON, which later versions still read.</summary>
internal sealed class JsonConversion<T> : IConverter<T, JsonSurrogate>
{
    public T ConvertFromSurrogate(in JsonSurrogate surrogate) => JsonSerializer.Deserialize<T>(surrogate.Json, JsonSurrogate.Options)!;

    public JsonSurrogate ConvertToSurrogate(in T value) =>
        new() { Json = JsonSerializer.SerializeToUtf8Bytes(value, JsonSurrogate.Options) };
}

/// <summary>The JSON of a value.</summary>
[GenerateSerializer, Immutable, Alias("client.json.v1")]
internal struct JsonSurrogate
{
    public static JsonSerializerOptions Options { get; } = new() { NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals };

    [Id(0)]
    public byte[] Json { get; set; }
}
