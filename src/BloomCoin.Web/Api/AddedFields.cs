using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace BloomCoin.Web.Api;

/// <summary>
/// The fields that answers have beyond their released records. A new property would change the equality, text and JSON of a record in
/// the programs that read these answers.
/// </summary>
internal static class AddedFields
{
    /// <summary>"sealer", "trusted", "member", "outbound" or "stranger".</summary>
    public static AddedField<PeerFacts, string> Rank { get; } = new("rank");

    /// <summary>When the peer claimed its height.</summary>
    public static AddedField<PeerFacts, string> HeightAt { get; } = new("height_at");

    /// <summary>Names the sealers that a new ban has disconnected.</summary>
    public static AddedField<BanFacts, string> Warning { get; } = new("warning");

    /// <summary>The silo that merges a height.</summary>
    public static AddedField<PhasesFacts, string> Silo { get; } = new("silo");

    /// <summary>The 63 phases of a contribution, in radians.</summary>
    public static AddedField<ContributionFacts, IReadOnlyList<double>> Phases { get; } = new("phases");

    /// <summary>The <see cref="RefusalCause"/> of a transaction of a batch.</summary>
    public static AddedField<SubmissionFacts, string> Cause { get; } = new(RefusalCause.Field);

    /// <summary>Adds the fields to the server's serializer, from which the OpenAPI document learns them too.</summary>
    public static void AddTo(JsonTypeInfo type)
    {
        Rank.AddTo(type);
        HeightAt.AddTo(type);
        Warning.AddTo(type);
        Silo.AddTo(type);
        Phases.AddTo(type);
        Cause.AddTo(type);
    }
}

/// <summary>An optional field in the JSON that the server writes for a record. Thread-safe.</summary>
internal sealed class AddedField<TRecord, TValue>(string name)
    where TRecord : ApiRecord
    where TValue : class
{
    private readonly ConditionalWeakTable<TRecord, TValue?> _values = [];

    /// <summary>Attaches a value to one instance of the record. A copy made by <c>with</c> lacks the value.</summary>
    public void Attach(TRecord record, TValue? value) => _values.Add(record, value);

    public void AddTo(JsonTypeInfo type)
    {
        if (type.Type != typeof(TRecord)) return;
        var property = type.CreateJsonPropertyInfo(typeof(TValue), name);
        property.Get = record => _values.TryGetValue((TRecord)record, out var value) ? value : null;
        property.ShouldSerialize = (_, value) => value is not null;
        type.Properties.Add(property);
    }
}
