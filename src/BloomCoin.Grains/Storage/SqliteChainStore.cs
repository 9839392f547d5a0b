using System.Buffers.Binary;
using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using static BloomCoin.Grains.Storage.StoredRows;

namespace BloomCoin.Grains.Storage;

/// <summary>
/// All stores in one SQLite file. SQLite's calls block, so they run on the thread pool and not on the caller's grain scheduler. Its tasks are complete when it
/// returns them.
/// </summary>
internal sealed class SqliteChainStore(SqliteDataSource source) : ChainStore, IDisposable
{
    private const string SelectBestHeight =
        "SELECT h.height FROM header h JOIN best_chain c ON c.height = h.height AND c.header_id = h.id WHERE h.hash = @hash";

    private const string SelectBlock = "SELECT h.bytes, b.bytes FROM header h JOIN body b ON b.header_id = h.id WHERE h.hash = @hash";

    private const string SelectOutlines = """
        SELECT h.bytes, h.id FROM best_chain c JOIN header h ON h.id = c.header_id
        WHERE c.height >= @start ORDER BY c.height LIMIT @count
        """;

    private const string SelectPayments = """
        SELECT y.height, y.txid, y.address, y.received, h.bytes
        FROM history y JOIN best_chain c ON c.height = y.height JOIN header h ON h.id = c.header_id
        WHERE y.height = @height AND y.position > 0 AND y.sent = 0 AND y.received > 0 ORDER BY y.position LIMIT @count
        """;

    private const string FindRow = "SELECT id, height FROM header WHERE hash = @hash";

    private const string InsertHeader =
        "INSERT INTO header (id, hash, parent_id, height, work, bytes) VALUES (@id, @hash, @parent, @height, @work, @bytes)";

    private const string InsertBody = "INSERT INTO body (header_id, bytes) VALUES (@id, @bytes)";
    private const string InsertBest = "INSERT INTO best_chain (height, header_id) VALUES (@height, @id)";

    private const string InsertCoin = """
        INSERT INTO coin (txid, position, amount, address, height, is_coinbase, spent_height)
        VALUES (@txid, @position, @amount, @address, @height, @coinbase, @spent)
        """;

    private const string SpendCoin =
        "UPDATE coin SET spent_height = @height WHERE txid = @txid AND position = @position AND spent_height IS NULL";

    private const string UnspendCoin = "UPDATE coin SET spent_height = NULL WHERE txid = @txid AND position = @position AND spent_height > @height";

    private const string DeleteCoins = "DELETE FROM coin WHERE txid = @txid AND height > @height";

    private const string SelectCoin =
        "SELECT amount, address, height, is_coinbase, spent_height FROM coin WHERE txid = @txid AND position = @position";

    /// <summary>Adds a row, or the balances to a row of an older version.</summary>
    private const string UpsertHistory = """
        INSERT INTO history (height, position, address, txid, received, sent, balance, outputs, supply, supply_outputs)
        VALUES (@height, @position, @address, @txid, @received, @sent, @balance, @outputs, @supply, @supplyoutputs)
        ON CONFLICT (height, position, address) DO UPDATE SET
            balance = excluded.balance, outputs = excluded.outputs, supply = excluded.supply, supply_outputs = excluded.supply_outputs
        """;

    private const string SelectBalanceAt =
        "SELECT balance, outputs FROM history WHERE address = @address AND height <= @height ORDER BY height DESC, position DESC LIMIT 1";

    /// <summary>The disk space that the largest block needs: once in the write-ahead log and once in the file.</summary>
    private const long RequiredSpace = 2L * Constants.MaxBlockLength;

    private const int Busy = 5, Locked = 6;   // https://www.sqlite.org/rescode.html

    /// <summary>How long a probe waits for another write.</summary>
    private static readonly TimeSpan UsualWrite = TimeSpan.FromSeconds(1);

    /// <summary>SQLite allows one writer at a time. Waiting for this lock is fair; waiting for SQLite's own would poll the file.</summary>
    private readonly SemaphoreSlim _writer = new(1, 1);

    /// <summary>
    /// The connection of all writes. Its page cache has 32 MB instead of 2, because the outputs and addresses of a batch are on pages all over the file. Pages
    /// that do not fit are written and read again several times in one transaction.
    /// </summary>
    private SqliteConnection? _writing;

