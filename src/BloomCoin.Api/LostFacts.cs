using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The answer to POST /lost/{node}.</summary>
/// <param name="Node">The node for which the sealer has stopped waiting.</param>
/// <param name="Awaited">The nodes for which it still waits.</param>
public sealed record LostFacts(
    [property: JsonPropertyName("node")] string Node, [property: JsonPropertyName("awaited")] IReadOnlyList<string> Awaited) : ApiRecord;
