using BloomCoin.Abstractions;
using BloomCoin.Chain;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// The history of addresses, with their balances and the supply. It reaches up to tip.indexed, which may lag behind the tip.
internal abstract partial class ChainStore
{
    /// <summary>
    /// Declares the history complete up to the new tip, if it was complete up to the old one. The new blocks are then added in the same transaction.
    /// Does the same for the claims.
    /// </summary>
    protected const string MoveIndexed = """
        UPDATE tip SET indexed = @hash, claimed = CASE WHEN claimed IS NOT DISTINCT FROM @expected THEN @hash ELSE claimed END
        WHERE indexed IS NOT DISTINCT FROM @expected
        """;

    /// <summary>Sum and number of all unspent outputs after the block at a height. Returns no row if there were none yet.</summary>
    internal const string SelectSupplyAt = """
        SELECT supply, supply_outputs FROM history WHERE height <= @height ORDER BY height DESC, position DESC LIMIT 1
        """;

    /// <summary>
    /// Sum and number of all unspent outputs, from the last row of the history. Returns no row if the history does not reach the tip, or if that row still
    /// lacks them.
    /// </summary>
    private const string SelectSupply = """
        SELECT t.hash, t.height, t.work, latest.supply, latest.supply_outputs
        FROM tip t LEFT JOIN (
            SELECT height, supply, supply_outputs FROM history
            WHERE height <= (SELECT height FROM tip) ORDER BY height DESC, position DESC LIMIT 1) latest ON true
        WHERE t.indexed = t.hash AND (latest.height IS NULL OR latest.supply IS NOT NULL)
        """;

    /// <summary>Number and sum of all unspent outputs. Reads all of them.</summary>
    private const string SumSupply = """
        SELECT count(*), CAST(coalesce(sum(amount >> 32), 0) AS bigint), CAST(coalesce(sum(amount & 4294967295), 0) AS bigint)
        FROM output WHERE spent_height IS NULL
        """;

    /// <summary>
    /// The last block in the history, whether it is on the best chain, the height of the tip, and whether the last row lacks balances.
    /// </summary>
    private const string SelectIndexed = """
        SELECT h.hash, h.height, c.height IS NOT NULL, t.height, (
            SELECT supply IS NULL FROM history WHERE height <= t.height ORDER BY height DESC, position DESC LIMIT 1)
        FROM tip t LEFT JOIN header h ON h.hash = t.indexed LEFT JOIN best_chain c ON c.height = h.height AND c.header_id = h.id
        """;

    /// <summary>
    /// The height up to which the history has balances, by a binary search: the rows without them are always the last ones. A number that a program keeps
    /// would be wrong after a program that does not know it has reorganised the chain.
    /// </summary>
    private const string SelectBalanced = """
        WITH RECURSIVE search (height, step) AS (
            SELECT -1, 1073741824
            UNION ALL
            SELECT search.height + CASE WHEN (
                SELECT supply IS NULL FROM history y WHERE y.height <= search.height + step
                ORDER BY y.height DESC, y.position DESC LIMIT 1) THEN 0 ELSE step END, step / 2
            FROM search WHERE step > 0)
        SELECT max(height) FROM search
        """;

    /// <summary>Sets the last block in the history to the best chain's at a height.</summary>
    private const string SetIndexed =
        "UPDATE tip SET indexed = (SELECT h.hash FROM best_chain c JOIN header h ON h.id = c.header_id WHERE c.height = @height)";

    /// <summary>
    /// Lets the queries that read all outputs of an address or of the chain run one at a time in this process. They are needed only while the history lacks
    /// balances. Without turns, a few of them would take the processor and the connections from all other queries.
    /// </summary>
    private static readonly SemaphoreSlim SumTurn = new(1, 1);

    public async Task<AddressBalance> ReadBalance(Hash256 address, CancellationToken cancellation = default) =>
        await FindBalance(address, cancellation)
        ?? await Sum(async db =>
        {
            var tip = await db.First(SelectTip, TipOf);
            var mature = (tip?.Height ?? 0) + 1 - Constants.CoinbaseMaturity;   // the newest coinbase that the next block may spend (rule 6)
            return (await db.First(Ledger.SumBalance, row => BalanceOf(row, tip), ("@address", address.ToArray()), ("@mature", mature)))!;
        }, cancellation);

