namespace BloomCoin.Ledger.Storage;

/// <summary>The questions that depend on how a database stores outputs and history.</summary>
/// <param name="isOwned">The condition for the rows of @address in coin and history.</param>
internal sealed class LedgerStatements(string isOwned = "address = @address")
{
    /// <summary>
    /// Number and sum of an address's unspent outputs, and the sum of those that coinbases above @mature created. Reads all of them. Sums
    /// the upper and the lower 32 bits of the amounts separately, because the whole can exceed 63 bits.
    /// </summary>
    public string SumBalance { get; } = $"""
        SELECT count(*), CAST(coalesce(sum(amount >> 32), 0) AS bigint), CAST(coalesce(sum(amount & 4294967295), 0) AS bigint),
               CAST(coalesce(sum(CASE WHEN is_coinbase AND height > @mature THEN amount END), 0) AS bigint)
        FROM coin WHERE {isOwned} AND spent_height IS NULL
        """;

    /// <summary>Removes the blocks above a height from the history.</summary>
    public string CutHistory { get; init; } = "DELETE FROM history WHERE height > @height";
}
