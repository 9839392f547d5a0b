using BloomCoin.Chain;
using Npgsql;

namespace BloomCoin.Ledger.Storage;

// The commands of a batch that write outputs and history, and that read what the history needs.
internal sealed partial class PostgreSqlChainStore
{
    /// <summary>Adds the changes of the outputs to a batch, which then fails unless each spent output was unspent.</summary>
    /// <remarks>Plain SQL cannot raise an error of its own, so the check divides by zero.</remarks>
    private static void AddCoins(NpgsqlBatch batch, CoinChanges changes, bool maySpendData)
    {
        if (changes.Made.Count > 0) AddMade(batch, changes.Made);
        AddRecords(batch, changes.Signers);
        if (changes.Spent.Select(spent => spent.Output).ToList() is not { Count: > 0 } outputs) return;
        (string, object?)[] columns =
            [("txids", Txids(outputs)), ("positions", Positions(outputs)), ("heights", changes.Spent.Select(one => one.Height).ToArray())];
        if (maySpendData) Add(batch, PostgreSqlLayout.InsertSpenders, columns);
        Add(batch, $"WITH spent AS ({PostgreSqlLayout.SpendCoins} RETURNING 1) SELECT 1 / CAST(count(*) = @count AS integer) FROM spent",
            [.. columns, ("count", outputs.Count)]);
    }

    private static async Task RunWithCoins(NpgsqlBatch batch, CancellationToken cancellation)
    {
        try
        {
            await batch.ExecuteNonQueryAsync(cancellation);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.DivisionByZero)
        {
            throw CoinChanges.NotUnspent();
        }
    }

    private static void AddMade(NpgsqlBatch batch, IReadOnlyDictionary<OutPoint, StoredCoin> made)
    {
        var outputs = made.Keys.ToList();
        var coins = made.Values.ToList();
        (string, object?)[] columns =
        [
            ("txids", Txids(outputs)),
            ("positions", Positions(outputs)),
            ("amounts", coins.ConvertAll(one => (long)one.Coin.Amount)),
            ("addresses", made.Select(one => DataOutputs.OwnerOf(one.Key, one.Value).ToArray()).ToList()),
            ("heights", coins.ConvertAll(one => one.Coin.Height)),
            ("coinbases", coins.ConvertAll(one => one.Coin.IsCoinbase)),
            ("spent", coins.ConvertAll(one => one.SpentHeight)),
            ("data", coins.ConvertAll(one => DataOutputs.DataOf(one.Coin)?.ToArray())),
        ];
        foreach (var statement in PostgreSqlLayout.InsertCoins) Add(batch, statement, columns);
    }

    /// <summary>Adds the queries whose results <see cref="ReadBefore"/> reads.</summary>
    private static void AddBefore(NpgsqlBatch batch, HistoryChanges changes)
    {
        Add(batch, SelectSupplyAt, ("height", changes.Before));
        Add(batch, PostgreSqlLayout.SelectBefore,
            ("txids", Txids(changes.Spent)), ("positions", Positions(changes.Spent)),
            ("addresses", Bytes([.. changes.Payees])), ("height", changes.Before));
    }

    private static async Task<HistoryBefore> ReadBefore(NpgsqlDataReader reader, HistoryChanges changes, CancellationToken cancellation)
    {
        var supply = await reader.ReadAsync(cancellation) ? StoredRows.SumOf(reader, 0) : new UnspentSum();
        await reader.NextResultAsync(cancellation);

        var (spent, balances) = (new Dictionary<OutPoint, TransactionOutput?>(changes.Spent.Count), new Dictionary<Hash256, UnspentSum>());
        while (await reader.ReadAsync(cancellation))
        {
            var address = StoredRows.HashOf(reader, 0);
            if (reader.GetFieldValue<int?>(1) is { } number)
                spent[changes.Spent[number - 1]] = reader.GetFieldValue<long?>(2) is { } amount ? new((ulong)amount, address) : null;
            else if (StoredRows.SumOf(reader, 3) is { } balance) balances.Add(address, balance);
        }

        await StoreSession.ReadToEnd(reader, cancellation);
        return new HistoryBefore(supply, FindSpent, balances.GetValueOrDefault);

        TransactionOutput? FindSpent(OutPoint output) => spent.TryGetValue(output, out var owned) ? owned : throw CoinChanges.NotUnspent();
    }

    private static void AddHistory(NpgsqlBatch batch, List<HistoryRow> rows)
    {
        if (rows.Count == 0) return;
        Add(batch, PostgreSqlLayout.InsertHistory,
            ("heights", rows.ConvertAll(row => row.Place.Height)),
            ("positions", rows.ConvertAll(row => row.Place.Position)),
            ("addresses", rows.ConvertAll(row => row.Address.ToArray())),
            ("txids", rows.ConvertAll(row => row.TxId.ToArray())),
            ("received", rows.ConvertAll(row => row.Received)),
            ("sent", rows.ConvertAll(row => row.Sent)),
            ("balances", rows.ConvertAll(row => row.Balance?.ToBytes())),
            ("outputs", rows.ConvertAll(row => row.Balance?.Outputs)),
            ("supplies", rows.ConvertAll(row => row.Supply?.ToBytes())),
            ("supplyoutputs", rows.ConvertAll(row => row.Supply?.Outputs)));
    }
}
