namespace BloomCoin.Ledger.Storage;

/// <summary>The questions that depend on how a database stores outputs and history.</summary>
/// <param name="isOwned">The condition for the rows of @address in coin and history.</param>
/// <param name="preface">What precedes a question that must read an index in its order.</param>
internal class LedgerStatements(string isOwned = "address = @address", string preface = "")
{
    /// <summary>Who is on the other side of a transaction of an address: the payees if the address pays, otherwise the payers.</summary>
    private const string OtherSide = """
        SELECT o.address FROM history o
        WHERE o.height = y.height AND o.position = y.position AND (o.sent > 0) <> (y.sent > 0) AND o.received + o.sent > 0
        """;

    /// <summary>
    /// Number and sum of an address's unspent outputs, and the sum of those that coinbases above @mature created. Reads all of them. Sums
    /// the upper and the lower 32 bits of the amounts separately, because the whole can exceed 63 bits.
    /// </summary>
    public string SumBalance { get; } = $"""
        SELECT count(*), CAST(coalesce(sum(amount >> 32), 0) AS bigint), CAST(coalesce(sum(amount & 4294967295), 0) AS bigint),
               CAST(coalesce(sum(CASE WHEN is_coinbase AND height > @mature THEN amount END), 0) AS bigint)
        FROM coin WHERE {isOwned} AND spent_height IS NULL
        """;

    /// <summary>One page of the transactions of an address, on PostgreSQL.</summary>
    public string SelectHistory { get; } = preface + $"""
        SELECT y.height, y.position, y.txid, y.received, y.sent, h.bytes, y.balance,
            ({OtherSide} ORDER BY o.address LIMIT 1), ({OtherSide} LIMIT 1 OFFSET 1) IS NOT NULL
        FROM history y JOIN best_chain c ON c.height = y.height JOIN header h ON h.id = c.header_id
        WHERE {isOwned} AND (y.height, y.position) < (@height, @position)
        ORDER BY y.height DESC, y.position DESC LIMIT @count
        """;

    /// <summary>One page of an address's unspent outputs.</summary>
    public required string SelectUnspent { get; init => field = preface + value; }

    /// <summary>The same, largest first.</summary>
    public required string SelectLargest { get; init => field = preface + value; }

    /// <summary>The header, body and height of the block with a transaction, and its position there if the history has it.</summary>
    public required string SelectHolder { get; init => field = preface + value; }

    /// <summary>Removes the blocks above a height from the history.</summary>
    public string CutHistory { get; init; } = "DELETE FROM history WHERE height > @height";
}
