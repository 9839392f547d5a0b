using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The keys that sign for an address (spec/chain 4.6).</summary>
/// <param name="Threshold">The number of different keys that must sign. A payment needs as many of the address's outputs.</param>
/// <param name="Keys">The Ed25519 public keys in ascending order. The label of a signature is its key's position here.</param>
/// <param name="Height">
/// The height of the block that has set them, 0 for the network's definition; null in a transaction or if pending.
/// </param>
public sealed record SignersFacts(
    [property: JsonPropertyName("threshold")] int Threshold,
    [property: JsonPropertyName("keys")] IReadOnlyList<string> Keys,
    [property: JsonPropertyName("height")] int? Height = null) : ApiRecord;
