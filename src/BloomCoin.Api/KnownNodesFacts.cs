using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The answer to GET /nodes.</summary>
/// <param name="Nodes">The nodes for which a sealer on this node's database would wait after a restore.</param>
/// <param name="Full">Whether the list has no room, and so may lack nodes.</param>
public sealed record KnownNodesFacts(
    [property: JsonPropertyName("nodes")] IReadOnlyList<KnownNodeFacts> Nodes, [property: JsonPropertyName("full")] bool Full) : ApiRecord
{
    /// <summary>
    /// Whether the node holds POST /resume and POST /lost/{node}, because nodes may still connect, or it still fetches their blocks.
    /// </summary>
    [JsonPropertyName("too_early")]
    public bool TooEarly { get; init; }
}

/// <summary>A known node, or a configured peer or seed.</summary>
/// <param name="Name">Its name in the status, by which it can be forgotten or declared lost.</param>
/// <param name="Id">Its node ID; null if it has proved none.</param>
/// <param name="Key">The key that it has last proved; null if it has proved none.</param>
/// <param name="Address">The address at which it is dialled, or else its last IP address; null if neither is known.</param>
/// <param name="LastDay">The last day in UTC on which it was connected, as in 2026-01-31; null if the database has not met it.</param>
/// <param name="Connected">Whether it is connected now.</param>
/// <param name="Copies">The number of running nodes that were seen with its ID at once. Each of them must answer.</param>
/// <param name="Awaited">Whether the sealer waits for it now.</param>
/// <param name="Lost">Whether the operator has declared it lost during the present wait.</param>
public sealed record KnownNodeFacts(
    [property: JsonPropertyName("name")] string Name,
    [property: JsonPropertyName("id")] string? Id,
    [property: JsonPropertyName("key")] string? Key,
    [property: JsonPropertyName("address")] string? Address,
    [property: JsonPropertyName("last_day")] string? LastDay,
    [property: JsonPropertyName("connected")] bool Connected,
    [property: JsonPropertyName("copies")] int Copies,
    [property: JsonPropertyName("awaited")] bool Awaited,
    [property: JsonPropertyName("lost")] bool Lost) : ApiRecord;

/// <summary>The answer to DELETE /nodes/{node}.</summary>
/// <param name="Forgotten">The names of the dropped nodes.</param>
public sealed record ForgottenFacts([property: JsonPropertyName("forgotten")] IReadOnlyList<string> Forgotten) : ApiRecord;
