using System.Globalization;
using System.Text.Json.Serialization;

namespace BloomCoin.Cli.Watch;

/// <summary>The state of a watched node.</summary>
/// <param name="Time">The time of this state.</param>
/// <param name="Network">The name of the network.</param>
/// <param name="Height">The height of the tip.</param>
/// <param name="Hash">The hash of the tip.</param>
/// <param name="TipAge">The time since the timestamp of the tip, in seconds.</param>
/// <param name="BlocksAMinute">The blocks per minute; null until the watch has run long enough.</param>
/// <param name="Syncing">Whether blocks are being downloaded.</param>
/// <param name="Source">The peer from which blocks are downloaded; null without the node's token.</param>
/// <param name="HeaderHeight">The height of the last verified header.</param>
/// <param name="Peers">The number of peers that can provide blocks.</param>
/// <param name="WorkingHeight">The height of the block that is being mined.</param>
/// <param name="Coherence">The order parameter r of the merged phases; null if there are none.</param>
/// <param name="MeanPhase">The mean phase psi, in radians.</param>
/// <param name="Contributors">The number of contributors to the merge.</param>
/// <param name="Miners">The active miners.</param>
public sealed record WatchFacts(
    string Time,
    string Network,
    int Height,
    string Hash,
    double TipAge,
    double? BlocksAMinute,
    bool Syncing,
    string? Source,
    int HeaderHeight,
    int Peers,
    int WorkingHeight,
    float? Coherence,
    double? MeanPhase,
    int Contributors,
    IReadOnlyList<MinerFacts> Miners)
{
    /// <summary>The health of the silo that answers, with reasons.</summary>
    public HealthFacts? Health { get; init; }

    public static WatchFacts Of(WatchState state, NodeSnapshot node) => new(
        UtcTime.Format(state.Now),
        node.Status.Network,
        node.Status.Height,
        node.Status.Hash,
        Math.Round(state.TipAge.TotalSeconds, 1),
        state.BlocksAMinute is { } rate ? Math.Round(rate, 2) : null,
        node.Status.Sync.Running,
        node.Status.Sync.Source,
        node.Status.Sync.HeaderHeight,
        node.Status.Sync.Peers,
        node.Status.WorkingHeight,
        node.Status.Coherence,
        node.Phases?.MeanPhase,
        node.Status.Contributors,
        node.Status.Miners)
    {
        Health = node.Status.Health,
    };

    /// <summary>Formats the most important values as one line.</summary>
    public string ToLine()
    {
        var coherence = Coherence?.ToString("0.0000", CultureInfo.InvariantCulture) ?? "-";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Time} tip {Height} {ShortHash.Of(Hash)} coherence {coherence} contributors {Contributors} peers {Peers}{(Health is { Reasons: [_, ..] } health ? $" health {health.ToLine()}" : "")}");
    }
}

/// <summary>Reports that the watched node does not answer.</summary>
/// <param name="Time">The time of the report.</param>
/// <param name="Lost">How long the node has not answered, and the cause if it is known.</param>
public sealed record LostFacts(string Time, string Lost)
{
    public string ToLine() => $"{Time} lost: {Lost}";
}

/// <summary>Formats the health of a silo.</summary>
public static class HealthText
{
    public static string ToLine(this HealthFacts health) => string.Join("; ", health.Reasons.Prepend(health.Status));
}

/// <summary>Shortens hashes for display.</summary>
public static class ShortHash
{
    private const int Digits = 12;

    public static string Of(string hash) => hash[..Digits];
}

/// <summary>Serializes one object per line (ndjson), without indentation; otherwise like <see cref="ApiJson"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(WatchFacts))]
[JsonSerializable(typeof(LostFacts))]
public sealed partial class WatchJson : JsonSerializerContext;
