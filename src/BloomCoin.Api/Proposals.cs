using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The whole new value of each field of a network that changes (spec/amendments.md). Null leaves a field as it is.</summary>
/// <remarks>An unknown member is refused, so that nobody approves another change than the one that was written or shown.</remarks>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record NetworkChangeFacts
{
    /// <summary>The list hash of the sealers that must approve it; in a request, null means the present ones.</summary>
    [JsonPropertyName("replaces")]
    public string? Replaces { get; init; }

    /// <summary>The keys of all sealers. They go together with <see cref="Quorum"/>.</summary>
    [JsonPropertyName("sealers")]
    public IReadOnlyList<string>? Sealers { get; init; }

    /// <summary>The number of sealers whose votes make a block final.</summary>
    [JsonPropertyName("quorum")]
    public int? Quorum { get; init; }

    /// <summary>The keys of all members. A network that has had none becomes private.</summary>
    [JsonPropertyName("members")]
    public IReadOnlyList<string>? Members { get; init; }

    /// <summary>True if a private network is opened to every node.</summary>
    [JsonPropertyName("public")]
    public bool? Public { get; init; }

    /// <summary>What each block creates, in units.</summary>
    [JsonPropertyName("reward")]
    public ulong? Reward { get; init; }

    /// <summary>The least fee, in units a byte.</summary>
    [JsonPropertyName("fee_rate")]
    public ulong? FeeRate { get; init; }

    /// <summary>True if the network accepts each id of a payer only once afterwards.</summary>
    [JsonPropertyName("claims")]
    public bool? Claims { get; init; }

    /// <summary>True if addresses can set their signers afterwards.</summary>
    [JsonPropertyName("signers"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Signers { get; init; }
}

/// <summary>An amendment that is proposed or adopted.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Change">What it changes.</param>
/// <param name="Until">When it ends, unless it is adopted before.</param>
/// <param name="Approvals">The sealers that have approved it.</param>
/// <param name="Needed">The number of approvals with which the network adopts it.</param>
public sealed record ProposalFacts(
    [property: JsonPropertyName("id")] string Id,
    [property: JsonPropertyName("change")] NetworkChangeFacts Change,
    [property: JsonPropertyName("until")] string Until,
    [property: JsonPropertyName("approvals")] IReadOnlyList<string> Approvals,
    [property: JsonPropertyName("needed")] int Needed) : ApiRecord
{
    /// <summary>The height from which it holds; null until it is adopted.</summary>
    [JsonPropertyName("height")]
    public int? Height { get; init; }
}

/// <summary>The proposals that are neither adopted nor ended.</summary>
/// <param name="Proposals">The proposals. The one that ends first is first.</param>
/// <param name="Key">The key with which this node approves; null if it has none.</param>
/// <param name="Obstacle">Why this node approves nothing now; null if it can.</param>
public sealed record ProposalsFacts(
    [property: JsonPropertyName("proposals")] IReadOnlyList<ProposalFacts> Proposals,
    [property: JsonPropertyName("key")] string? Key,
    [property: JsonPropertyName("obstacle")] string? Obstacle) : ApiRecord
{
    /// <summary>The sealers whose votes for the last blocks the node has seen; null if it does not tell.</summary>
    [JsonPropertyName("voters")]
    public IReadOnlyList<string>? Voters { get; init; }

    /// <summary>The ids of the proposals that the last adoption has made void, until the node restarts; null if there are none.</summary>
    [JsonPropertyName("voided")]
    public IReadOnlyList<string>? Voided { get; init; }
}

/// <summary>The amendments that a network has adopted.</summary>
/// <param name="Proofs">Their proofs as hexadecimal digits, oldest first.</param>
public sealed record AmendmentsFacts([property: JsonPropertyName("proofs")] IReadOnlyList<string> Proofs) : ApiRecord;
