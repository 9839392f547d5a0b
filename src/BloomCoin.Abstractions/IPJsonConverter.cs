using System.ComponentModel;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace BloomCoin.Abstractions;

/// <summary>Writes an <see cref="IPAddress"/> or an <see cref="IPEndPoint"/> as a JSON string. Public for generated serializers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class IPJsonConverter<T> : JsonConverter<T>
    where T : class
{
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        OwnOf(options) is { } own ? own.Read(ref reader, typeToConvert, options)!
        : IPEndPoint.TryParse(reader.GetString()!, out var endpoint) && (endpoint as T ?? endpoint.Address as T) is { } value ? value
        : throw new JsonException("the value is not an IP address");

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        if (OwnOf(options) is { } own) own.Write(writer, value, options);
        else writer.WriteStringValue(value.ToString());
    }

    /// <summary>Returns the application's converter, which the attribute of a property would override.</summary>
    private static JsonConverter<T>? OwnOf(JsonSerializerOptions options) =>
        options.Converters.OfType<JsonConverter<T>>().FirstOrDefault(converter => converter is not IPJsonConverter<T>);
}
