using System.Text.Json;
using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>
/// Reads and writes the records of the API. Property names are in snake case, amounts are integers in units, and work is a string because it can exceed
/// 53 bits.
/// </summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StatusFacts))]
[JsonSerializable(typeof(HealthFacts))]
[JsonSerializable(typeof(NetworkFacts))]
[JsonSerializable(typeof(ProposalsFacts))]
[JsonSerializable(typeof(AmendmentsFacts))]
[JsonSerializable(typeof(TipFacts))]
[JsonSerializable(typeof(HeaderFacts))]
[JsonSerializable(typeof(HeaderPage))]
[JsonSerializable(typeof(BlockFacts))]
[JsonSerializable(typeof(BlockPage))]
[JsonSerializable(typeof(SegmentFacts))]
[JsonSerializable(typeof(ImportFacts))]
[JsonSerializable(typeof(FoundTransactionFacts))]
[JsonSerializable(typeof(SignedTransaction))]
[JsonSerializable(typeof(SubmittedFacts))]
[JsonSerializable(typeof(SignedTransactions))]
[JsonSerializable(typeof(SubmittedListFacts))]
[JsonSerializable(typeof(Receipt))]
[JsonSerializable(typeof(MempoolFacts))]
[JsonSerializable(typeof(PaymentsFacts))]
[JsonSerializable(typeof(PaymentRequestFacts))]
[JsonSerializable(typeof(PayeeTable))]
[JsonSerializable(typeof(PayeesFacts))]
[JsonSerializable(typeof(BalanceFacts))]
[JsonSerializable(typeof(PastBalanceFacts))]
[JsonSerializable(typeof(OrderStatusFacts))]
[JsonSerializable(typeof(AvailableFacts))]
[JsonSerializable(typeof(ClaimsFacts))]
[JsonSerializable(typeof(UnspentPage))]
[JsonSerializable(typeof(HistoryPage))]
[JsonSerializable(typeof(PhasesFacts))]
[JsonSerializable(typeof(CoherenceFacts))]
[JsonSerializable(typeof(MinersFacts))]
[JsonSerializable(typeof(PeersFacts))]
[JsonSerializable(typeof(KnownPeerFacts))]
[JsonSerializable(typeof(PeerEventsFacts))]
[JsonSerializable(typeof(PeerToConnect))]
[JsonSerializable(typeof(ConnectedFacts))]
[JsonSerializable(typeof(DisconnectedFacts))]
[JsonSerializable(typeof(ResumedFacts))]
[JsonSerializable(typeof(FirstStartFacts))]
[JsonSerializable(typeof(LostFacts))]
[JsonSerializable(typeof(KnownNodesFacts))]
[JsonSerializable(typeof(ForgottenFacts))]
[JsonSerializable(typeof(ScoresFacts))]
[JsonSerializable(typeof(BansFacts))]
[JsonSerializable(typeof(AddressToBan))]
[JsonSerializable(typeof(AddressesFacts))]
[JsonSerializable(typeof(EventFacts))]
[JsonSerializable(typeof(PaymentEventFacts))]
[JsonSerializable(typeof(SearchFacts))]
[JsonSerializable(typeof(ProblemFacts))]
public sealed partial class ApiJson : JsonSerializerContext
{
    /// <summary>Writes one property per line, for people.</summary>
    public static ApiJson Indented => field ??= new(new JsonSerializerOptions(Default.Options) { WriteIndented = true });
}

/// <summary>An error (RFC 9457).</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Title">The kind of error.</param>
/// <param name="Detail">What is wrong, in one sentence; null for a fault of the node.</param>
/// <param name="Rule">The rule that a block or transaction breaks (spec/chain 7); null or 0 if it breaks none.</param>
/// <param name="Outcome">Why a transaction was rejected: Invalid, Conflict, FeeTooLow or NotRelayed.</param>
/// <param name="Height">The height of the block that was rejected in an import.</param>
public sealed record ProblemFacts(
    [property: JsonPropertyName("status")] int? Status,
    [property: JsonPropertyName("title")] string? Title,
    [property: JsonPropertyName("detail")] string? Detail,
    [property: JsonPropertyName("rule")] int? Rule,
    [property: JsonPropertyName("outcome")] string? Outcome,
    [property: JsonPropertyName("height")] int? Height) : ApiRecord
{
    /// <summary>
    /// The block that spends an output of a rejected transaction, or of one on which it depends, in another transaction. Once this block is final, the rejected
    /// transaction can never be in a block. Null if there is no such block.
    /// </summary>
    [JsonPropertyName("rival")]
    public BlockPlaceFacts? Rival { get; init; }

    /// <summary>
    /// The right that the request needs and its token lacks: read, pay or operate. Null if the node does not know the token.
    /// </summary>
    [JsonPropertyName("right")]
    public string? Right { get; init; }
}
