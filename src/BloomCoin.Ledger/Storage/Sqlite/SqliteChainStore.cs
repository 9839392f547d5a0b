using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Restore;
using Microsoft.Data.Sqlite;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// The stores in the SQLite file of the chain. SQLite's calls block, so they run on the thread pool and not on the caller's grain scheduler. Its tasks are complete when it
/// returns them.
/// </summary>
/// <param name="source">The file.</param>
/// <param name="cacheKiB">The writer's page cache for the largest blocks.</param>
/// <param name="shortestLog">The bytes in the write-ahead log of small blocks before they are copied into the file.</param>
internal sealed partial class SqliteChainStore(
    SqliteDataSource source, int cacheKiB = 64_000, long shortestLog = SqliteCheckpoints.ShortestLog) : ChainStore, IDisposable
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

    private const string SelectBalance = """
        SELECT t.hash, t.height, t.work, latest.balance, latest.outputs, (
            SELECT CAST(coalesce(sum(received), 0) AS bigint) FROM history
            WHERE address = @address AND height > t.height + 1 - @maturity AND height > 0 AND position = 0)
        FROM tip t LEFT JOIN (
            SELECT height, balance, outputs FROM history WHERE address = @address
            ORDER BY height DESC, position DESC LIMIT 1) latest ON true
        WHERE t.indexed = t.hash AND (latest.height IS NULL OR latest.balance IS NOT NULL)
        """;

    private const string FindRow = "SELECT id, height FROM header WHERE hash = @hash";

    private const string InsertHeader =
        "INSERT INTO header (id, hash, parent_id, height, work, bytes) VALUES (@id, @hash, @parent, @height, @work, @bytes)";

    private const string InsertBody = "INSERT INTO body (header_id, bytes) VALUES (@id, @bytes)";
    private const string SelectBody = "SELECT bytes FROM body WHERE header_id = @id";
    private const string UpdateBody = "UPDATE body SET bytes = @bytes WHERE header_id = @id";
    private const string SelectBestAbove = "SELECT header_id FROM best_chain WHERE height > @height";
    private const string InsertBest = "INSERT INTO best_chain (height, header_id) VALUES (@height, @id)";

    private const string CutHistory = "DELETE FROM entry WHERE height > @height";

    private const string InsertTransaction = """
        INSERT INTO mempool (txid, received, is_local, bytes) VALUES (@txid, @received, @local, @bytes) ON CONFLICT (txid) DO NOTHING
        """;

    private const string DeleteTransaction = "DELETE FROM mempool WHERE txid = @txid";

    internal static readonly LedgerStatements Statements = new() { CutHistory = CutHistory };

    private readonly SqliteWriter _writer = new(source, db => db.Execute($"PRAGMA cache_size = -{SqliteWriterCache.LeastKiB}"));

    private readonly SqliteWriterCache _cache = new(cacheKiB);
    private readonly SqliteReaders _readers = new(source);
    private readonly RevisionFile _revisionFile = new(source.Path);

    protected override LedgerStatements Ledger => Statements;

    protected override SqlDialect Dialect => SqlDialect.Sqlite;

    protected override RestoredRows RestoredRows => RestoredRows.Sqlite;

    internal SqliteCheckpoints Checkpoints => field ??= new(source, _writer, shortestLog);

    /// <summary>
    /// Marks the database as restored if its folder has seen later votes. An emptied one is left alone: it may be for another network.
    /// </summary>
    /// <returns>Whether this call has set the flag.</returns>
    public async Task<bool> CompareWithFolder(CancellationToken cancellation)
    {
        var stored = await ReadState(cancellation);
        if (stored is not { Revision: > 0, IsRestored: false } || stored.Revision >= _revisionFile.Read()) return false;
        await SetRestored(cancellation);
        return (await ReadState(cancellation)).IsRestored;
    }

    public override Task<int[]> Locate(IReadOnlyList<Hash256> hashes, CancellationToken cancellation = default) => Read(db =>
    {
        using var row = new SqliteStatement(db, SelectBestHeight);
        return Task.FromResult<int[]>([.. hashes.Select(hash => row.With(hash).Run() ? (int)row.Number(0) : -1)]);
    }, cancellation);

    public override Task<IReadOnlyList<byte[]?>> ReadBlocks(IReadOnlyList<Hash256> hashes, long maxBytes, CancellationToken cancellation = default) => Read(db =>
    {
        using var row = new SqliteStatement(db, SelectBlock);
        using var bodies = new PackedBodies(db);
        var (blocks, read) = (new List<byte[]?>(hashes.Count), 0L);
        foreach (var hash in hashes)
        {
            blocks.Add(row.With(hash).Run() ? bodies.ReadBlock(row.Bytes(0), row.Bytes(1)) : null);
            read += blocks[^1]?.Length ?? 0;
            if (read > 0 && read >= maxBytes) break;
        }

        return Task.FromResult<IReadOnlyList<byte[]?>>(blocks);
    }, cancellation);

    public override Task<IReadOnlyList<BlockOutline>> ReadOutlines(int start, int count, CancellationToken cancellation = default) =>
        Read(db => Task.FromResult(SqliteOutlines.Read(db, SelectOutlines, query => query.With(start).With(count))), cancellation);

    public override Task<IReadOnlyDictionary<int, BlockOutline>> ReadOutlinesAt(
        IReadOnlySet<int> heights, CancellationToken cancellation = default) => Read(db =>
    {
        var found = from start in heights
                    where !heights.Contains(start - 1)
                    let count = Enumerable.Range(start, heights.Count).TakeWhile(heights.Contains).Count()
                    from one in SqliteOutlines.Read(db, SelectOutlines, query => query.With(start).With(count)).Index()
                    select (start + one.Index, one.Item);
        return Task.FromResult<IReadOnlyDictionary<int, BlockOutline>>(found.ToDictionary());
    }, cancellation);

    public override Task<IReadOnlyList<BlockOutline>> ReadOutlines(Hash256 hash, int count, CancellationToken cancellation = default) =>
        Read(db => Task.FromResult(SqliteOutlines.Read(db, SelectAncestors, query => query.With(hash).With(count))), cancellation);

    public override Task<IReadOnlyList<StoredCoin?>> ReadCoins(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation = default) =>
        Read(db => Task.FromResult(SqliteQueries.ReadInputs(db, Memory.Recent, outputs, []).Coins), cancellation);

    public override Task<StoredInputs> ReadInputs(
        IReadOnlyList<OutPoint> outputs, IReadOnlyList<UInt128> names, CancellationToken cancellation = default) =>
        Read(db => Task.FromResult(SqliteQueries.ReadInputs(db, Memory.Recent, outputs, names)), cancellation);

    public override Task<IReadOnlyList<Unspent>> ReadLargest(
        Hash256 address, Unspent? after, int count, CancellationToken cancellation = default) =>
        Read(db => Task.FromResult(SqliteQueries.ReadLargest(db, address, after, count)), cancellation);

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

    public void Dispose()
    {
        _readers.Dispose();
        Checkpoints.Dispose();
        _writer.Dispose();
    }

    public override Task<bool> Append(
        long epoch, ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default)
    {
        Placement.RequireChain(expected, blocks);
        SignerFilter.Follow(blocks);
        return _writer.InTurn(db => Memory.Append(expected, blocks, async (recent, coins, claims) =>
        {
            var (last, isIndexed) = (blocks[^1], false);
            var isMoved = await Transact(db, async _ =>
            {
                if (!await Move(db, expected, new ChainTip(last.Hash, last.Height, last.Work), epoch)) return false;
                using var ledger = new SqliteLedger(db, recent);
                await WriteBest(db, ledger, blocks, coins);
                if (await db.Execute(MoveIndexed, ("@hash", last.Hash.ToArray()), ("@expected", expected?.Hash.ToArray())) != 1)
                    return true;
                ledger.Write(HistoryChanges.Of(blocks), await SupplyAt(db, blocks[0].Height - 1));
                isIndexed = SqliteClaims.Write(db, ledger, claims, last.Hash);
                return true;
            });
            return new Appended(isMoved, isIndexed ? new RowVersion(last.Hash) : null);
        }), cancellation);
    }

    /// <summary>Runs a query in one transaction, so that all its statements see the same state. Cancelling it ends the running statement.</summary>
    protected override Task<T> Read<T>(Func<StoreSession, Task<T>> query, CancellationToken cancellation) => Task.Run(async () =>
    {
        try
        {
            return await _readers.Run(query, cancellation);
        }
        catch (SqliteException e)
        {
            cancellation.ThrowIfCancellationRequested();
            Memory.Drop();
            throw SqliteFailure.Of(e);
        }
    }, cancellation);

    protected override Task<AddressBalance?> FindBalance(Hash256 address, CancellationToken cancellation) => Read(
        db => db.First(SelectBalance, BalanceOf, ("@address", address.ToArray()), ("@maturity", Constants.CoinbaseMaturity)), cancellation);

    protected override Task<AddressPayment[]> ReadHistory(StoreSession db, Hash256 address, TransactionPlace before, int count) =>
        Task.FromResult(SqliteQueries.ReadHistory(db, address, before, count));

    protected override Task<string?> ReadPlace(StoreSession db) => Task.FromResult<string?>(SqlitePlace.Of(source.Path));

    protected override void OnSaved(long revision, FinalityWrite write) => _revisionFile.Write(revision);

    protected override Task<bool> WriteBlocks(Func<StoreSession, Task<bool>> write, CancellationToken cancellation) =>
        _writer.InTurn(db =>
        {
            Memory.Drop();
            return Transact(db, write);
        }, cancellation);

    /// <remarks>Such a step changes no output, so the recent rows stay.</remarks>
    protected override async Task<int?> SaveOrdinary(ChainFence expected, FinalityWrite write, CancellationToken cancellation)
    {
        int? fork = null;
        await Memory.DropOnFailure(
            _writer.InTurn(db => Transact(db, async _ => (fork = await WriteStep(db, expected, write)) is not null), cancellation));
        return fork;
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

    protected override IEnumerable<Statement> ChangesOf(IReadOnlyList<KeptTransaction> added, IReadOnlyList<Hash256> removed) =>
    [
        .. added.Select(kept => new Statement(InsertTransaction, ("@txid", kept.Id.ToArray()),
            ("@received", kept.Received.ToUnixTimeMilliseconds()), ("@local", kept.IsLocal), ("@bytes", kept.Bytes.ToArray()))),
        .. removed.Select(txid => new Statement(DeleteTransaction, ("@txid", txid.ToArray()))),
    ];

    protected override async Task Insert(StoreSession db, IReadOnlyList<StoredBlock> blocks)
    {
        using var body = new SqliteStatement(db, InsertBody);
        foreach (var row in (await InsertHeaders(db, blocks)).Where(row => row.IsNew))
            body.With(row.Id).With(row.Block.Bytes.Span[BlockHeader.Length..]).Run();
    }

    protected override byte[] ReadBlock(StoreSession db, byte[] header, byte[] body)
    {
        using var bodies = new PackedBodies(db);
        return bodies.ReadBlock(header, body);
    }

    protected override byte[]? ReadTransaction(StoreSession db, byte[] body, int position)
    {
        using var bodies = new PackedBodies(db);
        return bodies.ReadTransaction(body, position);
    }

    protected override Task WriteCoins(StoreSession db, CoinChanges changes)
    {
        using var ledger = new SqliteLedger(db);
        ledger.Write(changes);
        return Task.CompletedTask;
    }

    protected override Task<IReadOnlyList<TransactionPlace?>?> FindClaims(StoreSession db, IReadOnlyList<PayerClaim> claims) =>
        Task.FromResult(SqliteClaims.Find(db, claims));

    protected override Task WriteClaims(StoreSession db, IReadOnlyList<ClaimRow> claims, Hash256 last)
    {
        using var ledger = new SqliteLedger(db);
        SqliteClaims.Write(db, ledger, claims, last);
        return Task.CompletedTask;
    }

    protected override Task DeleteClaims(StoreSession db, byte[][] names, int height)
    {
        SqliteClaims.Delete(db, names, height);
        return Task.CompletedTask;
    }

    protected override async Task UndoCoins(StoreSession db, int height)
    {
        await Unpack(db, height);
        using var ledger = new SqliteLedger(db);
        await foreach (var block in BestBlocks(db, height + 1, int.MaxValue)) ledger.Undo(block);
    }

    protected override Task<IReadOnlyList<OutPoint>> FindOwned(StoreSession db, IReadOnlyList<OutPoint> outputs)
    {
        using var ledger = new SqliteLedger(db);
        return Task.FromResult<IReadOnlyList<OutPoint>>([.. outputs.Where(output => ledger.Find(output) is { IsData: false })]);
    }

    protected override async Task WriteHistory(StoreSession db, HistoryChanges changes)
    {
        using var ledger = new SqliteLedger(db);
        ledger.Write(changes, await SupplyAt(db, changes.Before));
    }

    protected override async Task<List<HistoryRow>> DeriveHistory(StoreSession db, HistoryChanges changes)
    {
        using var ledger = new SqliteLedger(db);
        return ledger.Derive(changes, await SupplyAt(db, changes.Before));
    }

    /// <summary>Commits if <paramref name="write"/> returns true. Runs in the writer's turn.</summary>
    private async Task<bool> Transact(StoreSession db, Func<StoreSession, Task<bool>> write)
    {
        using var transaction = new PreparedTransaction(db, isImmediate: true);
        if (!await write(db)) return false;
        transaction.Commit();
        Checkpoints.StartIfFull(db);
        return true;
    }

    /// <summary>Stores blocks and their outputs at the end of the best chain.</summary>
    private async Task WriteBest(StoreSession db, SqliteLedger ledger, IReadOnlyList<StoredBlock> blocks, CoinChanges coins)
    {
        Checkpoints.FitTo(blocks.Sum(block => block.Transactions.Count));
        await _cache.FitTo(db, blocks);
        using SqliteStatement best = new(db, InsertBest), body = new(db, InsertBody);
        var placed = await InsertHeaders(db, blocks);
        ledger.Write(coins);
        foreach (var (stored, id, _, isNew) in placed)
        {
            best.With(stored.Height).With(id).Run();
            if (isNew) body.With(id).With(PackedBodies.Pack(stored.Block, ledger.FirstOutputOf)).Run();
        }
    }

    /// <summary>Stores the best chain's blocks above a height plain. All must be done before any of their outputs is deleted.</summary>
    private static async Task Unpack(StoreSession db, int height)
    {
        using var bodies = new PackedBodies(db);
        using var update = new SqliteStatement(db, UpdateBody);
        foreach (var id in await db.All(SelectBestAbove, row => row.GetInt64(0), ("@height", height)))
        {
            var body = (await db.First(SelectBody, row => BytesOf(row, 0), ("@id", id)))!;
            if (PackedBodies.IsPacked(body)) update.With(bodies.ReadBlock(header: [], body)).With(id).Run();
        }
    }

    private static async Task<UnspentSum?> SupplyAt(StoreSession db, int height) =>
        await db.All(SelectSupplyAt, row => SumOf(row, 0), ("@height", height)) is [var supply] ? supply : new UnspentSum();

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

    /// <summary>Stores the headers of the new blocks, and returns all blocks with their row ids.</summary>
    private static async Task<List<PlacedBlock>> InsertHeaders(StoreSession db, IReadOnlyList<StoredBlock> blocks)
    {
        using SqliteStatement find = new(db, FindRow), header = new(db, InsertHeader);
        var rows = new Dictionary<Hash256, HeaderRow>();
        foreach (var hash in Placement.HashesToFind(blocks))
        {
            if (find.With(hash).Run()) rows[hash] = new HeaderRow(find.Number(0), (int)find.Number(1));
        }

        var placed = Placement.Place(blocks, rows, await db.First(LastRow, row => row.GetInt64(0)) + 1);
        foreach (var (block, id, parent, _) in placed.Where(row => row.IsNew))
        {
            header.With(id).With(block.Hash).With(parent).With(block.Height).With(block.Work.ToArray()).With(block.Bytes.Span[..BlockHeader.Length]).Run();
        }

        return placed;
    }
}