    public async Task<Supply> ReadSupply(CancellationToken cancellation = default) =>
        await Read(db => db.First(SelectSupply, SupplyOf), cancellation)
        ?? await Sum(async db =>
        {
            var tip = await db.First(SelectTip, TipOf);
            return (await db.First(SumSupply, row => SupplyOf(row, tip)))!;
        }, cancellation);

    public Task<AddressPayments> ReadHistory(
        Hash256 address, TransactionPlace? before, int count, CancellationToken cancellation = default) => ReadSnapshot(async db =>
    {
        var (reach, page) = (await ReachOf(db), await ReadHistory(db, address, before ?? new(int.MaxValue, 0), count));
        return new AddressPayments(reach.Height, await WithRecords(db, address, reach.Last, page));
    }, cancellation);

    public abstract Task<IReadOnlyList<BlockPayment>> ReadPayments(int start, int count, int perBlock, CancellationToken cancellation = default);

    public async Task<bool> ExtendHistory(CancellationToken cancellation = default)
    {
        if (await Read(async db => (await ReachOf(db)).IsComplete && await db.First(HasAllClaims, row => row.GetBoolean(0)), cancellation))
            return true;
        var isComplete = false;
        await WriteBlocks(async db =>
        {
            var hasClaims = await ExtendClaims(db);
            isComplete = await Extend(db) && hasClaims;
            return true;
        }, cancellation);
        return isComplete;
    }

    /// <summary>
    /// Returns the balance in an address's last row of the history, with the sum of the coinbase outputs that the next block may not spend.
    /// Returns null if the history does not reach the tip, or if that row still lacks the balance.
    /// </summary>
    protected abstract Task<AddressBalance?> FindBalance(Hash256 address, CancellationToken cancellation);

    protected abstract Task<AddressPayment[]> ReadHistory(StoreSession db, Hash256 address, TransactionPlace before, int count);

    /// <summary>Adds rows to the history, or balances to rows of an older version.</summary>
    protected abstract Task WriteHistory(StoreSession db, HistoryChanges changes);

    /// <summary>Returns those of some stored outputs that are no <see cref="DataOutputs"/>.</summary>
    protected abstract Task<IReadOnlyList<OutPoint>> FindOwned(StoreSession db, IReadOnlyList<OutPoint> outputs);

    /// <summary>Makes the history of stored blocks follow their stored outputs, which an earlier version may have written.</summary>
    private async Task<HistoryChanges> AsStored(StoreSession db, HistoryChanges changes)
    {
        if (changes.WithoutAmount.ToList() is { Count: > 0 } outputs) changes.KeepOwners(await FindOwned(db, outputs));
        return changes;
    }

    private static Task<HistoryReach> ReachOf(StoreSession db) => db.First(SelectIndexed, StoredRows.ReachOf);

    private async Task<T> Sum<T>(Func<StoreSession, Task<T>> sum, CancellationToken cancellation)
    {
        await SumTurn.WaitAsync(cancellation);
        try
        {
            return await ReadSnapshot(sum, cancellation);
        }
        finally
        {
            SumTurn.Release();
        }
    }

    /// <summary>
    /// Removes undone blocks from the history, and adds the next ones of the best chain, or their balances. Returns whether it is complete.
    /// </summary>
    private async Task<bool> Extend(StoreSession db)
    {
        var reach = await ReachOf(db);
        if (reach is { Last: { } last, OnBestChain: false })
        {
            reach = reach with { Height = await ForkOf(db, last) };
            await db.Execute(Ledger.CutHistory, ("@height", reach.Height));
        }

        var height = Math.Min(reach.Height, await db.First(SelectBalanced, row => row.GetInt32(0)));
        var changes = new HistoryChanges(height + 1);
        await foreach (var block in BestBlocks(db, height + 1, Chunk))
        {
            changes.Add(block.Transactions, ++height);
            if (changes.IsFull) break;
        }

        await WriteHistory(db, await AsStored(db, changes));
        await db.Execute(SetIndexed, ("@height", Math.Max(height, reach.Height)));
        return height == reach.Tip;
    }
}
