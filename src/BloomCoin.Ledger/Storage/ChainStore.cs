using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// All stores in one database. This class has what SQLite and PostgreSQL share. Each of them has a subclass with its transactions, and with the reads and
/// writes of many rows, which are fast in different ways.
/// </summary>
/// <remarks>
/// This part has the blocks and their outputs. The others have the history of addresses, finality, and what the node knows beside the
/// chain.
/// </remarks>
internal abstract partial class ChainStore : IChainStore, ICoinStore, IDatabaseState
{
    /// <summary>
    /// The number of blocks whose outputs are written at once after a reorganisation. A block has at most 32 MiB and usually less than 1 KB.
    /// </summary>
    protected const int Chunk = 250;

    /// <summary>
    /// Moves the tip if it is the expected one (compare and swap), and the writer's epoch is the newest or <see cref="NoEpoch"/>. Unlike =,
    /// the comparison also matches the NULL of an empty store.
    /// </summary>
    protected const string MoveTip = """
        UPDATE tip SET hash = @hash, height = @height, work = @work WHERE hash IS NOT DISTINCT FROM @expected AND @epoch IN (epoch, -1)
        """;

    /// <summary>Stands for the epoch of a writer on a network that cannot have votes.</summary>
    private const long NoEpoch = -1;

    /// <summary>The highest header id in use; 0 when there is none.</summary>
    protected const string LastRow = "SELECT coalesce(max(id), 0) FROM header";

    /// <summary>A header and its ancestors on its own branch: n is 1 for the header itself.</summary>
    protected const string Ancestors = """
        WITH RECURSIVE branch (id, parent_id, bytes, n) AS (
            SELECT id, parent_id, bytes, 1 FROM header WHERE hash = @hash
            UNION ALL
            SELECT p.id, p.parent_id, p.bytes, b.n + 1 FROM branch b JOIN header p ON p.id = b.parent_id WHERE b.n < @count)

        """;

    /// <summary>A header and its ancestors, oldest first.</summary>
    protected const string SelectAncestors = Ancestors + "SELECT bytes, id FROM branch ORDER BY n DESC";

    /// <summary>A stored block and its ancestors, down to and including the first one that is on the best chain.</summary>
    private const string Branch = """
        WITH RECURSIVE branch (id, parent_id, height, hash) AS (
            SELECT id, parent_id, height, hash FROM header WHERE hash = @hash
            UNION ALL
            SELECT p.id, p.parent_id, p.height, p.hash FROM branch b JOIN header p ON p.id = b.parent_id
            WHERE NOT EXISTS (SELECT 1 FROM best_chain c WHERE c.height = b.height AND c.header_id = b.id))

        """;

    /// <summary>A branch, oldest block first. Its first row is the last block that it shares with the best chain.</summary>
    private const string SelectBranch = Branch + "SELECT height, hash FROM branch ORDER BY height";

    /// <summary>The height of the last block that the branch of a stored block shares with the best chain.</summary>
    private const string SelectFork = Branch + "SELECT min(height) FROM branch";

    /// <summary>The best block. Returns no row while the store is empty.</summary>
    private const string SelectTip = "SELECT hash, height, work FROM tip WHERE hash IS NOT NULL";

    /// <summary>A header on any branch, and whether it is on the best chain.</summary>
    private const string SelectHeader = """
        SELECT h.height, h.work, h.bytes, c.height IS NOT NULL
        FROM header h LEFT JOIN best_chain c ON c.height = h.height AND c.header_id = h.id
        WHERE h.hash = @hash
        """;

    /// <summary>Headers of the best chain, from a given height on.</summary>
    private const string SelectHeaders = """
        SELECT h.bytes FROM best_chain c JOIN header h ON h.id = c.header_id
        WHERE c.height >= @start ORDER BY c.height LIMIT @count
        """;

