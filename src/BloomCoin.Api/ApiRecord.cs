using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace BloomCoin.Api;

/// <summary>
/// A record of the API. It writes the API's names, such as <c>fee_rate</c>, and also reads <c>FeeRate</c>, <c>feeRate</c> and
/// <c>fee-rate</c>, under which programs of version 0.3.0 have stored it.
/// </summary>
[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)]
public abstract record ApiRecord : IJsonOnDeserialized
{
    /// <summary>For the serializer only: the members of the JSON that have none of the API's names. Null after reading.</summary>
    [JsonInclude, JsonExtensionData, IgnoreDataMember, EditorBrowsable(EditorBrowsableState.Never)]
    [SuppressMessage("Design", "CA1051", Justification = "Generated serializers need a public member, and mappers would copy a property.")]
    [SuppressMessage("Design", "MA0016", Justification = "ApiJson publishes the metadata of this very type.")]
    public Dictionary<string, JsonElement>? UnmatchedJson;

    private protected ApiRecord()
    {
    }

    /// <summary>Reads the members with other names. The serializer does not tell a record the caller's options.</summary>
    private static ApiJson Fallback =>
        field ??= new(new JsonSerializerOptions(ApiJson.Default.Options) { NumberHandling = JsonNumberHandling.AllowReadingFromString });

    /// <summary>
    /// Makes a serializer apply its own converters and <see cref="JsonUnmappedMemberHandling"/> to all members of the records, also under
    /// the names of version 0.3.0. Pass this method to <c>WithAddedModifier</c> of the options' <c>TypeInfoResolver</c>.
    /// </summary>
    [RequiresUnreferencedCode("Adds properties by reflection."), RequiresDynamicCode("Adds properties by reflection.")]
    public static void ApplyOptions(JsonTypeInfo type)
    {
        if (!type.Type.IsSubclassOf(typeof(ApiRecord)) || type.Properties.FirstOrDefault(one => one.IsExtensionData) is not { } rest)
            return;
        type.Properties.Remove(rest);
        var options = type.Options;
        var comparison = options.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        foreach (var property in type.Type.GetProperties())
        {
            var name = options.PropertyNamingPolicy?.ConvertName(property.Name) ?? property.Name;
            if (type.Properties.Any(known => known.Name.Equals(name, comparison))) continue;

            // With the property's own type, the serializer would bind the alias to the constructor's parameter too.
            var alias = type.CreateJsonPropertyInfo(typeof(JsonElement), name);
            if (property.CanWrite)
                alias.Set = (owner, json) => property.SetValue(owner, ((JsonElement)json!).Deserialize(property.PropertyType, options));
            type.Properties.Add(alias);
        }
    }

    void IJsonOnDeserialized.OnDeserialized()
    {
        if (UnmatchedJson is not { } members) return;
        UnmatchedJson = null;
        var properties = GetType().GetProperties();
        foreach (var (spelling, value) in members)
        {
            var name = string.Concat(spelling.Split('_', '-'));
            var property = Array.Find(properties, property => property.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (property is { CanWrite: true }) property.SetValue(this, value.Deserialize(property.PropertyType, Fallback));
        }
    }

    /// <summary>Leaves <see cref="UnmatchedJson"/> out of the text of a record.</summary>
    protected virtual bool PrintMembers(StringBuilder builder) => false;
}
