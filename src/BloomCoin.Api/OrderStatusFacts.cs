using System.ComponentModel;
using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>What has become of a payer's id, with its rests.</summary>
/// <param name="Id">The id.</param>
/// <param name="State">"unknown", "open", "paid", "partly_paid" or "cancelled". An unknown or open id can still be paid.</param>
/// <param name="Txids">The transactions that the node has for the id, in the order of the payees.</param>
/// <param name="Block">The block of the last transaction; null if that one is pending, or if there is none.</param>
/// <param name="Paid">The payees of the final transactions.</param>
/// <param name="Pending">The payees of the other transactions.</param>
/// <param name="UnsentParts">The number of transactions that the order still needs.</param>
/// <param name="NextRest">
/// The id under which bloom pay --rest can pay further rows; null if no rest can begin now. A paid id has one too, because rows can be
/// added to its table.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OrderStatusFacts(
    [property: JsonPropertyName("id")] string Id,
    [property: JsonPropertyName("state")] string State,
    [property: JsonPropertyName("txids")] IReadOnlyList<string> Txids,
    [property: JsonPropertyName("block")] BlockPlaceFacts? Block,
    [property: JsonPropertyName("paid")] IReadOnlyList<OrderPayeeFacts> Paid,
    [property: JsonPropertyName("pending")] IReadOnlyList<OrderPayeeFacts> Pending,
    [property: JsonPropertyName("unsent_parts")] int UnsentParts,
    [property: JsonPropertyName("next_rest")] string? NextRest) : ApiRecord
{
    /// <summary>The signers that the order sets, if it is a change of signers. Only bloom order gives them; otherwise null.</summary>
    [JsonPropertyName("new_signers")]
    public SignersFacts? NewSigners { get; init; }
}

/// <summary>A payee of an order's transaction.</summary>
/// <param name="Address">The address that is paid.</param>
/// <param name="Amount">The amount in units.</param>
/// <param name="Reference">What the payment is for; null if it has no reference.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OrderPayeeFacts(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("amount")] ulong Amount,
    [property: JsonPropertyName("reference")] string? Reference) : ApiRecord;
