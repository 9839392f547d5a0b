using System.Data;
using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Restore;
using Npgsql;
using NpgsqlTypes;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

/// <summary>All stores in one PostgreSQL database, which several silos can share. The data source prepares the statements.</summary>
/// <remarks>
/// Every transaction that writes blocks holds the lock on the tip's row until it commits, because it updates the row or locks it first. So
/// the next row id is always the highest plus one, and a block that was not found stays absent. READ COMMITTED is enough, because
/// PostgreSQL compares the row again after it has waited for the lock.
/// </remarks>
internal sealed partial class PostgreSqlChainStore(PostgreSqlHosts source) : ChainStore
{
    private const string SelectBestHeights = """
        SELECT coalesce(c.height, -1)
        FROM unnest(@hashes) WITH ORDINALITY AS a (hash, ordinal)
        LEFT JOIN header h ON h.hash = a.hash
        LEFT JOIN best_chain c ON c.height = h.height AND c.header_id = h.id
        ORDER BY a.ordinal
        """;

    /// <summary>Sums the lengths first, which does not read the bodies, so that no body beyond the limit is read or sent.</summary>
    private const string SelectBlocks = """
        WITH asked AS (
            SELECT a.ordinal, h.id, coalesce(sum(length(h.bytes) + length(b.bytes)) OVER (
                ORDER BY a.ordinal ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING), 0) AS before
            FROM unnest(@hashes) WITH ORDINALITY AS a (hash, ordinal)
            LEFT JOIN header h ON h.hash = a.hash
            LEFT JOIN body b ON b.header_id = h.id)
        SELECT h.bytes || b.bytes FROM asked
        LEFT JOIN header h ON h.id = asked.id
        LEFT JOIN body b ON b.header_id = asked.id
        WHERE asked.before = 0 OR asked.before < @max
        ORDER BY asked.ordinal
        """;

    /// <summary>
    /// A body starts with the certificate's length and the certificate; the list of transactions follows. PostgreSQL reads only these slices of the
    /// body. Requires a relation h (id, bytes, position).
    /// </summary>
    private const string Outlines = """
        SELECT h.bytes, length(h.bytes) + length(b.bytes), substring(b.bytes FROM 5 + certificate.length FOR @length), h.position
        FROM h JOIN body b ON b.header_id = h.id
        CROSS JOIN LATERAL (SELECT substring(b.bytes FROM 1 FOR 4) AS bytes OFFSET 0) prefix
        CROSS JOIN LATERAL (SELECT get_byte(prefix.bytes, 0) + (get_byte(prefix.bytes, 1) << 8) + (get_byte(prefix.bytes, 2) << 16)
            + (get_byte(prefix.bytes, 3) << 24) AS length OFFSET 0) certificate
        ORDER BY h.position
        """;

    private const string SelectOutlines = """
        WITH h AS (
            SELECT h.id, h.bytes, c.height AS position FROM best_chain c JOIN header h ON h.id = c.header_id
            WHERE c.height >= @start ORDER BY c.height LIMIT @count)

        """ + Outlines;

    private const string SelectOutlinesAt = $"""
        {PostgreSqlLayout.UseIndexes};
        WITH h AS (
            SELECT y.id, y.bytes, a.height AS position FROM unnest((SELECT @heights)) AS a (height) CROSS JOIN LATERAL (
                SELECT h.id, h.bytes FROM best_chain c JOIN header h ON h.id = c.header_id WHERE c.height = a.height OFFSET 0) y)
        {Outlines}
        """;

    private const string SelectAncestorOutlines = Ancestors + ", h AS (SELECT id, bytes, -n AS position FROM branch) " + Outlines;

    private const string SelectPayments = $"""
        {PostgreSqlLayout.UseIndexes};
        SELECT y.height, y.txid, y.address, y.received, h.bytes
        FROM best_chain c JOIN header h ON h.id = c.header_id
        CROSS JOIN LATERAL (
            SELECT * FROM history WHERE height = c.height AND position > 0 AND sent = 0 AND received > 0 ORDER BY position LIMIT @perblock) AS y
        WHERE c.height >= @start AND c.height < @end ORDER BY y.height DESC, y.position
        """;

