using BloomCoin.Chain;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// Reads single transactions. The others of their blocks stay packed.
internal sealed partial class SqliteChainStore
{
    /// <summary>The header, body and height of the block with a transaction, and its position there if the history has it.</summary>
    private const string SelectHolder = $"""
        SELECT h.bytes, b.bytes, c.height, (
            SELECT position FROM entry y WHERE y.height = c.height AND y.output_id = c.id
                AND y.owner_id = (SELECT owner_id FROM output WHERE id >= c.id AND (data IS NULL OR is_coinbase) ORDER BY id LIMIT 1))
        FROM output c CROSS JOIN best_chain p ON p.height = c.height
        CROSS JOIN header h ON h.id = p.header_id CROSS JOIN body b ON b.header_id = h.id
        WHERE c.id = ({SqliteLedger.SelectFirst})
        """;

    public override Task<IReadOnlyList<StoredTransaction?>> FindTransactions(
        IReadOnlyList<Hash256> txids, CancellationToken cancellation = default) => Read<IReadOnlyList<StoredTransaction?>>(async db =>
    {
        var found = new List<StoredTransaction?>(txids.Count);
        foreach (var txid in txids)
        {
            found.Add(await db.First(SelectHolder, row =>
            {
                var (header, body) = (BytesOf(row, 0), BytesOf(row, 1));
                var bytes = BlockBody.Check(row.IsDBNull(3) ? null : ReadTransaction(db, body, row.GetInt32(3)), txid);
                return new StoredTransaction(bytes ?? BlockBody.Search(ReadBlock(db, header, body), txid), row.GetInt32(2), header);
            }, ("@txid", txid.ToArray())));
        }

        return found;
    }, cancellation);
}
