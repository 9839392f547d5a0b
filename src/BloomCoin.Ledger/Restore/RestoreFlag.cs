using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Restore;

/// <summary>Tells whether a database still has everything that its backup has brought, whatever the version of its schema.</summary>
internal static class RestoreFlag
{
    /// <summary>The number of columns of restore_check if a version has begun the check that kept the whole backup.</summary>
    private const int FormerColumns = 6;

    /// <summary>Returns whether the database is marked as restored, or has an unfinished check that left nothing behind.</summary>
    public static async Task<bool> IsForeign(StoreSession db, SqlDialect dialect) =>
        await IsSet(db, dialect) || (await db.First(dialect.HasTable, _ => true, ("@name", "restore_check"))
            && await db.First("SELECT * FROM restore_check", row => row.FieldCount <= FormerColumns));

    public static async Task<bool> IsSet(StoreSession db, SqlDialect dialect) =>
        await db.First(dialect.HasTable, _ => true, ("@name", "restored")) && await db.First("SELECT 1 FROM restored", _ => true);
}
