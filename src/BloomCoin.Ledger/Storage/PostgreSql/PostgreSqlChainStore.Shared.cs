using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

// The frequent questions of clients, which share a round trip under load.
internal sealed partial class PostgreSqlChainStore
{
    public override Task<IReadOnlyList<Unspent>> ReadLargest(
        Hash256 address, Unspent? after, int count, CancellationToken cancellation = default) => ReadRows(
        new(PostgreSqlLayout.SelectLargest,
            ("@address", address.ToArray()), ("@amount", (long?)after?.Amount ?? long.MaxValue),
            ("@txid", after?.Output.TxId.ToArray() ?? []), ("@position", after?.Output.Index ?? 0L), ("@count", count)),
        (_, row) => StoredRows.UnspentOf(row), cancellation);

    protected override async Task<AddressPayment[]> ReadHistory(StoreSession db, Hash256 address, TransactionPlace before, int count) =>
    [
        .. await db.All(PostgreSqlLayout.SelectHistory, StoredRows.HistoryOf,
            ("@address", address.ToArray()), ("@height", before.Height), ("@position", before.Position), ("@count", count)),
    ];

    protected override Task<T> ReadAlike<T>(string question, Func<StoreSession, Task<T>> query, CancellationToken cancellation) =>
        source.Readers.Share<string, T>(
            question, question, async (alike, end) => [.. Enumerable.Repeat(await Run(query, end), alike.Count)], cancellation);

    protected override Task<IReadOnlyList<T>> ReadRows<T>(
        Statement query, Func<StoreSession, DbDataReader, T> read, CancellationToken cancellation) =>
        source.Readers.Share<RowQuery<T>, IReadOnlyList<T>>(
            query.Sql, new(query, read), (queries, end) => Run(db => ReadTogether(db, queries), end), cancellation);

    protected override Task<AddressBalance?> FindBalance(Hash256 address, CancellationToken cancellation) =>
        source.Readers.Gather<Hash256, AddressBalance?>(
            nameof(FindBalance), address, (addresses, end) => Run(db => FindBalances(db, addresses), end), cancellation);

    /// <remarks>One statement for all, because starting it costs PostgreSQL several times as much as finding one balance.</remarks>
    private static async Task<AddressBalance?[]> FindBalances(StoreSession db, IReadOnlyList<Hash256> addresses)
    {
        await using var batch = BatchOf(db);
        Add(batch, PostgreSqlLayout.UseIndexes);
        Add(batch, PostgreSqlLayout.SelectBalances, ("", Bytes(addresses)), ("", Constants.CoinbaseMaturity));   // names need parsing
        await using var rows = await batch.ExecuteReaderAsync(db.Cancellation);
        if (rows.FieldCount == 0) await rows.NextResultAsync(db.Cancellation);
        var balances = new AddressBalance?[addresses.Count];
        while (await rows.ReadAsync(db.Cancellation)) balances[rows.GetInt64(6) - 1] = StoredRows.BalanceOf(rows);
        return balances;
    }

    /// <summary>Sends queries with the same text in one round trip, and returns the rows of each.</summary>
    private static async Task<IReadOnlyList<T>[]> ReadTogether<T>(StoreSession db, IReadOnlyList<RowQuery<T>> queries)
    {
        var sql = queries[0].Query.Sql;
        if (queries is [var only]) return [await db.All(sql, row => only.Read(db, row), only.Query.Parameters)];

        // A command of a batch has only one statement.
        await using var batch = BatchOf(db);
        var hasSettings = sql.StartsWith(PostgreSqlLayout.UseIndexes, StringComparison.Ordinal);
        if (hasSettings) Add(batch, PostgreSqlLayout.UseIndexes);
        sql = hasSettings ? sql[PostgreSqlLayout.UseIndexes.Length..].TrimStart(';') : sql;
        foreach (var one in queries) Add(batch, sql, one.Query.Parameters);

        await using var reader = await batch.ExecuteReaderAsync(db.Cancellation);
        if (reader.FieldCount == 0) await reader.NextResultAsync(db.Cancellation);
        var results = new List<IReadOnlyList<T>>(queries.Count);
        foreach (var one in queries)
        {
            var rows = new List<T>();
            while (await reader.ReadAsync(db.Cancellation)) rows.Add(one.Read(db, reader));
            results.Add(rows);
            await reader.NextResultAsync(db.Cancellation);
        }

        return [.. results];
    }

    private readonly record struct RowQuery<T>(Statement Query, Func<StoreSession, DbDataReader, T> Read);
}
