using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The answer to POST /resume.</summary>
/// <param name="Resumed">Whether the sealer was waiting; if not, nothing has changed.</param>
public sealed record ResumedFacts([property: JsonPropertyName("resumed")] bool Resumed) : ApiRecord;
