using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>The queries of many rows on SQLite. They read columns directly, because ADO.NET's reader takes as long as the query.</summary>
internal static class SqliteQueries
{
    /// <summary>The most outputs of one statement, and so of one range.</summary>
    private const int Batch = 1024;

    /// <summary>
    /// Finds ranges of outputs. Each number of @ranges is the first position times 1024, plus the count of further outputs. If a
    /// transaction has fewer outputs, the ids are those of another one's outputs, at lower positions.
    /// </summary>
    private const string SelectRanges = $"""
        SELECT {SqliteLedger.Columns}, r.key, c.position
        FROM json_each(CAST(@ranges AS text)) r
        CROSS JOIN output f ON f.txid IS NOT NULL AND substr(f.txid, 1, 6) = substr(@txids, r.key * 32 + 1, 6)
            AND +f.txid = substr(@txids, r.key * 32 + 1, 32)
        CROSS JOIN output c ON c.id BETWEEN f.id + r.value / 1024 AND f.id + r.value / 1024 + r.value % 1024 AND c.position = c.id - f.id
        CROSS JOIN owner w ON w.id = c.owner_id
        """;

    /// <summary>The id of the last output of the previous page. It has none if its block was undone since.</summary>
    private const string After = $"({SqliteLedger.SelectFirst}) + @position";

    private const string Owned = """
        SELECT txid, position, amount, height, is_coinbase, id FROM coin WHERE address = @address AND spent_height IS NULL AND amount > 0
        """;

    /// <remarks>
    /// SQLite does not search an index for a pair of values that ends in the id, so the rest of the previous page's group is a query of
    /// its own.
    /// </remarks>
    private const string SelectLargest = $"""
        {Owned} AND amount = @amount AND id < coalesce({After}, 1 << 62) UNION ALL
        {Owned} AND amount < @amount ORDER BY amount DESC, id DESC LIMIT @count
        """;

    /// <summary>
    /// The last column is the address on the other side of the transaction: its payee if the address pays, otherwise its payer. It is empty
    /// if there are several.
    /// </summary>
    private const string SelectEntries = """
        SELECT y.height, y.position, f.txid, y.received, y.sent, y.balance, (
            SELECT CASE count(*) WHEN 0 THEN NULL WHEN 1 THEN (SELECT address FROM owner WHERE id = o.owner_id) ELSE x'' END FROM entry o
            WHERE o.height = y.height AND o.position = y.position AND (o.sent > 0) <> (y.sent > 0) AND o.received + o.sent > 0)
        FROM entry y CROSS JOIN output f ON f.id = y.output_id
        WHERE y.owner_id = (SELECT id FROM owner WHERE address = @address) AND (y.height, y.position) < (@height, @position)
        ORDER BY y.height DESC, y.position DESC LIMIT @count
        """;

    private const string SelectLowestOther = """
        SELECT min(w.address) FROM entry o CROSS JOIN owner w ON w.id = o.owner_id
        WHERE o.height = @height AND o.position = @position AND (o.sent > 0) <> @pays AND o.received + o.sent > 0
        """;

    private const string SelectBestHeader =
        "SELECT h.bytes FROM best_chain c CROSS JOIN header h ON h.id = c.header_id WHERE c.height = @height";

    /// <inheritdoc cref="ICoinStore.ReadInputs"/>
    public static StoredInputs ReadInputs(
        StoreSession db, RecentRows? recent, IReadOnlyList<OutPoint> outputs, IReadOnlyList<UInt128> names)
    {
        using var seen = new SqliteStatement(db, $"SELECT hash, {ChainStore.ClaimsReachTip} FROM tip WHERE hash IS NOT NULL");
        var (version, hasAllClaims) = seen.Run() ? (new RowVersion(new Hash256(seen.Bytes(0))), seen.Number(1) != 0) : default;
        var (coins, unknown) = (new StoredCoin?[outputs.Count], new List<int>());
        for (var i = 0; i < coins.Length; i++)
        {
            if ((coins[i] = recent?.FindUnspent(version, outputs[i])?.Stored) is null) unknown.Add(i);
        }

        foreach (var (index, row) in ReadRows(db, unknown.ConvertAll(i => outputs[i])))
        {
            coins[unknown[index]] ??= row.Stored;
            recent?.Add(version, outputs[unknown[index]], row);
        }

        return new(coins, MayBeClaimed: names.Count > 0 && (!hasAllClaims || SqliteClaims.HasAny(db, recent, version, names)));
    }

