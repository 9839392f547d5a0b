using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The tip: the last block of the node's best chain.</summary>
/// <param name="Height">The height; 0 is the genesis block.</param>
/// <param name="Hash">The block hash.</param>
/// <param name="Time">The timestamp.</param>
/// <param name="Work">The total work of the chain.</param>
/// <param name="Network">The name of the network.</param>
/// <param name="Supply">The sum of all unspent outputs; null if it was not requested.</param>
public sealed record TipFacts(
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("hash")] string Hash,
    [property: JsonPropertyName("time")] string Time,
    [property: JsonPropertyName("work")] string Work,
    [property: JsonPropertyName("network")] string Network,
    [property: JsonPropertyName("supply")] SupplyFacts? Supply) : ApiRecord
{
    /// <summary>The newest block that votes have made final; null on a network without votes.</summary>
    [JsonPropertyName("final_block")]
    public FinalBlockFacts? FinalBlock { get; init; }
}

/// <summary>The newest final block. All blocks before it are final too.</summary>
/// <param name="Height">The height; 0 until votes have made a block final.</param>
/// <param name="Hash">The block hash.</param>
public sealed record FinalBlockFacts(
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("hash")] string Hash) : ApiRecord;

/// <summary>The number and the sum of all unspent outputs.</summary>
/// <param name="Height">The height of the tip for which they were computed.</param>
/// <param name="Outputs">The number of outputs.</param>
/// <param name="Total">The sum in units.</param>
public sealed record SupplyFacts(
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("outputs")] long Outputs,
    [property: JsonPropertyName("total")] ulong Total) : ApiRecord;

/// <summary>The fields of a block header (spec/chain 2.1).</summary>
/// <param name="Height">The height on its branch.</param>
/// <param name="Hash">The block hash.</param>
/// <param name="Branch">"best" for a block on the best chain, otherwise "side".</param>
/// <param name="Version">The block version.</param>
/// <param name="Previous">The hash of the previous block.</param>
/// <param name="MerkleRoot">The Merkle root of the transactions.</param>
/// <param name="Time">The timestamp.</param>
/// <param name="Difficulty">The difficulty in compact form, such as 0x1d00ffff.</param>
/// <param name="Nonce">The nonce.</param>
/// <param name="OrderParameter">The order parameter r of the bloom, [0, 1].</param>
/// <param name="MeanPhase">The mean phase of the bloom, in radians.</param>
/// <param name="Oscillators">The number of oscillators.</param>
public sealed record HeaderFacts(
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("hash")] string Hash,
    [property: JsonPropertyName("branch")] string Branch,
    [property: JsonPropertyName("version")] uint Version,
    [property: JsonPropertyName("previous")] string Previous,
    [property: JsonPropertyName("merkle_root")] string MerkleRoot,
    [property: JsonPropertyName("time")] string Time,
    [property: JsonPropertyName("difficulty")] string Difficulty,
    [property: JsonPropertyName("nonce")] uint Nonce,
    [property: JsonPropertyName("order_parameter")] float OrderParameter,
    [property: JsonPropertyName("mean_phase")] float MeanPhase,
    [property: JsonPropertyName("oscillators")] uint Oscillators) : ApiRecord;

/// <summary>A page of headers of the best chain.</summary>
/// <param name="Headers">The headers, oldest first. A page ends at the end of a segment of 2000 heights, and at the tip.</param>
/// <param name="Next">The path of the next page; null if this page is empty.</param>
public sealed record HeaderPage(
    [property: JsonPropertyName("headers")] IReadOnlyList<HeaderFacts> Headers,
    [property: JsonPropertyName("next")] string? Next) : ApiRecord;

/// <summary>A block in a list.</summary>
/// <param name="Height">The height on its branch.</param>
/// <param name="Hash">The block hash.</param>
/// <param name="Time">The timestamp.</param>
/// <param name="Transactions">The number of transactions, including the coinbase.</param>
/// <param name="Bytes">The size in bytes.</param>
/// <param name="OrderParameter">The order parameter r of the bloom that sealed the block, [0, 1].</param>
/// <param name="Sealer">The address of the sealer; null on mainnet and for the genesis block.</param>
/// <param name="Confirmations">Who has confirmed the block; null if it has no sealer.</param>
/// <param name="Interval">The seconds since the previous block's timestamp; null for the genesis block.</param>
/// <param name="Payments">Up to 3 payments in the block; null if it has none.</param>
public sealed record BlockSummaryFacts(
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("hash")] string Hash,
    [property: JsonPropertyName("time")] string Time,
    [property: JsonPropertyName("transactions")] int Transactions,
    [property: JsonPropertyName("bytes")] int Bytes,
    [property: JsonPropertyName("order_parameter")] float OrderParameter,
    [property: JsonPropertyName("sealer")] string? Sealer,
    [property: JsonPropertyName("confirmations")] ConfirmationFacts? Confirmations,
    [property: JsonPropertyName("interval")] int? Interval = null,
    [property: JsonPropertyName("payments")] IReadOnlyList<PaymentFacts>? Payments = null) : ApiRecord;

