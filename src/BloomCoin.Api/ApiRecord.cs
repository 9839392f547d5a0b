using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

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

    void IJsonOnDeserialized.OnDeserialized()
    {
        if (UnmatchedJson is not { } members) return;
        UnmatchedJson = null;
        var properties = GetType().GetProperties();
        foreach (var (spelling, value) in members)
        {
            var name = string.Concat(spelling.Split('_', '-'));
            var property = Array.Find(properties, property => property.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (property is { CanWrite: true }) property.SetValue(this, value.Deserialize(property.PropertyType, ApiJson.Default));
        }
    }

    /// <summary>Leaves <see cref="UnmatchedJson"/> out of the text of a record.</summary>
    protected virtual bool PrintMembers(StringBuilder builder) => false;
}
