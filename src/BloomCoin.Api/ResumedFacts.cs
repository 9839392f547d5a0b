using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The answer to POST /resume and POST /first-start/{genesis}.</summary>
/// <param name="Resumed">
/// For /resume, whether the sealer was waiting; if not, nothing has changed. For a first start, whether the sealer seals already.
/// </param>
public sealed record ResumedFacts([property: JsonPropertyName("resumed")] bool Resumed) : ApiRecord;
