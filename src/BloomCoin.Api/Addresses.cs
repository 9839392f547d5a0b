using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The balance of an address. Amounts are in units.</summary>
/// <param name="Address">The address.</param>
/// <param name="Height">The height of the tip for which the balance was computed.</param>
/// <param name="Total">The sum of all unspent outputs.</param>
/// <param name="Spendable">The part that the next block may spend.</param>
/// <param name="Immature">The part in coinbase outputs that are less than 7 blocks old.</param>
/// <param name="Outputs">The number of unspent outputs.</param>
/// <param name="Unspent">The unspent outputs; null if they were not requested.</param>
public sealed record BalanceFacts(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("total")] ulong Total,
    [property: JsonPropertyName("spendable")] ulong Spendable,
    [property: JsonPropertyName("immature")] ulong Immature,
    [property: JsonPropertyName("outputs")] long Outputs,
    [property: JsonPropertyName("unspent")] IReadOnlyList<UnspentFacts>? Unspent) : ApiRecord
{
    /// <summary>The part that a payment can spend now, pending transactions included; null if it was not requested.</summary>
    [JsonPropertyName("available")]
    public ulong? Available { get; init; }

    /// <summary>The part that can be spent after the next block; null if it was not requested.</summary>
    [JsonPropertyName("waiting")]
    public ulong? Waiting { get; init; }

    /// <summary>The signers that the address has set, as they hold for the next block; null if its own key signs.</summary>
    [JsonPropertyName("signers")]
    public SignersFacts? Signers { get; init; }

    /// <summary>True if the network has the rule by which an address sets its signers; otherwise null.</summary>
    [JsonPropertyName("can_set_signers")]
    public bool? CanSetSigners { get; init; }

    /// <summary>The number of the address's next change of signers. Only bloom balance gives it; otherwise null.</summary>
    [JsonPropertyName("next_change")]
    public int? NextChange { get; init; }
}

/// <summary>What an address can pay with, pending transactions included. Amounts are in units.</summary>
/// <param name="Address">The address.</param>
/// <param name="Height">The height of the tip.</param>
/// <param name="Available">The sum that payments can spend now.</param>
/// <param name="Immature">The sum of coinbase outputs that are less than 7 blocks old.</param>
/// <param name="Waiting">The sum that can be spent after the next block, because it depends on too many pending transactions.</param>
/// <param name="Outputs">The largest available outputs, largest first, as many as one transaction can spend.</param>
public sealed record AvailableFacts(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("available")] ulong Available,
    [property: JsonPropertyName("immature")] ulong Immature,
    [property: JsonPropertyName("waiting")] ulong Waiting,
    [property: JsonPropertyName("outputs")] IReadOnlyList<AvailableOutputFacts> Outputs) : ApiRecord
{
    /// <summary>
    /// The fee that a payment should have now, in units a byte: the network's rate, or 1.
    /// </summary>
    [JsonPropertyName("fee_rate")]
    public ulong? FeeRate { get; init; }

    /// <summary>The greatest possible number of available outputs beyond <c>outputs</c>; null if that list has all of them.</summary>
    [JsonPropertyName("unlisted")]
    public long? Unlisted { get; init; }

    /// <summary>The transactions that claim the requested names; null if the node has not looked any up. Sign no order then.</summary>
    [JsonPropertyName("claims")]
    public IReadOnlyList<ClaimFacts>? Claims { get; init; }

    /// <summary>Sent only by a node of version 0.15 or earlier, where it means the same as <c>must_wait</c>.</summary>
    [JsonPropertyName("must_spend")]
    public AvailableOutputFacts? MustSpend { get; init; }

    /// <summary>True if the payer must not sign an order, because the network's blocks may still repeat a claim; otherwise null.</summary>
    [JsonPropertyName("must_wait")]
    public bool? MustWait { get; init; }

    /// <summary>The signers that the address has set, as they hold for the next block; null if its own key signs.</summary>
    [JsonPropertyName("signers")]
    public SignersFacts? Signers { get; init; }

    /// <summary>True if the network has the rule by which an address sets its signers; otherwise null.</summary>
    [JsonPropertyName("can_set_signers")]
    public bool? CanSetSigners { get; init; }

    /// <summary>The signers that a pending transaction sets; null if there is none. They cannot sign until a block has it.</summary>
    [JsonPropertyName("pending_signers")]
    public SignersFacts? PendingSigners { get; init; }
}