    /// <summary>
    /// Begins a transaction as part of a batch, whose rest PostgreSQL skips if this fails. Npgsql sends its own BEGIN apart, so the batch
    /// would then commit by itself. Closing the connection rolls the transaction back.
    /// </summary>
    private const string Begin = "BEGIN ISOLATION LEVEL READ COMMITTED";

    /// <summary>In an aborted transaction, a COMMIT alone rolls back and reports no error. The query before it fails there.</summary>
    private const string Commit = "SELECT; COMMIT";

    /// <summary>
    /// Makes PostgreSQL end the transaction, and with it the lock on the tip's row, when this silo is paused or its machine hangs between two statements. The lock
    /// would otherwise last until TCP gives up, which takes hours. After ten seconds the other silos have declared this one dead.
    /// </summary>
    /// <remarks>SET LOCAL also works behind a pooler, which gives each transaction another connection.</remarks>
    private const string LimitIdle = "SET LOCAL idle_in_transaction_session_timeout = '10s'";

    /// <summary>The same for a silo that is paused while it receives the result of a statement.</summary>
    private const string LimitSending = "SET LOCAL tcp_user_timeout = '10s'";

    /// <summary>
    /// Makes the commit wait for the disk if the server's default does not: a sealer that loses a vote in a crash can vote for a rival
    /// block. Every other value waits for the disk already, and stays. Also asks for warnings, because only a warning shows that no standby
    /// has confirmed the commit. The result has neither columns nor rows.
    /// </summary>
    private const string CommitDurably = """
        SELECT WHERE set_config('client_min_messages', 'warning', true) = ''
            OR CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) = '' END
        """;

    /// <summary>
    /// Writes an empty message to the log, because only a commit that has written waits for the standby. The standby then has all earlier
    /// commits too. Unlike an update, this needs no lock.
    /// </summary>
    /// <remarks>A SELECT would need the right to call the function even where its condition is false.</remarks>
    private const string FlushStandby = $"""
        {CommitDurably};
        DO $$ BEGIN
            IF current_setting('synchronous_standby_names') <> '' AND NOT pg_is_in_recovery() THEN
                PERFORM pg_logical_emit_message(true, 'bloomcoin', ''::text);
            END IF;
        END $$
        """;

    private const string LockTip = $"{LimitIdle}; {LimitSending}; {CommitDurably}; SELECT id FROM tip FOR UPDATE";

    private const string RequireNewest = "SELECT require_epoch(@writer, @epoch)";

    /// <summary>The error code that the function require_epoch raises for an old epoch.</summary>
    private const string Superseded = "WF001";

    /// <summary>Stores a state and its quorums if the fence lets them pass, and then returns the height of the tip.</summary>
    private const string SaveVotes = $"""
        WITH passed AS ({PassFence} RETURNING height),
            saved AS (UPDATE finality SET state = @state WHERE EXISTS (SELECT FROM passed)),
            kept AS (
                INSERT INTO quorum (height, votes) SELECT * FROM unnest(@heights, @votes) WHERE EXISTS (SELECT FROM passed)
                ON CONFLICT (height) DO NOTHING)
        SELECT height FROM passed
        """;

    private const string FindRows = "SELECT hash, id, height FROM header WHERE hash = ANY (@hashes)";

    private const string InsertHeaders = """
        INSERT INTO header (id, hash, parent_id, height, work, bytes) SELECT * FROM unnest(@ids, @hashes, @parents, @heights, @works, @headers)
        """;

    private const string InsertBodies = "INSERT INTO body (header_id, bytes) SELECT * FROM unnest(@ids, @bodies)";
    private const string InsertBest = "INSERT INTO best_chain (height, header_id) SELECT * FROM unnest(@heights, @ids)";

    /// <summary>Removes the rows of the history that are written again, because an older version has left out their balances.</summary>
    private const string DeleteHistory = "DELETE FROM history WHERE height >= @first AND height <= @last";

    private const string InsertTransactions = """
        INSERT INTO mempool (txid, received, is_local, bytes) SELECT * FROM unnest(@txids, @received, @local, @bytes)
        ON CONFLICT (txid) DO NOTHING
        """;

    private const string DeleteTransactions = "DELETE FROM mempool WHERE txid = ANY (@txids)";

    protected override LedgerStatements Ledger => PostgreSqlLayout.Ledger;

    protected override SqlDialect Dialect => SqlDialect.PostgreSql;