    /// <summary>Whole blocks of the best chain, from a given height on.</summary>
    private const string SelectBestBlocks = """
        SELECT h.bytes, b.bytes FROM best_chain c JOIN header h ON h.id = c.header_id JOIN body b ON b.header_id = h.id
        WHERE c.height >= @start ORDER BY c.height LIMIT @count
        """;

    /// <summary>Puts the blocks of a branch on the best chain, in place of those at the same heights.</summary>
    private const string ReplaceBest = Branch + """
        INSERT INTO best_chain (height, header_id) SELECT height, id FROM branch WHERE true
        ON CONFLICT (height) DO UPDATE SET header_id = excluded.header_id
        """;

    /// <summary>Removes the blocks above a height from the best chain.</summary>
    private const string CutBest = "DELETE FROM best_chain WHERE height > @height";

    /// <summary>Records the best chain's blocks above a height as undone. Runs before they leave the best chain.</summary>
    private const string NoteUndone =
        "INSERT INTO undone (header_id) SELECT header_id FROM best_chain WHERE height > @height ON CONFLICT (header_id) DO NOTHING";

    /// <summary>Removes from the undone blocks those that a reorganisation put back on the best chain.</summary>
    private const string CrossOffBest = "DELETE FROM undone WHERE header_id IN (SELECT header_id FROM best_chain WHERE height > @height)";

    public CommitTimes Commits { get; } = new(TimeProvider.System);

    protected abstract LedgerStatements Ledger { get; }

    protected RowMemory Memory { get; } = new();

    public Task<bool> Append(ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default) =>
        Append(NoEpoch, expected, blocks, cancellation);

    public abstract Task<bool> Append(
        long epoch, ChainTip? expected, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default);

    public Task StoreBranch(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default) => WriteBlocks(async db =>
    {
        await Insert(db, blocks);
        return true;
    }, cancellation);

    public Task<int?> Reorganise(
        ChainTip expected, Hash256 newTip, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default) =>
        Reorganise(NoEpoch, expected, newTip, blocks, cancellation);

    public async Task<int?> Reorganise(
        long epoch, ChainTip expected, Hash256 newTip, IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation = default)
    {
        int? fork = null;
        await WriteBlocks(async db =>
        {
            await Insert(db, blocks);
            fork = await SwitchTip(db, expected, newTip, epoch);
            return fork is not null;
        }, cancellation);
        return fork;
    }

    public Task<ChainTip?> ReadTip(CancellationToken cancellation = default) => Read(db => db.First(SelectTip, TipOf), cancellation);

    public Task<StoredHeader?> FindHeader(Hash256 hash, CancellationToken cancellation = default) => Read(db => db.First(
        SelectHeader, row => new StoredHeader(hash, row.GetInt32(0), WorkOf(row, 1), row.GetBoolean(3), BytesOf(row, 2)), ("@hash", hash.ToArray())), cancellation);

    public abstract Task<int[]> Locate(IReadOnlyList<Hash256> hashes, CancellationToken cancellation = default);

    public async Task<BranchPath?> FindBranch(Hash256 hash, CancellationToken cancellation = default)
    {
        var blocks = await Read(db => db.All(SelectBranch, row => (Height: row.GetInt32(0), Hash: HashOf(row, 1)), ("@hash", hash.ToArray())), cancellation);
        return blocks.Count == 0 ? null : new BranchPath(blocks[0].Height, [.. blocks.Skip(1).Select(block => block.Hash)]);
    }

    public Task<byte[]> ReadAncestors(Hash256 hash, int count, CancellationToken cancellation = default) =>
        ReadHeaderRows(SelectAncestors, count, cancellation, ("@hash", hash.ToArray()), ("@count", count));

    public Task<byte[]> ReadHeaders(int start, int count, CancellationToken cancellation = default) =>
        ReadHeaderRows(SelectHeaders, count, cancellation, ("@start", start), ("@count", count));

    public abstract Task<IReadOnlyList<byte[]?>> ReadBlocks(IReadOnlyList<Hash256> hashes, long maxBytes, CancellationToken cancellation = default);

