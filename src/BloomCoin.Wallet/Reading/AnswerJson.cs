using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace BloomCoin.Wallet.Reading;

/// <summary>Tells the API's records from a proxy's JSON, such as {"error": "sign in"}, which would be read as a balance of 0.</summary>
internal static class AnswerJson
{
    /// <exception cref="JsonException">The JSON is not of this type.</exception>
    public static T Read<T>(JsonElement json, JsonTypeInfo<T> type) =>
        json.Deserialize(type) is { } value && (value is not ApiRecord || Fits(json, type)) ? value : throw new JsonException();

    /// <summary>A newer node adds members, and an older one lacks some, but no node does both.</summary>
    private static bool Fits(JsonElement json, JsonTypeInfo type)
    {
        var (required, found, known) = (0, 0, 0);
        foreach (var property in type.Properties)
        {
            var parameter = property.AssociatedParameter;
            var isPresent = (json.TryGetProperty(property.Name, out var value)
                || (parameter is not null && json.TryGetProperty(parameter.Name, out value))) && value.ValueKind != JsonValueKind.Null;
            if (isPresent || value.ValueKind == JsonValueKind.Null) known++;
            if (parameter is not { IsNullable: false, HasDefaultValue: false, IsMemberInitializer: false }) continue;
            required++;
            if (isPresent) found++;
        }

        return found == required || (found > 0 && known == json.GetPropertyCount());
    }
}
