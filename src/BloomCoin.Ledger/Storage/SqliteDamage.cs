using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Storage;

/// <summary>Reads a whole database to find damage. SQLite has no checksums, and copies a damaged page like any other.</summary>
internal static class SqliteDamage
{
    private const string SelectBlocks = """
        SELECT h.height, h.hash, h.bytes, b.bytes FROM best_chain c
        CROSS JOIN header h ON h.id = c.header_id CROSS JOIN body b ON b.header_id = h.id WHERE c.height >= @start ORDER BY c.height
        """;

    /// <summary>Checks the structure of all pages, and each block of the best chain. Returns the first fault; null if none.</summary>
    public static string? Find(SqliteConnection database, int tip)
    {
        using var pages = new SqliteCommand("PRAGMA main.cache_size = -32000; PRAGMA main.quick_check(1)", database);
        if (pages.ExecuteScalar() is string fault and not "ok") return fault.Split('\n')[^1];

        var db = new StoreSession(database, CancellationToken.None);
        using var bodies = new PackedBodies(db);
        using var row = new SqliteStatement(db, SelectBlocks);
        row.With(1);
        for (var height = 1; height <= tip; height++)
        {
            if (!row.Run() || row.Number(0) != height) return $"block {height} is missing";
            if (!IsIntact(bodies, row.Bytes(1), row.Bytes(2), row.Bytes(3))) return $"block {height} is not the block that was stored";
        }

        return null;
    }

    /// <summary>Compares the schema with the one that the scripts make. Further indexes and views may exist, but no triggers.</summary>
    public static async Task<string?> FindSchemaFault(StoreSession db)
    {
        await using var empty = new SqliteConnection("Data Source=:memory:");
        await empty.OpenAsync(db.Cancellation);
        var made = new StoreSession(empty, db.Cancellation);
        foreach (var script in SchemaScript.ReadAll(SqlDialect.Sqlite, "chain")) await made.Execute(script.Text);
        var found = await ReadSchema(db);
        var foreign = (await ReadSchema(made)).Except(found).Concat(found.Where(one => one.Kind == "trigger"));
        return foreign.Select(one => $"the {one.Kind} {one.Name}").FirstOrDefault();

        static Task<IReadOnlyList<(string Kind, string Name, string Text)>> ReadSchema(StoreSession db) => db.All(
            "SELECT type, name, coalesce(sql, '') FROM sqlite_master WHERE name <> 'restored' OR type <> 'table'",
            row => (row.GetString(0), row.GetString(1), row.GetString(2).ReplaceLineEndings("\n")));
    }

    /// <summary>Checks all pages, and compares each index with its table. Returns the first fault; null if there is none.</summary>
    public static async Task<string?> FindIndexFault(StoreSession db)
    {
        var cache = await db.First("PRAGMA cache_size", row => row.GetInt32(0));
        await db.Execute("PRAGMA cache_size = -64000");
        try
        {
            var verdict = (await db.First("PRAGMA integrity_check(1)", row => row.GetString(0)))!;
            return verdict == "ok" ? null : verdict.Split('\n')[^1];
        }
        finally
        {
            await db.Execute(FormattableString.Invariant($"PRAGMA cache_size = {cache}"));   // the connection returns to the pool
        }
    }

    private static bool IsIntact(PackedBodies bodies, ReadOnlySpan<byte> hash, ReadOnlySpan<byte> header, ReadOnlySpan<byte> body)
    {
        try
        {
            var bytes = bodies.ReadBlock(header, body);   // compares the checksum of a packed body, which covers its outputs too
            if (BlockHeader.HashOf(header) != new Hash256(hash)) return false;
            if (PackedBodies.IsPacked(body)) return true;

            var block = StoredRows.BlockOf(bytes);
            return CertificateRules.Check(block.Certificate, block.Header) is null
                && MerkleRoot.Compute([.. block.Transactions.Select(transaction => transaction.Id)], out _) == block.Header.MerkleRoot;
        }
        catch (Exception exception) when (exception is ChainStoreException or ArgumentException)
        {
            return false;
        }
    }
}
