using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace BloomCoin.Cli.Http;

/// <summary>A text that newer nodes add to the JSON of a released record, and that the record itself would drop.</summary>
internal sealed class AddedField<TRecord>(string name)
    where TRecord : ApiRecord
{
    /// <summary>Returns the type of an answer whose records keep the field, also when they are printed as JSON.</summary>
    public JsonTypeInfo<T> KeepIn<T>(JsonTypeInfo<T> answer) => (JsonTypeInfo<T>)new JsonSerializerOptions(answer.Options)
    {
        TypeInfoResolver = ApiJson.Default.WithAddedModifier(Keep),
    }.GetTypeInfo(typeof(T));

    /// <summary>Returns the text; null if the node has sent none.</summary>
    public string? Find(TRecord record) => record.UnmatchedJson?.GetValueOrDefault(name) is { ValueKind: JsonValueKind.String } value
        ? value.GetString()
        : null;

    private void Keep(JsonTypeInfo type)
    {
        if (type.Type != typeof(TRecord)) return;
        var complete = type.OnDeserialized;
        type.OnDeserialized = read =>
        {
            var record = (TRecord)read;
            var kept = record.UnmatchedJson?.Where(member => member.Key == name).ToDictionary(StringComparer.Ordinal);
            complete?.Invoke(record);
            record.UnmatchedJson = kept;
        };
    }
}