/// <summary>The claims of a payer.</summary>
/// <param name="Address">The payer.</param>
/// <param name="Claims">One entry for each requested name that is claimed.</param>
public sealed record ClaimsFacts(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("claims")] IReadOnlyList<ClaimFacts> Claims) : ApiRecord;

/// <summary>The transaction that claims a name for its payer.</summary>
/// <param name="Name">The name in its mark, 32 hexadecimal digits.</param>
/// <param name="Digest">The digest in its mark, 32 hexadecimal digits.</param>
/// <param name="Txid">The transaction id.</param>
/// <param name="Block">The block that contains it; null if it is pending.</param>
/// <param name="Fee">The fee in units; null if it is in a block.</param>
public sealed record ClaimFacts(
    [property: JsonPropertyName("name")] string Name,
    [property: JsonPropertyName("digest")] string Digest,
    [property: JsonPropertyName("txid")] string Txid,
    [property: JsonPropertyName("block")] BlockPlaceFacts? Block,
    [property: JsonPropertyName("fee")] ulong? Fee = null) : ApiRecord;

/// <summary>An output that a payment can spend now.</summary>
/// <param name="Output">The output as txid:index.</param>
/// <param name="Amount">The amount in units.</param>
/// <param name="Pending">Whether a pending transaction creates it.</param>
public sealed record AvailableOutputFacts(
    [property: JsonPropertyName("output")] string Output,
    [property: JsonPropertyName("amount")] ulong Amount,
    [property: JsonPropertyName("pending")] bool Pending) : ApiRecord;

/// <summary>A page of the unspent outputs of an address.</summary>
/// <param name="Height">The height of the tip.</param>
/// <param name="Unspent">The outputs, largest first.</param>
/// <param name="Next">The path of the next page; null for the last one.</param>
public sealed record UnspentPage(
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("unspent")] IReadOnlyList<UnspentFacts> Unspent,
    [property: JsonPropertyName("next")] string? Next) : ApiRecord;

/// <summary>An unspent output. A payment can spend it now if it is neither immature nor pending.</summary>
/// <param name="Output">The output as txid:index.</param>
/// <param name="Amount">The amount in units.</param>
/// <param name="Height">The height of its block.</param>
/// <param name="Coinbase">Whether it is an output of a coinbase transaction.</param>
/// <param name="Immature">Whether it is too recent for the next block to spend it.</param>
/// <param name="Pending">Whether a pending transaction spends it.</param>
public sealed record UnspentFacts(
    [property: JsonPropertyName("output")] string Output,
    [property: JsonPropertyName("amount")] ulong Amount,
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("coinbase")] bool Coinbase,
    [property: JsonPropertyName("immature")] bool Immature,
    [property: JsonPropertyName("pending")] bool Pending = false) : ApiRecord;

/// <summary>A page of the transactions that paid an address or were paid by it.</summary>
/// <param name="Address">The address.</param>
/// <param name="IndexedHeight">The list is complete up to this height. It is below the tip only while a node builds the index for the first time.</param>
/// <param name="Transactions">The transactions: pending ones first, then newest first. Long ones shorten the page.</param>
/// <param name="Next">The path of the next page; null for the last one.</param>
public sealed record HistoryPage(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("indexed_height")] int IndexedHeight,
    [property: JsonPropertyName("transactions")] IReadOnlyList<HistoryFacts> Transactions,
    [property: JsonPropertyName("next")] string? Next) : ApiRecord
{
    /// <summary>
    /// True if the node may have further transactions of the address: more are pending than it lists, or its index lacks final blocks.
    /// Otherwise null.
    /// </summary>
    [JsonPropertyName("incomplete")]
    public bool? Incomplete { get; init; }
}

