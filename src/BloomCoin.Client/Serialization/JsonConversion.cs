using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace BloomCoin.Client.Serialization;

/// <summary>Sends a value as its JSON, which later versions still read.</summary>
internal sealed class JsonConversion<T> : IConverter<T, JsonSurrogate>
{
    public T ConvertFromSurrogate(in JsonSurrogate surrogate) => JsonSerializer.Deserialize<T>(surrogate.Json, JsonSurrogate.Options)!;

    public JsonSurrogate ConvertToSurrogate(in T value) =>
        new() { Json = JsonSerializer.SerializeToUtf8Bytes(value, JsonSurrogate.Options) };
}

/// <summary>The JSON of a value, with its internal properties.</summary>
[GenerateSerializer, Immutable, Alias("client.json.v1")]
internal struct JsonSurrogate
{
    public static JsonSerializerOptions Options { get; } = new()
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(AddInternalProperties),
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    [Id(0)]
    public byte[] Json { get; set; }

    private static void AddInternalProperties(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object) return;
        foreach (var property in type.Type.GetProperties(BindingFlags.Instance | BindingFlags.NonPublic))
        {
            if (property is not { CanWrite: true, GetMethod.IsAssembly: true } || property.IsDefined(typeof(JsonIncludeAttribute)))
                continue;
            var added = type.CreateJsonPropertyInfo(property.PropertyType, property.Name);
            (added.Get, added.Set) = (property.GetValue, property.SetValue);
            type.Properties.Add(added);
        }
    }
}
