using BloomCoin.Chain;
using Npgsql;

namespace BloomCoin.Ledger.Storage;

// The records of signers, many in one statement.
internal sealed partial class PostgreSqlChainStore
{
    private const string SelectLastRecords = $"""
        {PostgreSqlLayout.UseIndexes};
        SELECT r.address, r.height, r.signers, r.position FROM unnest((SELECT @addresses)) AS a (address) CROSS JOIN LATERAL (
            SELECT * FROM signer_record WHERE address = a.address AND height <= @height ORDER BY height DESC LIMIT 1) r
        """;

    /// <summary>Before a network has the rule, a block may have several records of an address.</summary>
    private const string InsertRecords = $"""
        INSERT INTO signer_record (address, height, position, signers)
        SELECT c.address, a.height, a.place, a.signers
        FROM unnest(@txids, @positions, @heights, @places, @signers) AS a (txid, position, height, place, signers)
        CROSS JOIN LATERAL ({PostgreSqlLayout.Find}) c ON CONFLICT DO NOTHING
        """;

    protected override Task<IReadOnlyList<StoredRecord>> FindLastRecords(StoreSession db, IReadOnlyList<Hash256> addresses, int height) =>
        db.All(SelectLastRecords, RecordOf, ("addresses", Bytes(addresses)), ("height", height));

    /// <summary>Adds records to a batch that has stored the outputs of their blocks.</summary>
    internal static void AddRecords(NpgsqlBatch batch, IReadOnlyList<SignerRow> rows)
    {
        if (rows.Count == 0) return;
        OutPoint[] inputs = [.. rows.Select(row => row.FirstInput)];
        Add(batch, InsertRecords,
            ("txids", Txids(inputs)), ("positions", Positions(inputs)),
            ("heights", rows.Select(row => row.Place.Height).ToArray()), ("places", rows.Select(row => row.Place.Position).ToArray()),
            ("signers", rows.Select(row => row.Signers.ToBytes()).ToArray()));
    }
}