/// <summary>A page of blocks of the best chain.</summary>
/// <param name="Blocks">The blocks, newest first.</param>
/// <param name="Next">The path of the next page; null for the last one.</param>
public sealed record BlockPage(
    [property: JsonPropertyName("blocks")] IReadOnlyList<BlockSummaryFacts> Blocks,
    [property: JsonPropertyName("next")] string? Next) : ApiRecord;

/// <summary>A block: header, certificate and transactions.</summary>
/// <param name="Header">The header.</param>
/// <param name="Work">The total work of its branch up to and including this block.</param>
/// <param name="Bytes">The size in bytes.</param>
/// <param name="Certificate">A summary of the bloom that sealed the block.</param>
/// <param name="Transactions">The transactions, coinbase first; at most 1000 at a time, and fewer if they have many inputs.</param>
/// <param name="Confirmations">Who has confirmed the block; null on mainnet, for the genesis block and on side branches.</param>
/// <param name="TransactionCount">The number of all transactions.</param>
/// <param name="Sealer">The address of the sealer; null on mainnet and for the genesis block.</param>
/// <param name="Interval">The seconds since the previous block's timestamp; null for the genesis block and on side branches.</param>
/// <param name="Next">The path of the next transactions; null if there are no more.</param>
public sealed record BlockFacts(
    [property: JsonPropertyName("header")] HeaderFacts Header,
    [property: JsonPropertyName("work")] string Work,
    [property: JsonPropertyName("bytes")] int Bytes,
    [property: JsonPropertyName("certificate")] CertificateFacts Certificate,
    [property: JsonPropertyName("transactions")] IReadOnlyList<TransactionFacts> Transactions,
    [property: JsonPropertyName("confirmations")] ConfirmationFacts? Confirmations,
    [property: JsonPropertyName("transaction_count")] int TransactionCount = 0,
    [property: JsonPropertyName("sealer")] string? Sealer = null,
    [property: JsonPropertyName("interval")] int? Interval = null,
    [property: JsonPropertyName("next")] string? Next = null) : ApiRecord;

/// <summary>How many sealers have sealed a block or one after it (spec/networks 2.7).</summary>
/// <param name="Sealers">The number of these sealers.</param>
/// <param name="Total">The number of all sealers.</param>
/// <param name="Majority">The number from which on a minority of the sealers cannot undo the block.</param>
public sealed record ConfirmationFacts(
    [property: JsonPropertyName("sealers")] int Sealers,
    [property: JsonPropertyName("total")] int Total,
    [property: JsonPropertyName("majority")] int Majority) : ApiRecord
{
    /// <summary>Whether the block is final.</summary>
    /// <remarks>
    /// Derived from the numbers, which say the same.
    /// </remarks>
    [JsonPropertyName("final")]
    public bool Final => Sealers >= Majority;
}

/// <summary>A summary of the certificate: the bloom that sealed a block (spec/chain 3.1).</summary>
/// <param name="BloomStart">The first round of the bloom.</param>
/// <param name="BloomEnd">The last round of the bloom.</param>
/// <param name="Threshold">The order parameter r that every round must reach.</param>
/// <param name="LeastR">The lowest r of all rounds.</param>
/// <param name="LastR">The r of the last round.</param>
public sealed record CertificateFacts(
    [property: JsonPropertyName("bloom_start")] uint BloomStart,
    [property: JsonPropertyName("bloom_end")] uint BloomEnd,
    [property: JsonPropertyName("threshold")] float Threshold,
    [property: JsonPropertyName("least_r")] float LeastR,
    [property: JsonPropertyName("last_r")] float LastR) : ApiRecord;

/// <summary>The result of an import of blocks.</summary>
/// <param name="Blocks">The number of received blocks.</param>
/// <param name="New">The number of them that were not on the best chain before.</param>
/// <param name="Height">The height of the tip after the import.</param>
/// <param name="Hash">The hash of the tip.</param>
public sealed record ImportFacts(
    [property: JsonPropertyName("blocks")] int Blocks,
    [property: JsonPropertyName("new")] int New,
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("hash")] string Hash) : ApiRecord;

/// <summary>The 2000 heights of the best chain that one grain serves.</summary>
/// <param name="Number">The number of the segment: its heights divided by 2000.</param>
/// <param name="First">Its first height.</param>
/// <param name="Last">Its last height, which the chain may not have reached yet.</param>
/// <param name="Blocks">The number of its heights that have a block.</param>
/// <param name="Silo">The silo on which its grain runs; null while the grain moves.</param>
public sealed record SegmentFacts(
    [property: JsonPropertyName("number")] int Number,
    [property: JsonPropertyName("first")] int First,
    [property: JsonPropertyName("last")] int Last,
    [property: JsonPropertyName("blocks")] int Blocks,
    [property: JsonPropertyName("silo")] string? Silo) : ApiRecord;
