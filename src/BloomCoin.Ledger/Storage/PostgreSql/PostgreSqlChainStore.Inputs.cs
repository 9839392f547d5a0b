using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

// The inputs and the claims of payments, which are read once.
internal sealed partial class PostgreSqlChainStore
{
    /// <remarks>
    /// Asks only for what is not remembered. The answer shows whether the remembered rows are still true; otherwise all are read again.
    /// </remarks>
    public override Task<StoredInputs> ReadInputs(
        IReadOnlyList<OutPoint> outputs, IReadOnlyList<UInt128> names, CancellationToken cancellation = default) => Read(
        async db => await TryReadInputs(db, Memory.Recent, outputs, names, usesRecent: true)
            ?? (await TryReadInputs(db, Memory.Recent, outputs, names, usesRecent: false))!,
        cancellation);

    /// <returns>Null if the result would have remembered rows of another version than the database has.</returns>
    private static async Task<StoredInputs?> TryReadInputs(
        StoreSession db, RecentRows? recent, IReadOnlyList<OutPoint> outputs, IReadOnlyList<UInt128> names, bool usesRecent)
    {
        var (known, assumed) = usesRecent ? (recent, recent?.Version) : default;
        var coins = outputs.Select(output => known?.FindUnspent(assumed, output)?.Stored).ToArray();
        var unknown = Enumerable.Range(0, coins.Length).Where(index => coins[index] is null).ToList();
        var (askedOutputs, askedNames) =
            (unknown.ConvertAll(index => outputs[index]), names.Where(name => known?.IsUnclaimed(assumed, name) != true).ToList());

        (RowVersion Version, bool MayBeClaimed)? seen = null;
        var rows = await db.All<(int Index, OutputRow Row)?>(
            PostgreSqlLayout.SelectInputs,
            row =>
            {
                seen ??= (row.IsDBNull(10) ? default : new RowVersion(StoredRows.HashOf(row, 9), row.GetString(10)), row.GetBoolean(11));
                return row.IsDBNull(8) ? null : (unknown[row.GetInt32(8) - 1], PostgreSqlLedger.RowOf(row));
            },
            ("txids", Txids(askedOutputs)), ("positions", Positions(askedOutputs)), ("names", askedNames.ConvertAll(Mark.ToBytes)));

        var (version, mayBeClaimed) = seen ?? (default, true);
        if (version != assumed && askedOutputs.Count + askedNames.Count < outputs.Count + names.Count) return null;
        foreach (var (index, row) in rows.OfType<(int, OutputRow)>())
        {
            coins[index] = row.Stored;
            recent?.Add(version, outputs[index], row);
        }

        if (!mayBeClaimed) askedNames.ForEach(name => recent?.AddUnclaimed(version, name));
        return new(coins, MayBeClaimed: names.Count > 0 && mayBeClaimed);
    }
}
