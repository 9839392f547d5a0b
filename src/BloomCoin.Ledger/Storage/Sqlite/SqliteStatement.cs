using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text.Json;
using BloomCoin.Chain;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>A statement that runs once for each of many rows. Each run binds all its parameters, in their order.</summary>
/// <remarks>
/// <see cref="SqliteCommand"/> would box each value and search for its parameter by name, and take as long as SQLite. Numbers are bound
/// and columns are read without the safe handle, whose counting takes longer. The statement is this object's alone until it is disposed.
/// </remarks>
internal sealed partial class SqliteStatement(StoreSession db, string sql) : IDisposable
{
    private const string Library = "e_sqlite3";

    private readonly sqlite3 _connection = ((SqliteConnection)db.Connection).Handle!;
    private sqlite3_stmt? _prepared;
    private int _bound;

    private nint Handle => _prepared!.DangerousGetHandle();

    public SqliteStatement With(long? number)
    {
        Next();
        return Check(number is { } value ? BindNumber(Handle, _bound, value) : BindNull(Handle, _bound));
    }

    public SqliteStatement With(bool flag) => With(flag ? 1 : 0);

    public SqliteStatement With(ReadOnlySpan<byte> bytes) => Check(raw.sqlite3_bind_blob(Next(), _bound, bytes));

    public SqliteStatement With(Hash256 hash)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        hash.CopyTo(bytes);
        return With(bytes);
    }

    /// <summary>Binds the name of a claim.</summary>
    public SqliteStatement WithName(UInt128 name)
    {
        Span<byte> bytes = stackalloc byte[Mark.HalfLength];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, name);
        return With(bytes);
    }

    public SqliteStatement With(Hash256? hash) => hash is { } value ? With(value) : With(number: null);

    /// <summary>Binds a list for <c>json_each(CAST(... AS text))</c>. One run for all is twice as fast as a run for each.</summary>
    public SqliteStatement WithJson(List<long> numbers) => With(JsonSerializer.SerializeToUtf8Bytes(numbers));

    /// <summary>Binds two parameters: the amount and the number of outputs.</summary>
    public SqliteStatement With(UnspentSum? sum) => (sum is { } known ? With(known.ToBytes()) : With(number: null)).With(sum?.Outputs);

    /// <summary>Runs the statement, and returns whether it has found a row.</summary>
    public bool Run()
    {
        _bound = 0;
        var result = raw.sqlite3_step(Prepare());
        Check(result);
        return result == raw.SQLITE_ROW;
    }

    /// <summary>Runs an INSERT, and returns the id of the new row.</summary>
    public long Insert()
    {
        Run();
        return raw.sqlite3_last_insert_rowid(_connection);
    }

    public bool IsNull(int column) => ReadType(Handle, column) == raw.SQLITE_NULL;

    public long Number(int column) => ReadNumber(Handle, column);

    /// <summary>Returns a view that is valid until the next parameter is bound.</summary>
    public unsafe ReadOnlySpan<byte> Bytes(int column) => new((void*)ReadBytes(Handle, column), ReadLength(Handle, column));

    public void Dispose()
    {
        if (_prepared is null) return;
        raw.sqlite3_reset(_prepared);
        raw.sqlite3_clear_bindings(_prepared);   // SQLite has copied the blobs, and one can be a whole block
        if (db.Prepared is { } idle) idle.Raw.Return(sql, _prepared);
        else _prepared.Dispose();
        _prepared = null;
    }

    [LibraryImport(Library, EntryPoint = "sqlite3_bind_int64")]
    private static partial int BindNumber(nint statement, int parameter, long number);

    [LibraryImport(Library, EntryPoint = "sqlite3_bind_null")]
    private static partial int BindNull(nint statement, int parameter);

    [LibraryImport(Library, EntryPoint = "sqlite3_column_type")]
    private static partial int ReadType(nint statement, int column);

    [LibraryImport(Library, EntryPoint = "sqlite3_column_int64")]
    private static partial long ReadNumber(nint statement, int column);

    [LibraryImport(Library, EntryPoint = "sqlite3_column_blob")]
    private static partial nint ReadBytes(nint statement, int column);

    [LibraryImport(Library, EntryPoint = "sqlite3_column_bytes")]
    private static partial int ReadLength(nint statement, int column);

    /// <summary>Moves to the next parameter. The first one ends the previous run.</summary>
    private sqlite3_stmt Next()
    {
        var statement = Prepare();
        if (_bound++ == 0) raw.sqlite3_reset(statement);
        return statement;
    }

    private sqlite3_stmt Prepare() => _prepared ??= db.Prepared?.Raw.Take(sql) ?? Compile();

    /// <remarks>A failed or interrupted call returns a null handle. It must not be kept, because SQLite would dereference it.</remarks>
    private sqlite3_stmt Compile()
    {
        Check(raw.sqlite3_prepare_v2(_connection, sql, out var statement));
        return statement;
    }

    private SqliteStatement Check(int result)
    {
        SqliteException.ThrowExceptionForRC(result, _connection);
        return this;
    }
}
