using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The proof that a transaction is final, for somebody who has only the definition of the network (spec/payments 6).</summary>
/// <param name="Network">The genesis hash.</param>
/// <param name="Transaction">The bytes of the transaction, as hexadecimal digits.</param>
/// <param name="Index">Its position in its block. Bit i says that the neighbour on level i of the merkle tree is the left one.</param>
/// <param name="Path">The neighbour on each level of the merkle tree, from the txid up.</param>
/// <param name="Headers">The header of its block, and those after it up to the block with the votes; at most 10 000.</param>
/// <param name="Height">The height of that last block.</param>
/// <param name="Votes">The sealers' commits of that block.</param>
public sealed record Receipt(
    [property: JsonPropertyName("network")] string Network,
    [property: JsonPropertyName("transaction")] string Transaction,
    [property: JsonPropertyName("index")] int Index,
    [property: JsonPropertyName("path")] IReadOnlyList<string> Path,
    [property: JsonPropertyName("headers")] IReadOnlyList<string> Headers,
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("votes")] IReadOnlyList<ReceiptVote> Votes) : ApiRecord
{
    /// <summary>The proofs of earlier amendments as hexadecimal digits, oldest first; null if there are none.</summary>
    [JsonPropertyName("amendments"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Amendments { get; init; }

    /// <summary>
    /// The bytes of the transaction that the first input spends, which prove the payer. Null for a coinbase, and on a private network
    /// unless the caller has asked for it.
    /// </summary>
    [JsonPropertyName("source"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }
}

/// <summary>A sealer's commit.</summary>
/// <param name="Key">The sealer's public key.</param>
/// <param name="Signature">Its Ed25519 signature, as 128 hexadecimal digits.</param>
public sealed record ReceiptVote(
    [property: JsonPropertyName("key")] string Key,
    [property: JsonPropertyName("signature")] string Signature) : ApiRecord;