    private bool _isDisposed;

    /// <summary>The number of the last probe, which is in the file's header as its user_version.</summary>
    private int _probes = Environment.TickCount & 0xFFFFFF;

    public override Task<int[]> Locate(IReadOnlyList<Hash256> hashes, CancellationToken cancellation = default) => Read(db => Task.FromResult<int[]>(
        [.. Run(db, hashes.Select(hash => new Statement(SelectBestHeight, ("@hash", hash.ToArray())))).Select(row => row.Read() ? row.GetInt32(0) : -1)]), cancellation);

    public override Task<IReadOnlyList<byte[]?>> ReadBlocks(IReadOnlyList<Hash256> hashes, long maxBytes, CancellationToken cancellation = default) => Read(db =>
    {
        var (blocks, read) = (new List<byte[]?>(hashes.Count), 0L);
        foreach (var row in Run(db, hashes.Select(hash => new Statement(SelectBlock, ("@hash", hash.ToArray())))))
        {
            blocks.Add(row.Read() ? [.. BytesOf(row, 0), .. BytesOf(row, 1)] : null);
            read += blocks[^1]?.Length ?? 0;
            if (read > 0 && read >= maxBytes) break;
        }

        return Task.FromResult<IReadOnlyList<byte[]?>>(blocks);
    }, cancellation);

