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

    public static IReadOnlyList<TransactionPlace?>? Find(StoreSession db, IReadOnlyList<PayerClaim> claims)
    {
        using SqliteStatement hasAll = new(db, ChainStore.HasAllClaims), row = new(db, SelectClaim);
        if (!hasAll.Run() || hasAll.Number(0) == 0) return null;
        var places = new TransactionPlace?[claims.Count];
        for (var i = 0; i < places.Length; i++)
        {
            if (row.WithName(claims[i].Name).With(claims[i].Payer).Run())
                places[i] = new TransactionPlace(checked((int)row.Number(0)), checked((int)row.Number(1)));
        }

        return places;
    }

    /// <summary>Returns whether any payer has claimed one of some names. The table must reach the tip.</summary>
    public static bool HasAny(StoreSession db, RecentRows? recent, RowVersion version, IReadOnlyList<UInt128> names)
    {
        using var row = new SqliteStatement(db, "SELECT 1 FROM claim WHERE name = @name");
        foreach (var name in names)
        {
            if (recent?.IsUnclaimed(version, name) == true) continue;
            if (row.WithName(name).Run()) return true;
            recent?.AddUnclaimed(version, name);
        }

        return false;
    }

    /// <returns>False if the table does not reach the blocks of the claims, and so has not got them.</returns>
    public static bool Write(StoreSession db, SqliteLedger ledger, IReadOnlyList<ClaimRow> claims, Hash256 last)
    {
        using SqliteStatement reaches = new(db, "SELECT 1 FROM tip WHERE claimed = @last"), insert = new(db, InsertClaim);
        if (claims.Count > 0 && !reaches.With(last).Run()) return false;
        foreach (var (name, input, place) in claims)
        {
            if (ledger.Find(input) is { Stored.Coin.Address: var payer })
                insert.WithName(name).With(place.Height).With(place.Position).With(ledger.OwnerOf(payer)).Run();
        }

        return true;
    }

    public static void Delete(StoreSession db, byte[][] names, int height)
    {
        using var delete = new SqliteStatement(db, "DELETE FROM claim WHERE name = @name AND height > @height");
        foreach (var name in names) delete.With(name).With(height).Run();
    }
}