    public abstract Task<IReadOnlyList<BlockOutline>> ReadOutlines(int start, int count, CancellationToken cancellation = default);

    public abstract Task<IReadOnlyDictionary<int, BlockOutline>> ReadOutlinesAt(
        IReadOnlySet<int> heights, CancellationToken cancellation = default);

    public abstract Task<IReadOnlyList<BlockOutline>> ReadOutlines(Hash256 hash, int count, CancellationToken cancellation = default);

    public abstract Task<string?> ProbeWrite(CancellationToken cancellation = default);

    public abstract Task<(long Size, long? Free)> ReadSpace();

    public virtual Task<long> ReadOtherBytes() => Task.FromResult(0L);

    public abstract Task<IReadOnlyList<string>> FindRisks();

    public virtual Task<string?> FindBlocker() => Task.FromResult<string?>(null);

    public abstract Task<IReadOnlyList<StoredCoin?>> ReadCoins(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation = default);

    public abstract Task<IReadOnlyList<StoredTransaction?>> FindTransactions(
        IReadOnlyList<Hash256> txids, CancellationToken cancellation = default);

    public async Task<IReadOnlyList<Unspent>> ReadUnspent(
        Hash256 address, OutPoint? after, int count, CancellationToken cancellation = default)
    {
        var last = after is { } output && await ReadCoins([output], cancellation) is [{ Coin: var coin }]
            ? new Unspent(output, coin.Amount, coin.Height, coin.IsCoinbase)
            : null;
        return await ReadLargest(address, last, count, cancellation);
    }

    public abstract Task<IReadOnlyList<Unspent>> ReadLargest(
        Hash256 address, Unspent? after, int count, CancellationToken cancellation = default);

    /// <summary>Runs a query that needs no transaction, because it has only one statement.</summary>
    protected abstract Task<T> Read<T>(Func<StoreSession, Task<T>> query, CancellationToken cancellation);

    /// <summary>Runs a query. Under load, callers with the same <paramref name="question"/> may share one run.</summary>
    protected virtual Task<T> ReadAlike<T>(string question, Func<StoreSession, Task<T>> query, CancellationToken cancellation) =>
        Read(query, cancellation);

    /// <summary>Reads the rows of a quick query. Under load, it may share a round trip with others.</summary>
    protected virtual Task<IReadOnlyList<T>> ReadRows<T>(
        Statement query, Func<StoreSession, DbDataReader, T> read, CancellationToken cancellation) =>
        Read(db => db.All(query.Sql, row => read(db, row), query.Parameters), cancellation);

    /// <summary>Runs several statements on one state of the database.</summary>
    protected virtual Task<T> ReadSnapshot<T>(Func<StoreSession, Task<T>> query, CancellationToken cancellation) => Read(query, cancellation);

    /// <summary>Waits until a synchronous standby has what a query has read. Otherwise the query's call fails.</summary>
    /// <remarks>A commit that has stopped waiting for the standby is visible on the primary, but a failover undoes it.</remarks>
    protected virtual Task AwaitStandby(StoreSession db) => Task.CompletedTask;

    /// <summary>
    /// Runs a transaction during which no other writer can add blocks or move the tip. It commits if <paramref name="write"/> returns true, and rolls back if it
    /// returns false or throws.
    /// </summary>
    protected abstract Task<bool> WriteBlocks(Func<StoreSession, Task<bool>> write, CancellationToken cancellation);

    /// <summary>Stores the blocks that are not stored yet, without putting them on the best chain.</summary>
    protected abstract Task Insert(StoreSession db, IReadOnlyList<StoredBlock> blocks);

    /// <summary>Returns the bytes of a block, from its header and its body as it is stored.</summary>
    protected virtual byte[] ReadBlock(StoreSession db, byte[] header, byte[] body) => [.. header, .. body];