/// <summary>A transaction from the point of view of one address.</summary>
/// <param name="Txid">The transaction id.</param>
/// <param name="Height">The height of its block; null if it is pending.</param>
/// <param name="Time">The timestamp of its block, or when the node received it.</param>
/// <param name="Received">The sum of its outputs that pay the address, in units.</param>
/// <param name="Sent">The sum of the address's outputs that it spends, in units. The balance changed by received - sent.</param>
/// <param name="Coinbase">Whether it pays the reward of a block.</param>
public sealed record HistoryFacts(
    [property: JsonPropertyName("txid")] string Txid,
    [property: JsonPropertyName("height")] int? Height,
    [property: JsonPropertyName("time")] string Time,
    [property: JsonPropertyName("received")] ulong Received,
    [property: JsonPropertyName("sent")] ulong Sent,
    [property: JsonPropertyName("coinbase")] bool Coinbase) : ApiRecord
{
    /// <summary>Who pays the address, or whom the address pays; null if there is nobody else, as for a reward.</summary>
    [JsonPropertyName("other")]
    public string? Other { get; init; }

    /// <summary>True if there are more than the <see cref="Other"/> one; otherwise null.</summary>
    [JsonPropertyName("and_others")]
    public bool? AndOthers { get; init; }

    /// <summary>What its payments to the address are for, or all its payments if the address pays; null if they have no references.</summary>
    [JsonPropertyName("references")]
    public IReadOnlyList<string>? References { get; init; }

    /// <summary>
    /// True if a pending transaction can still be lost, because another node has accepted one that spends the same output; otherwise null.
    /// </summary>
    [JsonPropertyName("contested")]
    public bool? Contested { get; init; }

    /// <summary>Whether its block is final; null if it is pending.</summary>
    [JsonPropertyName("final")]
    public bool? Final { get; init; }

    /// <summary>Its outputs that pay the address or, if the address pays, those that pay others; null for a reward.</summary>
    [JsonPropertyName("payments")]
    public IReadOnlyList<HistoryPaymentFacts>? Payments { get; init; }

    /// <summary>What the address spent beyond all outputs, in units; null if it does not pay, or if other payers cover the fee.</summary>
    [JsonPropertyName("fee")]
    public ulong? Fee { get; init; }

    /// <summary>The signers that it sets for the address; null if it sets none.</summary>
    [JsonPropertyName("signers")]
    public SignersFacts? Signers { get; init; }

    /// <summary>True if it cancels an order of the address; otherwise null.</summary>
    [JsonPropertyName("cancels")]
    public bool? Cancels { get; init; }
}

/// <summary>One payment of a transaction in a history.</summary>
/// <param name="Output">The output, as txid:index.</param>
/// <param name="To">The address that is paid.</param>
/// <param name="Amount">The amount in units.</param>
/// <param name="Reference">What the payment is for; null if it has no reference.</param>
public sealed record HistoryPaymentFacts(
    [property: JsonPropertyName("output")] string Output,
    [property: JsonPropertyName("to")] string To,
    [property: JsonPropertyName("amount")] ulong Amount,
    [property: JsonPropertyName("reference")] string? Reference) : ApiRecord;

/// <summary>What a search has found.</summary>
/// <param name="Kind">"block", "transaction", "address" or, for an IP address, "peer".</param>
/// <param name="Id">The block hash, the transaction id, the address or the IP address.</param>
/// <param name="Height">The height of the block, or of the transaction's block; null for a pending transaction and an address.</param>
/// <param name="Path">The path that returns it.</param>
public sealed record SearchFacts(
    [property: JsonPropertyName("kind")] string Kind,
    [property: JsonPropertyName("id")] string Id,
    [property: JsonPropertyName("height")] int? Height,
    [property: JsonPropertyName("path")] string Path) : ApiRecord;
