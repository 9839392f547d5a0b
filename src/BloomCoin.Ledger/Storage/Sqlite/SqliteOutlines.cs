using System.Buffers.Binary;
using BloomCoin.Chain;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>Reads summaries of blocks on SQLite, from a few bytes of each body instead of the whole, which can have 32 MiB.</summary>
/// <remarks>All rows share one handle, because opening one takes several times as long as the read.</remarks>
internal sealed class SqliteOutlines(sqlite3 connection) : IDisposable
{
    private sqlite3_blob? _body;

    /// <param name="db">The transaction.</param>
    /// <param name="sql">A query for the bytes and the id of headers.</param>
    /// <param name="bind">Binds its parameters.</param>
    public static IReadOnlyList<BlockOutline> Read(StoreSession db, string sql, Action<SqliteStatement> bind)
    {
        using var reader = new SqliteOutlines(((SqliteConnection)db.Connection).Handle!);
        using var row = new SqliteStatement(db, sql);
        bind(row);
        var outlines = new List<BlockOutline>();
        while (row.Run()) outlines.Add(reader.Read(row.Bytes(0).ToArray(), row.Number(1)));
        return outlines;
    }

    public void Dispose() => _body?.Dispose();

    private BlockOutline Read(byte[] header, long id)
    {
        if (_body is null) Check(raw.sqlite3_blob_open(connection, "main", "body", "bytes", id, flags: 0, out _body));
        else Check(raw.sqlite3_blob_reopen(_body, id));
        var stored = raw.sqlite3_blob_bytes(_body);
        Span<byte> start = stackalloc byte[PackedBodies.PrefixLength + sizeof(uint)];
        Check(raw.sqlite3_blob_read(_body, start, 0));
        var (length, at) = PackedBodies.IsPacked(start) ? (PackedBodies.PlainLengthOf(start), PackedBodies.PrefixLength) : (stored, 0);
        at += sizeof(uint) + BinaryPrimitives.ReadInt32LittleEndian(start[at..]);   // the certificate
        Span<byte> list = stackalloc byte[Math.Clamp(stored - at, sizeof(uint), StoredRows.OutlineLength)];
        Check(raw.sqlite3_blob_read(_body, list, at));
        return StoredRows.OutlineOf(header, BlockHeader.Length + length, list);
    }

    private void Check(int result) => SqliteException.ThrowExceptionForRC(result, connection);
}
