namespace BloomCoin.Ledger.Storage;

/// <summary>Writes the records of signers on SQLite.</summary>
internal static class SqliteSigners
{
    /// <summary>Before a network has the rule, a block may have several records of an address.</summary>
    private const string InsertRecord =
        "INSERT OR IGNORE INTO signer_record (address, height, position, signers) VALUES (@address, @height, @position, @signers)";

    /// <summary>Adds the records of blocks whose outputs are stored.</summary>
    public static void Write(StoreSession db, SqliteLedger ledger, IReadOnlyList<SignerRow> rows)
    {
        if (rows.Count == 0) return;
        using var insert = new SqliteStatement(db, InsertRecord);
        foreach (var (signers, input, place) in rows)
        {
            var payer = ledger.Find(input)?.Stored.Coin.Address ?? throw CoinChanges.NotUnspent();
            insert.With(payer).With(place.Height).With(place.Position).With(signers.ToBytes()).Run();
        }
    }
}
