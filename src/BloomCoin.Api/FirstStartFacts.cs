using System.ComponentModel;
using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The answer to GET /first-start. At most one of its three states is true.</summary>
/// <param name="Genesis">The genesis hash of the node's network.</param>
/// <param name="NodeId">The node ID, which belongs to its database; null if the node has none yet.</param>
/// <param name="Waiting">Whether the sealer has an empty database, and waits only for the permission to begin the chain.</param>
/// <param name="Permitted">Whether the sealer has that permission, and tries its peers before it seals.</param>
/// <param name="Begun">Whether the node has a block, or its sealer seals.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FirstStartFacts(
    [property: JsonPropertyName("genesis")] string Genesis,
    [property: JsonPropertyName("node_id")] string? NodeId,
    [property: JsonPropertyName("waiting")] bool Waiting,
    [property: JsonPropertyName("permitted")] bool Permitted,
    [property: JsonPropertyName("begun")] bool Begun) : ApiRecord;
