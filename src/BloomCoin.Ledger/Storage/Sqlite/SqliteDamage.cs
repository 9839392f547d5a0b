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