    /// <summary>Returns the outputs of the best chain, each with its index in the request.</summary>
    private static IEnumerable<(int Index, OutputRow Row)> ReadRows(StoreSession db, List<OutPoint> outputs)
    {
        using var row = new SqliteStatement(db, SelectRanges);
        for (var start = 0; start < outputs.Count; start += Batch)
        {
            var (end, firsts, ranges) = (Math.Min(outputs.Count, start + Batch), new List<int>(), new List<long>());
            for (var i = start; i < end; i++)
            {
                if (i > start && outputs[i].TxId == outputs[i - 1].TxId && outputs[i].Index == outputs[i - 1].Index + 1L)
                {
                    ranges[^1]++;
                    continue;
                }

                firsts.Add(i);
                ranges.Add((long)outputs[i].Index * Batch);
            }

            row.WithJson(ranges).With(Hash256.Join([.. firsts.Select(first => outputs[first].TxId)]));
            while (row.Run())
            {
                var first = firsts[(int)row.Number(8)];
                yield return ((int)(first + row.Number(9) - outputs[first].Index), SqliteLedger.RowOf(row));
            }
        }
    }

    public static IReadOnlyList<Unspent> ReadLargest(StoreSession db, Hash256 address, Unspent? after, int count)
    {
        using var row = new SqliteStatement(db, SelectLargest);
        row.With(address).With((long?)after?.Amount ?? long.MaxValue).With(after?.Output.TxId.ToArray()).With(after?.Output.Index ?? 0L);
        return ReadPage(row.With(count));
    }

    public static AddressPayment[] ReadHistory(StoreSession db, Hash256 address, TransactionPlace before, int count)
    {
        using SqliteStatement row = new(db, SelectEntries), header = new(db, SelectBestHeader), lowest = new(db, SelectLowestOther);
        var (page, height, timestamp) = (new List<AddressPayment>(), -1, (uint?)null);
        row.With(address).With(before.Height).With(before.Position).With(count);
        while (row.Run())
        {
            var place = new TransactionPlace((int)row.Number(0), (int)row.Number(1));
            if (place.Height != height)
                (height, timestamp) = (place.Height, header.With(place.Height).Run() ? BlockHeader.Read(header.Bytes(0)).Timestamp : null);
            if (timestamp is null) continue;
            var hasOthers = !row.IsNull(6) && row.Bytes(6).IsEmpty;
            if (hasOthers) lowest.With(place.Height).With(place.Position).With(row.Number(4) > 0).Run();
            page.Add(new(new Hash256(row.Bytes(2)), place, (ulong)row.Number(3), (ulong)row.Number(4), timestamp.Value)
            {
                Balance = row.IsNull(5) ? null : UnspentSum.AmountOf(row.Bytes(5)),
                Other = row.IsNull(6) ? null : new Hash256(hasOthers ? lowest.Bytes(0) : row.Bytes(6)),
                HasOthers = hasOthers,
            });
        }

        return [.. page];
    }

    private static List<Unspent> ReadPage(SqliteStatement row)
    {
        var page = new List<Unspent>();
        while (row.Run())
        {
            var output = new OutPoint(new Hash256(row.Bytes(0)), (uint)row.Number(1));
            page.Add(new Unspent(output, (ulong)row.Number(2), (int)row.Number(3), row.Number(4) != 0));
        }

        return page;
    }
}
