using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace BloomCoin.Chain;

/// <summary>A value with a binary encoding, such as a transaction. JSON has the encoding as hexadecimal digits.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IEncodedValue<TSelf>
    where TSelf : IEncodedValue<TSelf>
{
    /// <summary>The encoding.</summary>
    ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Reads an encoding.</summary>
    /// <exception cref="FormatException">The bytes encode no such value.</exception>
    static abstract TSelf Read(ReadOnlySpan<byte> bytes);
}

/// <summary>Writes a value as a JSON string of hexadecimal digits. Public for generated serializers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HexJsonConverter<T> : JsonConverter<T>
    where T : IEncodedValue<T>
{
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        try
        {
            return T.Read(Convert.FromHexString(reader.GetString()!));
        }
        catch (FormatException wrong)
        {
            throw new JsonException($"the value is no {typeof(T).Name}: {wrong.Message}", wrong);
        }
    }

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WriteStringValue(Convert.ToHexStringLower(value.Bytes.Span));
}