    /// <summary>Returns the transaction at a position of a body as it is stored; null if it has fewer.</summary>
    protected virtual byte[]? ReadTransaction(StoreSession db, byte[] body, int position) => BlockBody.ReadTransaction(body, position);

    /// <summary>Reads blocks of the best chain one at a time.</summary>
    protected IAsyncEnumerable<Block> BestBlocks(StoreSession db, int start, int count) =>
        db.Rows(SelectBestBlocks, row => BlockOf(ReadBlock(db, BytesOf(row, 0), BytesOf(row, 1))), ("@start", start), ("@count", count));

    protected static async Task<bool> Move(StoreSession db, ChainTip? expected, ChainTip tip, long epoch) => await db.Execute(
        MoveTip, ("@hash", tip.Hash.ToArray()), ("@height", tip.Height), ("@work", tip.Work.ToArray()),
        ("@expected", expected?.Hash.ToArray()), ("@epoch", epoch)) == 1;

    protected abstract Task WriteCoins(StoreSession db, CoinChanges changes);

    /// <summary>Restores the outputs as they were at a height. The blocks above it are still on the best chain.</summary>
    protected abstract Task UndoCoins(StoreSession db, int height);

    private async Task<byte[]> ReadHeaderRows(string sql, int count, CancellationToken cancellation, params (string Name, object? Value)[] parameters)
    {
        if (count <= 0) return [];
        var rows = await Read(db => db.All(sql, row => BytesOf(row, 0), parameters), cancellation);
        var headers = new byte[rows.Count * BlockHeader.Length];
        for (var i = 0; i < rows.Count; i++) rows[i].CopyTo(headers, i * BlockHeader.Length);
        return headers;
    }

    /// <summary>
    /// Makes the branch of a stored block the best chain. Returns the fork's height; null if tip or epoch are not as expected.
    /// </summary>
    private async Task<int?> SwitchTip(StoreSession db, ChainTip expected, Hash256 newTip, long epoch)
    {
        var tip = await db.First(SelectHeader, row => new ChainTip(newTip, row.GetInt32(0), WorkOf(row, 1)), ("@hash", newTip.ToArray()))
            ?? throw new ArgumentException($"block {newTip} is not stored", nameof(newTip));
        return await Move(db, expected, tip, epoch) ? await Replace(db, tip) : null;
    }

    private static Task<int> ForkOf(StoreSession db, Hash256 hash) => db.First(SelectFork, row => row.GetInt32(0), ("@hash", hash.ToArray()));

    /// <summary>
    /// Restores the outputs as they were at the fork, replaces the best chain's blocks above it, and applies the new blocks' outputs.
    /// Updates the claims and the history by up to <see cref="Chunk"/> blocks; <see cref="ExtendHistory"/> adds the rest. Returns the fork's height.
    /// </summary>
    private async Task<int> Replace(StoreSession db, ChainTip tip)
    {
        var fork = await ForkOf(db, tip.Hash);
        await db.Execute(NoteUndone, ("@height", fork));
        await UndoCoins(db, fork);
        await db.Execute(CutRecords, ("@height", fork));
        await db.Execute(ReplaceBest, ("@hash", tip.Hash.ToArray()));
        await db.Execute(CutBest, ("@height", tip.Height));
        await db.Execute(CrossOffBest, ("@height", fork));
        await WriteCoinsFrom(db, fork + 1);
        await ExtendClaims(db);
        await Extend(db);
        return fork;
    }

    /// <summary>Writes the outputs of the best chain's blocks from a height on, <see cref="Chunk"/> blocks at a time.</summary>
    private async Task WriteCoinsFrom(StoreSession db, int height)
    {
        for (var count = Chunk; count == Chunk; height += count)
        {
            (var changes, count) = (new CoinChanges(), 0);
            await foreach (var block in BestBlocks(db, height, Chunk)) changes.Add(block.Transactions, height + count++);
            await WriteCoins(db, changes);
        }
    }
}
