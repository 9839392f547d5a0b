using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>The statements for the table of claims on SQLite. <see cref="ChainStore"/> says what they do.</summary>
internal static class SqliteClaims
{
    private const string SelectClaim = """
        SELECT height, position FROM claim WHERE name = @name AND owner_id = (SELECT id FROM owner WHERE address = @address)
        ORDER BY height, position LIMIT 1
        """;

    private const string InsertClaim =
        "INSERT OR IGNORE INTO claim (name, height, position, owner_id) VALUES (@name, @height, @place, @owner)";

    public static IReadOnlyList<TransactionPlace?>? Find(StoreSession db, SqliteRecentRows? recent, IReadOnlyList<PayerClaim> claims)
    {
        using SqliteStatement hasAll = new(db, ChainStore.HasAllClaims), row = new(db, SelectClaim);
        if (!hasAll.Run() || hasAll.Number(0) == 0) return null;
        var (places, tip) = (new TransactionPlace?[claims.Count], SqliteQueries.ReadTip(db));
        for (var i = 0; i < places.Length; i++)
        {
            if (recent?.IsUnclaimed(tip, claims[i]) == true) continue;
            if (row.With(Mark.ToBytes(claims[i].Name)).With(claims[i].Payer).Run())
                places[i] = new TransactionPlace(checked((int)row.Number(0)), checked((int)row.Number(1)));
            else recent?.AddUnclaimed(tip, claims[i]);
        }

        return places;
    }

    /// <returns>The claims with their payers; null if the table does not reach their blocks, and so has not got them.</returns>
    public static List<PayerClaim>? Write(StoreSession db, SqliteLedger ledger, IReadOnlyList<ClaimRow> claims, Hash256 last)
    {
        using SqliteStatement reaches = new(db, "SELECT 1 FROM tip WHERE claimed = @last"), insert = new(db, InsertClaim);
        if (claims.Count > 0 && !reaches.With(last).Run()) return null;
        var written = new List<PayerClaim>(claims.Count);
        foreach (var (name, input, place) in claims)
        {
            if (ledger.Find(input) is not { Stored.Coin.Address: var payer }) continue;
            insert.With(Mark.ToBytes(name)).With(place.Height).With(place.Position).With(ledger.OwnerOf(payer)).Run();
            written.Add(new PayerClaim(payer, name));
        }

        return written;
    }

    public static void Delete(StoreSession db, byte[][] names, int height)
    {
        using var delete = new SqliteStatement(db, "DELETE FROM claim WHERE name = @name AND height > @height");
        foreach (var name in names) delete.With(name).With(height).Run();
    }
}