    public override Task<IReadOnlyList<BlockOutline>> ReadOutlines(int start, int count, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectOutlines, row => OutlineOf(db, row), ("@start", start), ("@count", count)), cancellation);

    public override Task<IReadOnlyList<BlockOutline>> ReadOutlines(Hash256 hash, int count, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectAncestors, row => OutlineOf(db, row), ("@hash", hash.ToArray()), ("@count", count)), cancellation);

    public override Task<IReadOnlyList<StoredCoin?>> ReadCoins(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation = default) =>
        Read(db => Task.FromResult<IReadOnlyList<StoredCoin?>>(FindCoins(db, outputs)), cancellation);

    public override Task<IReadOnlyList<BlockPayment>> ReadPayments(int start, int count, int perBlock, CancellationToken cancellation = default) => Read(db =>
    {
        var payments = new List<BlockPayment>();
        var blocks = Enumerable.Range(0, count).Select(above => new Statement(SelectPayments, ("@height", start + count - 1 - above), ("@count", perBlock)));
        foreach (var rows in Run(db, blocks))
        {
            while (rows.Read()) payments.Add(PaymentOf(rows));
        }

        return Task.FromResult<IReadOnlyList<BlockPayment>>(payments);
    }, cancellation);

    public override async Task<string?> ProbeWrite(CancellationToken cancellation = default)
    {
        if (!await _writer.WaitAsync(UsualWrite, cancellation)) throw new ChainStoreException("the node writes to the database", isTransient: true, null);
        await WriteAndRelease(() => Task.FromResult(TouchFile()), cancellation);
        return null;
    }

    public void Dispose()
    {
        if (_isDisposed) return;
        _isDisposed = true;
        _writer.Wait();   // for the end of the last write
        _writing?.Dispose();
        _writer.Dispose();
    }

    public static ChainStoreException FailureOf(SqliteException e) => new($"the database failed: {e.Message}", IsLock(e), e);

    public override Task<bool> Append(ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default)
    {
        Placement.RequireChain(expected, blocks);
        return WriteBlocks(async db =>
        {
            var last = blocks[^1];
            if (!await Move(db, expected, new ChainTip(last.Hash, last.Height, last.Work))) return false;
            Change(db, (await Place(db, blocks)).Select(row => new Statement(InsertBest, ("@height", row.Block.Height), ("@id", row.Id))));
            await WriteCoins(db, CoinChanges.Of(blocks));
            if (await db.Execute(MoveIndexed, ("@hash", last.Hash.ToArray()), ("@expected", expected?.Hash.ToArray())) == 1)
                await WriteHistory(db, HistoryChanges.Of(blocks));
            return true;
        }, cancellation);
    }

    /// <summary>Runs a query in one transaction, so that all its statements see the same state. Cancelling it ends the running statement.</summary>
    protected override Task<T> Read<T>(Func<StoreSession, Task<T>> query, CancellationToken cancellation) => Task.Run(async () =>
    {
        try
        {
            using var connection = source.OpenConnection();
            using var transaction = connection.BeginTransaction(deferred: true);
            using var end = cancellation.UnsafeRegister(static running => raw.sqlite3_interrupt((sqlite3)running!), connection.Handle);
            cancellation.ThrowIfCancellationRequested();   // an interrupt before the first statement has no effect
            return await query(new StoreSession(connection, cancellation));
        }
        catch (SqliteException e)
        {
            cancellation.ThrowIfCancellationRequested();
            throw FailureOf(e);
        }
    }, cancellation);

    protected override async Task<bool> WriteBlocks(Func<StoreSession, Task<bool>> write, CancellationToken cancellation)
    {
        await _writer.WaitAsync(cancellation);
        return await WriteAndRelease(async () =>
        {
            var connection = _writing ??= OpenWriting();
            using var transaction = connection.BeginTransaction(deferred: false);
            if (!await write(new StoreSession(connection, cancellation))) return false;
            transaction.Commit();
            return true;
        }, cancellation);
    }

    protected override async Task<object?> Write(WriterEpoch? writer, IReadOnlyList<Statement> statements, CancellationToken cancellation)
    {
        object? result = null;
        await WriteBlocks(async db =>
        {
            if (writer is not null) await RequireEpoch(db, writer);
            foreach (var row in Run(db, statements)) result ??= row.Read() ? row.GetValue(0) : null;
            return true;
        }, cancellation);
        return result;
    }

    protected override Task Insert(StoreSession db, IReadOnlyList<StoredBlock> blocks) => Place(db, blocks);

    protected override Task WriteCoins(StoreSession db, CoinChanges changes)
    {
        Change(db, changes.Made.Select(made => new Statement(InsertCoin,
            ("@txid", made.Key.TxId.ToArray()), ("@position", (long)made.Key.Index), ("@amount", (long)made.Value.Coin.Amount),
            ("@address", made.Value.Coin.Address.ToArray()), ("@height", made.Value.Coin.Height), ("@coinbase", made.Value.Coin.IsCoinbase),
            ("@spent", made.Value.SpentHeight))));
        var found = Change(db, changes.Spent.Select(spent => new Statement(SpendCoin,
            ("@height", spent.Height), ("@txid", spent.Output.TxId.ToArray()), ("@position", (long)spent.Output.Index))));
        return found == changes.Spent.Count ? Task.CompletedTask : throw CoinChanges.NotUnspent(changes.Spent.Count, found);
    }

    protected override async Task UndoCoins(StoreSession db, int height)
    {
        await foreach (var block in db.Rows(SelectBestBlocks, BlockOf, ("@start", height + 1), ("@count", int.MaxValue)))
        {
            Change(db, block.Transactions.SelectMany(transaction => transaction.Inputs).Select(input =>
                new Statement(UnspendCoin, ("@txid", input.Spends.TxId.ToArray()), ("@position", (long)input.Spends.Index), ("@height", height))));
            Change(db, block.Transactions.Select(transaction => new Statement(DeleteCoins, ("@txid", transaction.Id.ToArray()), ("@height", height))));
        }
    }

    protected override async Task WriteHistory(StoreSession db, HistoryChanges changes) => Change(db, changes.Rows(await ReadBefore(db, changes)).Select(row =>
        new Statement(UpsertHistory,
            ("@height", row.Place.Height), ("@position", row.Place.Position), ("@address", row.Address.ToArray()), ("@txid", row.TxId.ToArray()),
            ("@received", row.Received), ("@sent", row.Sent), ("@balance", row.Balance?.ToBytes()), ("@outputs", row.Balance?.Outputs),
            ("@supply", row.Supply?.ToBytes()), ("@supplyoutputs", row.Supply?.Outputs))));

    /// <summary>
    /// Runs statements one after the other, and returns the result of each. Those with the same text share a command, because preparing one takes longer than
    /// running it.
    /// </summary>
    private static IEnumerable<SqliteDataReader> Run(StoreSession db, IEnumerable<Statement> statements)
    {
        SqliteCommand? command = null;
        try
        {
            foreach (var (sql, parameters) in statements)
            {
                if (!ReferenceEquals(command?.CommandText, sql))
                {
                    command?.Dispose();
                    command = ((SqliteConnection)db.Connection).CreateCommand();
#pragma warning disable CA2100 // Every text in the stores is a constant.
                    command.CommandText = sql;
#pragma warning restore CA2100
                    foreach (var (name, _) in parameters) command.Parameters.Add(new SqliteParameter { ParameterName = name });
                }

                for (var i = 0; i < parameters.Length; i++) command.Parameters[i].Value = parameters[i].Value ?? DBNull.Value;
                using var reader = command.ExecuteReader();
                yield return reader;
            }
        }
        finally
        {
            command?.Dispose();
        }
    }

    /// <summary>Reads a few bytes of the body instead of the whole, which can have 32 MiB.</summary>
    private static BlockOutline OutlineOf(StoreSession db, DbDataReader row)
    {
        using var body = new SqliteBlob((SqliteConnection)db.Connection, "body", "bytes", row.GetInt64(1), readOnly: true);
        Span<byte> certificate = stackalloc byte[sizeof(uint)];
        body.ReadExactly(certificate);
        body.Position += BinaryPrimitives.ReadUInt32LittleEndian(certificate);
        Span<byte> list = stackalloc byte[OutlineLength];
        var read = body.ReadAtLeast(list, list.Length, throwOnEndOfStream: false);
        return StoredRows.OutlineOf(BytesOf(row, 0), BlockHeader.Length + (int)body.Length, list[..read]);
    }

    private SqliteConnection OpenWriting()
    {
        var connection = source.OpenAgain();
        Execute(connection, "PRAGMA cache_size = -32000");
        return connection;
    }

    private async Task<bool> WriteAndRelease(Func<Task<bool>> write, CancellationToken cancellation)
    {
        try
        {
            source.RequireFile();
            return await Task.Run(write, cancellation);
        }
        catch (SqliteException e)
        {
            throw FailureOf(e);
        }
        finally
        {
            _writer.Release();
        }
    }

    /// <summary>
    /// Writes a number to the first page of the file, and reads it from the file that is at the path. On a full disk the write can still succeed, because the write-ahead
    /// log reuses its old pages, so the free space is checked too.
    /// </summary>
    private bool TouchFile()
    {
        using var connection = source.OpenConnection();
        var patience = Execute(connection, "PRAGMA busy_timeout");
        connection.DefaultTimeout = (int)UsualWrite.TotalSeconds;
        Execute(connection, "PRAGMA busy_timeout = 0");
        try
        {
            Execute(connection, $"PRAGMA user_version = {++_probes}");
        }
        catch (SqliteException e) when (IsLock(e))
        {
            throw new ChainStoreException("another program holds the lock on the database: close it", isTransient: true, e) { Condition = ConditionKind.TipHeld };
        }
        finally
        {
            Execute(connection, $"PRAGMA busy_timeout = {patience}");   // the connection returns to the pool
        }

        using (var again = source.OpenAgain()) source.RequireFile(isSame: Execute(again, "PRAGMA user_version") is long probe && probe == _probes);

        var free = new DriveInfo(Path.GetDirectoryName(connection.DataSource)!).AvailableFreeSpace;
        return free >= RequiredSpace
            ? true
            : throw new ChainStoreException($"the disk of the data folder has {free >> 20} MiB left, and a block may need {RequiredSpace >> 20}", isTransient: false, null);
    }

    private static object? Execute(SqliteConnection connection, string pragma)
    {
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The text contains at most a number of this class.
        command.CommandText = pragma;
#pragma warning restore CA2100
        return command.ExecuteScalar();
    }

    private static bool IsLock(SqliteException e) => e.SqliteErrorCode is Busy or Locked;

    /// <summary>Stores the new blocks, and returns all with their row ids.</summary>
    private static async Task<List<PlacedBlock>> Place(StoreSession db, IReadOnlyList<StoredBlock> blocks)
    {
        var hashes = Placement.HashesToFind(blocks);
        var found = Run(db, hashes.Select(hash => new Statement(FindRow, ("@hash", hash.ToArray()))))
            .Select(row => row.Read() ? new HeaderRow(row.GetInt64(0), row.GetInt32(1)) : (HeaderRow?)null);
        var rows = hashes.Zip(found).Where(row => row.Second is not null).ToDictionary(row => row.First, row => row.Second!.Value);
        var placed = Placement.Place(blocks, rows, await db.First(LastRow, row => row.GetInt64(0)) + 1);
        var added = placed.FindAll(row => row.IsNew);
        Change(db, added.Select(row => new Statement(InsertHeader,
            ("@id", row.Id), ("@hash", row.Block.Hash.ToArray()), ("@parent", row.ParentId), ("@height", row.Block.Height),
            ("@work", row.Block.Work.ToArray()), ("@bytes", row.Block.Bytes[..BlockHeader.Length].ToArray()))));
        Change(db, added.Select(row => new Statement(InsertBody, ("@id", row.Id), ("@bytes", row.Block.Bytes[BlockHeader.Length..].ToArray()))));
        return placed;
    }

    private static async Task<HistoryBefore> ReadBefore(StoreSession db, HistoryChanges changes)
    {
        var spent = changes.Spent.Zip(FindCoins(db, changes.Spent)).Where(one => one.Second is not null)
            .ToDictionary(one => one.First, one => new TransactionOutput(one.Second!.Value.Coin.Amount, one.Second.Value.Coin.Address));
        var supplies = await db.All(SelectSupplyAt, row => SumOf(row, 0), ("@height", changes.Before));
        var supply = supplies.Count == 0 ? new UnspentSum() : supplies[0];
        if (supply is null) return new HistoryBefore(null, spent, new Dictionary<Hash256, UnspentSum>());

        var addresses = changes.Payees.Union(spent.Values.Select(output => output.Address)).ToList();
        var balances = Run(db, addresses.Select(address => new Statement(SelectBalanceAt, ("@address", address.ToArray()), ("@height", changes.Before))))
            .Select(row => row.Read() ? SumOf(row, 0)!.Value : default);
        return new HistoryBefore(supply, spent, addresses.Zip(balances).ToDictionary(one => one.First, one => one.Second));
    }

    private static StoredCoin?[] FindCoins(StoreSession db, IReadOnlyList<OutPoint> outputs) =>
        [.. Run(db, outputs.Select(output => new Statement(SelectCoin, ("@txid", output.TxId.ToArray()), ("@position", (long)output.Index))))
            .Select(row => row.Read() ? CoinOf(row) : (StoredCoin?)null)];

    /// <summary>Runs statements, and returns the number of rows that they changed.</summary>
    /// <remarks>
    /// Most of them insert one row each, of which a block has dozens. <see cref="SqliteCommand"/> would search for every parameter by its name each time, and take
    /// as long as SQLite.
    /// </remarks>
    private static int Change(StoreSession db, IEnumerable<Statement> statements)
    {
        var connection = ((SqliteConnection)db.Connection).Handle!;
        var (changed, text, prepared, positions) = (0, "", (sqlite3_stmt?)null, Array.Empty<int>());
        try
        {
            foreach (var (sql, parameters) in statements)
            {
                if (!ReferenceEquals(sql, text))
                {
                    prepared?.Dispose();
                    SqliteException.ThrowExceptionForRC(raw.sqlite3_prepare_v2(connection, sql, out prepared), connection);
                    (text, positions) = (sql, Array.ConvertAll(parameters, parameter => raw.sqlite3_bind_parameter_index(prepared, parameter.Name)));
                }

                for (var i = 0; i < parameters.Length; i++) SqliteException.ThrowExceptionForRC(Bind(prepared!, positions[i], parameters[i].Value), connection);
                if (raw.sqlite3_step(prepared) is not raw.SQLITE_DONE and var failure) SqliteException.ThrowExceptionForRC(failure, connection);
                changed += raw.sqlite3_changes(connection);
                raw.sqlite3_reset(prepared);
            }
        }
        finally
        {
            prepared?.Dispose();
        }

        return changed;
    }

    private static int Bind(sqlite3_stmt statement, int position, object? value) => value switch
    {
        null => raw.sqlite3_bind_null(statement, position),
        byte[] bytes => raw.sqlite3_bind_blob(statement, position, bytes),
        long number => raw.sqlite3_bind_int64(statement, position, number),
        int number => raw.sqlite3_bind_int64(statement, position, number),
        bool flag => raw.sqlite3_bind_int64(statement, position, flag ? 1 : 0),
        _ => throw new ArgumentException($"a value has the type {value.GetType()}", nameof(value)),
    };
}
