using System.Text.Json;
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
    string Network,
    string Transaction,
    int Index,
    IReadOnlyList<string> Path,
    IReadOnlyList<string> Headers,
    int Height,
    IReadOnlyList<ReceiptVote> Votes) : IJsonOnDeserialized
{
    private string _network = Network, _transaction = Transaction;
    private int _index = Index, _height = Height;
    private IReadOnlyList<string> _path = Path, _headers = Headers;
    private IReadOnlyList<ReceiptVote> _votes = Votes;

    [JsonPropertyName("network")]
    public string Network { get => _network; init => _network = value; }

    [JsonPropertyName("transaction")]
    public string Transaction { get => _transaction; init => _transaction = value; }

    [JsonPropertyName("index")]
    public int Index { get => _index; init => _index = value; }

    [JsonPropertyName("path")]
    public IReadOnlyList<string> Path { get => _path; init => _path = value; }

    [JsonPropertyName("headers")]
    public IReadOnlyList<string> Headers { get => _headers; init => _headers = value; }

    [JsonPropertyName("height")]
    public int Height { get => _height; init => _height = value; }

    [JsonPropertyName("votes")]
    public IReadOnlyList<ReceiptVote> Votes { get => _votes; init => _votes = value; }

    /// <summary>The proofs of earlier amendments as hexadecimal digits, oldest first; null if there are none.</summary>
    [JsonPropertyName("amendments"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Amendments { get; init; }

    /// <summary>The members of the JSON that have none of the API's names; null after it has been read.</summary>
    [JsonInclude, JsonExtensionData]
    internal Dictionary<string, JsonElement>? Unknown { get; set; }

    /// <summary>Reads a receipt that a program of version 0.3.0 has stored without options, under the names of the properties.</summary>
    void IJsonOnDeserialized.OnDeserialized()
    {
        (var stored, Unknown) = (Unknown, null);
        if (_network is not null || stored?.ContainsKey(nameof(Network)) != true) return;
        try
        {
            (_network, _transaction) = (TextOf(stored[nameof(Network)]), TextOf(stored[nameof(Transaction)]));
            (_index, _height) = (stored[nameof(Index)].GetInt32(), stored[nameof(Height)].GetInt32());
            _path = [.. stored[nameof(Path)].EnumerateArray().Select(TextOf)];
            _headers = [.. stored[nameof(Headers)].EnumerateArray().Select(TextOf)];
            _votes = [.. stored[nameof(Votes)].EnumerateArray().Select(vote => new ReceiptVote(
                TextOf(vote.GetProperty(nameof(ReceiptVote.Key))), TextOf(vote.GetProperty(nameof(ReceiptVote.Signature)))))];
        }
        catch (Exception wrong) when (wrong is KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new JsonException("a part of the receipt is missing, or has another type", wrong);
        }

        static string TextOf(JsonElement value) => value.GetString()!;
    }
}

/// <summary>A sealer's commit.</summary>
/// <param name="Key">The sealer's public key.</param>
/// <param name="Signature">Its Ed25519 signature, as 128 hexadecimal digits.</param>
public sealed record ReceiptVote(
    [property: JsonPropertyName("key")] string Key,
    [property: JsonPropertyName("signature")] string Signature);