    protected override RestoredRows RestoredRows => RestoredRows.Compact;

    public override Task<int[]> Locate(IReadOnlyList<Hash256> hashes, CancellationToken cancellation = default) =>
        Read(async db => (await db.All(SelectBestHeights, row => row.GetInt32(0), ("hashes", Bytes(hashes)))).ToArray(), cancellation);

    public override Task<IReadOnlyList<byte[]?>> ReadBlocks(IReadOnlyList<Hash256> hashes, long maxBytes, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectBlocks, row => row.IsDBNull(0) ? null : BytesOf(row, 0), ("hashes", Bytes(hashes)), ("max", maxBytes)), cancellation);

    public override Task<IReadOnlyList<BlockOutline>> ReadOutlines(int start, int count, CancellationToken cancellation = default) =>
        ReadRows(
            new(SelectOutlines, ("start", start), ("count", count), ("length", OutlineLength)), (_, row) => OutlineOf(row), cancellation);

    public override async Task<IReadOnlyDictionary<int, BlockOutline>> ReadOutlinesAt(
        IReadOnlySet<int> heights, CancellationToken cancellation = default) => (await ReadRows(
            new(SelectOutlinesAt, ("heights", heights.ToArray()), ("length", OutlineLength)),
            (_, row) => (row.GetInt32(3), OutlineOf(row)), cancellation)).ToDictionary();

    public override Task<IReadOnlyList<BlockOutline>> ReadOutlines(Hash256 hash, int count, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectAncestorOutlines, OutlineOf, ("hash", hash.ToArray()), ("count", count), ("length", OutlineLength)), cancellation);

    public override Task<IReadOnlyList<StoredCoin?>> ReadCoins(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation = default) =>
        ReadRows(
            new(PostgreSqlLayout.SelectCoins, ("txids", Txids(outputs)), ("positions", Positions(outputs))),
            (_, row) => row.IsDBNull(0) ? (StoredCoin?)null : CoinOf(row), cancellation);

    public override Task<IReadOnlyList<BlockPayment>> ReadPayments(int start, int count, int perBlock, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectPayments, PaymentOf, ("start", start), ("end", start + count), ("perblock", perBlock)), cancellation);

    public override Task<bool> Append(
        long epoch, ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default)
    {
        Placement.RequireChain(expected, blocks);
        SignerFilter.Follow(blocks);
        return Memory.Append(expected, blocks, (recent, coins, claims) => Read(async db =>
        {
            var last = blocks[^1];
            var move = new NpgsqlBatchCommand(MoveTip) { Parameters = { new("hash", last.Hash.ToArray()), new("height", last.Height), new("work", last.Work.ToArray()), Expected() } };
            move.Parameters.AddWithValue("epoch", epoch);
            var index = new NpgsqlBatchCommand(MoveIndexed) { Parameters = { new("hash", last.Hash.ToArray()), Expected() } };
            var changes = HistoryChanges.Of(blocks);
            var ledger = new PostgreSqlLedger(recent, changes.Spent, PostgreSqlLedger.OwnersOf(coins), changes.Before);
            NpgsqlBatchCommand[] moves = [new(Begin), new(LimitIdle), new(LimitSending), new(PostgreSqlLayout.UseIndexes), index, move];
            if (await Place(db, blocks, moves, ledger) is not { } placed) return new Appended(IsMoved: false, Version: null);
            if (recent.Version is { } assumed && assumed.Stamp != ledger.StampBefore)
            {
                recent.Clear();   // another silo or server has stored the same tip
                await ledger.LookUp(db);
            }

            await using var batch = BatchOf(db);
            Add(batch, CommitDurably);
            AddBlocks(batch, placed);
            Add(batch, InsertBest, ("heights", placed.ConvertAll(row => row.Block.Height)), ("ids", placed.ConvertAll(row => row.Id)));
            ledger.AddCoins(batch, coins);
            var isIndexed = index.RecordsAffected == 1;
            if (isIndexed) ledger.AddHistory(batch, ledger.Derive(changes));
            ledger.AddClaims(batch, claims, last.Hash);
            Add(batch, "COMMIT");   // saves a round trip. PostgreSQL skips it after an error
            await PostgreSqlLedger.Run(batch, cancellation);
            return new Appended(IsMoved: true, isIndexed ? new RowVersion(last.Hash, ledger.StampAfter) : null);
        }, cancellation));

        NpgsqlParameter Expected() => new("expected", NpgsqlDbType.Bytea) { Value = (object?)expected?.Hash.ToArray() ?? DBNull.Value };
    }

    protected override Task<T> Read<T>(Func<StoreSession, Task<T>> query, CancellationToken cancellation) =>
        source.Readers.Run(() => Run(query, cancellation), cancellation);

    protected override Task<T> ReadSnapshot<T>(Func<StoreSession, Task<T>> query, CancellationToken cancellation) => Read(async db =>
    {
        await using var transaction = await db.Connection.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellation);
        return await query(db);
    }, cancellation);

    /// <remarks>One round trip, where the statements one by one take six.</remarks>
    protected override async Task<int?> SaveOrdinary(ChainFence expected, FinalityWrite write, CancellationToken cancellation) =>
        (int?)await WriteBatch(null, [new(SaveVotes,
        [
            .. ParametersOf(expected, write), ("state", write.State),
            ("heights", write.Quorums.Select(quorum => quorum.Ballot.Height).ToArray()),
            ("votes", write.Quorums.Select(quorum => quorum.ToArray()).ToArray()),
        ])], cancellation);

    protected override Task AwaitStandby(StoreSession db) => db.Execute(FlushStandby);

    protected override Task<bool> WriteBlocks(Func<StoreSession, Task<bool>> write, CancellationToken cancellation) => Transact(async db =>
    {
        Memory.Drop();
        await db.Execute(LockTip + "; " + PostgreSqlLayout.UseIndexes);
        return await write(db);
    }, cancellation);

    protected override Task<object?> Write(WriterEpoch? writer, IReadOnlyList<Statement> statements, CancellationToken cancellation)
    {
        Memory.Drop();
        return WriteBatch(writer, statements, cancellation);
    }

    /// <remarks>This write lies between the read of a payment's inputs and their use for its block, and changes no output.</remarks>
    protected override Task WriteMempool(WriterEpoch writer, IReadOnlyList<Statement> statements, CancellationToken cancellation) =>
        WriteBatch(writer, statements, cancellation);

    /// <remarks>
    /// PostgreSQL commits the batch by itself. With a separate COMMIT, a silo that is paused or disconnected before it sends the COMMIT would
    /// keep the lock on the writer's row, and its successor would have to wait.
    /// </remarks>
    private Task<object?> WriteBatch(
        WriterEpoch? writer, IReadOnlyList<Statement> statements, CancellationToken cancellation) => Read(async db =>
    {
        await using var batch = BatchOf(db);
        if (writer is not null) Add(batch, RequireNewest, ("writer", writer.Name), ("epoch", writer.Epoch));
        foreach (var (sql, parameters) in statements) Add(batch, sql, parameters);
        Add(batch, CommitDurably);
        try
        {
            await using var reader = await batch.ExecuteReaderAsync(cancellation);
            var first = await reader.ReadAsync(cancellation) ? reader.GetValue(0) : null;
            await StoreSession.ReadToEnd(reader, cancellation);   // the commit follows the last result
            return first;
        }
        catch (PostgresException e) when (e.SqlState == Superseded)
        {
            throw new SupersededException(writer!);
        }
    }, cancellation);

    protected override IEnumerable<Statement> ChangesOf(IReadOnlyList<KeptTransaction> added, IReadOnlyList<Hash256> removed)
    {
        if (added.Count > 0)
        {
            yield return new(InsertTransactions,
                ("txids", added.Select(kept => kept.Id.ToArray()).ToArray()),
                ("received", added.Select(kept => kept.Received.ToUnixTimeMilliseconds()).ToArray()),
                ("local", added.Select(kept => kept.IsLocal).ToArray()),
                ("bytes", added.Select(kept => kept.Bytes).ToArray()));
        }

        if (removed.Count == 0) yield break;
        yield return new(PostgreSqlLayout.UseIndexes);
        yield return new(DeleteTransactions, ("txids", Bytes(removed)));
    }

    protected override async Task Insert(StoreSession db, IReadOnlyList<StoredBlock> blocks)
    {
        await using var batch = BatchOf(db);
        AddBlocks(batch, (await Place(db, blocks, [], ledger: null))!);
        if (batch.BatchCommands.Count > 0) await batch.ExecuteNonQueryAsync(db.Cancellation);
    }

    protected override async Task WriteCoins(StoreSession db, CoinChanges changes)
    {
        var ledger = await LookUp(db, changes.Spent.Select(one => one.Output), PostgreSqlLedger.OwnersOf(changes));
        await using var batch = BatchOf(db);
        ledger.AddCoins(batch, changes);
        await PostgreSqlLedger.Run(batch, db.Cancellation);
    }

    protected override async Task<IReadOnlyList<TransactionPlace?>?> FindClaims(StoreSession db, IReadOnlyList<PayerClaim> claims)
    {
        var rows = await db.All(
            PostgreSqlLayout.SelectClaims,
            row => (HasAll: row.GetBoolean(0), Place: row.IsDBNull(1) ? (TransactionPlace?)null : new(row.GetInt32(1), row.GetInt32(2))),
            ("addresses", claims.Select(claim => claim.Payer.ToArray()).ToArray()),
            ("names", claims.Select(claim => Mark.ToBytes(claim.Name)).ToArray()));
        return rows[0].HasAll ? [.. rows.Select(row => row.Place)] : null;
    }

    protected override async Task WriteClaims(StoreSession db, IReadOnlyList<ClaimRow> claims, Hash256 last)
    {
        var ledger = await LookUp(db, claims.Select(claim => claim.FirstInput), []);
        await using var batch = BatchOf(db);
        ledger.AddClaims(batch, claims, last);
        await PostgreSqlLedger.Run(batch, db.Cancellation);
    }

    protected override Task DeleteClaims(StoreSession db, byte[][] names, int height) =>
        db.Execute("DELETE FROM claim WHERE name = ANY (@names) AND height > @height", ("names", names), ("height", height));

    protected override Task UndoCoins(StoreSession db, int height) =>
        db.Execute(PostgreSqlLayout.UndoCoins, ("@height", height));

    protected override Task<IReadOnlyList<OutPoint>> FindOwned(StoreSession db, IReadOnlyList<OutPoint> outputs) => db.All(
        PostgreSqlLayout.SelectWithOwner, row => outputs[row.GetInt32(0) - 1],
        ("txids", Txids(outputs)), ("positions", Positions(outputs)));

    protected override async Task WriteHistory(StoreSession db, HistoryChanges changes)
    {
        var ledger = await LookUp(db, changes.Spent.Concat(changes.FirstOutputs), changes.Payees, changes.Before);
        var rows = ledger.Derive(changes);
        if (rows.Count == 0) return;
        await using var batch = BatchOf(db);
        Add(batch, DeleteHistory, ("first", rows[0].Place.Height), ("last", rows[^1].Place.Height));
        ledger.AddHistory(batch, rows);
        await PostgreSqlLedger.Run(batch, db.Cancellation);
    }

    protected override async Task<List<HistoryRow>> DeriveHistory(StoreSession db, HistoryChanges changes) =>
        (await LookUp(db, changes.Spent, changes.Payees, changes.Before)).Derive(changes);

    protected override Task AllowScans(StoreSession db) => db.Execute("""
        SET LOCAL statement_timeout = 0; SET LOCAL enable_seqscan = on; SET LOCAL enable_hashjoin = on; SET LOCAL enable_sort = on
        """);

    /// <summary>
    /// Runs a transaction that holds the lock on the tip's row. It commits if <paramref name="write"/> returns true, and rolls back if it returns false or throws.
    /// </summary>
    /// <remarks>
    /// It must begin with <see cref="LimitIdle"/>, for example as part of <see cref="LockTip"/>. One statement or batch needs no such transaction: PostgreSQL commits
    /// it by itself, so that a silo that stops meanwhile leaves no lock.
    /// </remarks>
    private Task<bool> Transact(Func<StoreSession, Task<bool>> write, CancellationToken cancellation) => Read(async db =>
    {
        await using var transaction = await db.Connection.BeginTransactionAsync(cancellation);
        if (!await write(db)) return false;
        using (Commits.Begin()) await db.Execute(Commit);
        return true;
    }, cancellation);

    private Task<T> Run<T>(Func<StoreSession, Task<T>> call, CancellationToken cancellation) =>
        Memory.DropOnFailure(source.Run(call, cancellation));

    /// <summary>Returns a ledger that remembers nothing, and has read what its writes need.</summary>
    private static Task<PostgreSqlLedger> LookUp(
        StoreSession db, IEnumerable<OutPoint> outputs, IEnumerable<Hash256> addresses, int height = -1) =>
        new PostgreSqlLedger(new RecentRows(), [.. outputs], addresses, height).LookUp(db);

    private static BlockOutline OutlineOf(DbDataReader row) => StoredRows.OutlineOf(BytesOf(row, 0), row.GetInt32(1), BytesOf(row, 2));

    internal static NpgsqlBatch BatchOf(StoreSession db) => new((NpgsqlConnection)db.Connection);

    internal static NpgsqlBatchCommand Add(NpgsqlBatch batch, string sql, params ReadOnlySpan<(string Name, object? Value)> parameters)
    {
        var command = new NpgsqlBatchCommand(sql);
        foreach (var (name, value) in parameters) command.Parameters.AddWithValue(name, value ?? DBNull.Value);
        batch.BatchCommands.Add(command);
        return command;
    }

    internal static byte[][] Bytes(IReadOnlyCollection<Hash256> hashes) => [.. hashes.Select(hash => hash.ToArray())];

    internal static byte[][] Txids(IReadOnlyCollection<OutPoint> outputs) => [.. outputs.Select(output => output.TxId.ToArray())];

    internal static long[] Positions(IReadOnlyCollection<OutPoint> outputs) => [.. outputs.Select(output => (long)output.Index)];

    /// <summary>
    /// Runs <paramref name="moves"/>, of which the last one moves the tip, assigns row ids to the blocks, and reads what the ledger
    /// needs, in one round trip.
    /// </summary>
    /// <returns>Null if the tip is not the expected one; the caller must not write anything then.</returns>
    private static async Task<List<PlacedBlock>?> Place(
        StoreSession db, IReadOnlyList<StoredBlock> blocks, NpgsqlBatchCommand[] moves, PostgreSqlLedger? ledger)
    {
        await using var batch = BatchOf(db);
        foreach (var move in moves) batch.BatchCommands.Add(move);
        Add(batch, FindRows, ("hashes", Bytes(Placement.HashesToFind(blocks))));
        Add(batch, LastRow);
        ledger?.AddQuestions(batch);

        // The reader skips statements without a result set, such as the moves.
        await using var reader = await batch.ExecuteReaderAsync(db.Cancellation);
        if (reader.FieldCount == 0) await reader.NextResultAsync(db.Cancellation);
        var rows = new Dictionary<Hash256, HeaderRow>();
        while (await reader.ReadAsync(db.Cancellation)) rows.Add(StoredRows.HashOf(reader, 0), new HeaderRow(reader.GetInt64(1), reader.GetInt32(2)));
        await reader.NextResultAsync(db.Cancellation);
        await reader.ReadAsync(db.Cancellation);
        if (moves is [.., { RecordsAffected: not 1 }]) return null;
        var placed = Placement.Place(blocks, rows, reader.GetInt64(0) + 1);
        await reader.NextResultAsync(db.Cancellation);
        if (ledger is not null) await ledger.ReadAnswers(reader, db.Cancellation);
        return placed;
    }

    /// <summary>
    /// Adds the new blocks. For 500 of them this takes a sixth longer than COPY, but COPY needs two round trips per table and this needs one for all of them.
    /// </summary>
    private static void AddBlocks(NpgsqlBatch batch, List<PlacedBlock> placed)
    {
        var added = placed.FindAll(row => row.IsNew);
        if (added.Count == 0) return;
        var ids = added.ConvertAll(row => row.Id);
        Add(batch, InsertHeaders,
            ("ids", ids),
            ("hashes", added.ConvertAll(row => row.Block.Hash.ToArray())),
            ("parents", added.ConvertAll(row => row.ParentId)),
            ("heights", added.ConvertAll(row => row.Block.Height)),
            ("works", added.ConvertAll(row => row.Block.Work.ToArray())),
            ("headers", added.ConvertAll(row => row.Block.Bytes[..BlockHeader.Length])));
        Add(batch, InsertBodies, ("ids", ids), ("bodies", added.ConvertAll(row => row.Block.Bytes[BlockHeader.Length..])));
    }
}
