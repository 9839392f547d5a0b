using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>Holds the <see cref="RecentRows"/> of a store for as long as only its own appends change the chain. Thread-safe.</summary>
/// <remarks>
/// The store drops the rows after any failure, and before any write except an append, a vote or a change of the mempool, because rows may
/// go or get other numbers. The writes of other silos show in the <see cref="RowVersion"/>.
/// </remarks>
internal sealed class RowMemory
{
    private volatile RecentRows? _recent;

    /// <summary>Null until the next append, and for the queries of clients, because no block needs what they read.</summary>
    public RecentRows? Recent => ReaderQueue.IsReader ? null : _recent;

    public void Drop() => _recent = null;

    /// <summary>Awaits a call of the database, and drops the rows if the call fails.</summary>
    public async Task<T> DropOnFailure<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            Drop();
            throw;
        }
    }

    /// <summary>Runs an append with the rows of the expected tip, or with none, and moves them to the new tip.</summary>
    /// <returns>Whether the append has moved the tip.</returns>
    public async Task<bool> Append(
        ChainTip? expected, IReadOnlyList<StoredBlock> blocks, Func<RecentRows, CoinChanges, List<ClaimRow>, Task<Appended>> write)
    {
        var recent = _recent is { } kept && kept.TryBeginAppend(expected?.Hash) ? kept : _recent = new RecentRows();
        var appended = default(Appended);
        try
        {
            var (coins, claims) = (CoinChanges.Of(blocks), ClaimRow.Of(blocks));
            appended = await write(recent, coins, claims);
            if (appended.Version is { } version) recent.MoveTo(version, coins, claims);
            return appended.IsMoved;
        }
        finally
        {
            if (appended.Version is null) Drop();
        }
    }
}

/// <summary>The result of an append's transaction.</summary>
/// <param name="IsMoved">Whether it has moved the tip, and is committed.</param>
/// <param name="Version">The new version; null unless the append has also completed the history, and so knows all changes.</param>
internal readonly record struct Appended(bool IsMoved, RowVersion? Version);
