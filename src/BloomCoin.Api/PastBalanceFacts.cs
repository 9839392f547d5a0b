using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The balance of an address at a past moment. A later block is final, so the answer is final too.</summary>
/// <param name="Address">The address.</param>
/// <param name="At">The last second that counts, such as 2026-03-31T23:59:59Z for the day 2026-03-31.</param>
/// <param name="Total">The sum of the outputs that were unspent after the block, in units.</param>
/// <param name="Block">The last block that is not dated after that second; null if the network had not begun.</param>
public sealed record PastBalanceFacts(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("at")] string At,
    [property: JsonPropertyName("total")] ulong Total,
    [property: JsonPropertyName("block")] BlockPlaceFacts? Block) : ApiRecord;
