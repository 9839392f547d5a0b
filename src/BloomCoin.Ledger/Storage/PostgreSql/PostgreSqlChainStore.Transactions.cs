using System.Data.Common;
using BloomCoin.Chain;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// Reads single transactions. Only the first question about a large block transfers all of it.
internal sealed partial class PostgreSqlChainStore
{
    /// <summary>A body up to this length comes with the place of its transaction, because a second statement would cost more.</summary>
    private const int SmallBody = 8 << 10;

    /// <summary>The bytes of whole blocks that one statement transfers.</summary>
    private const int MaxWholeBytes = 4 << 20;

    /// <summary>For each txid: its block's header and height, its position if the history has it, and a small body.</summary>
    private const string SelectPlaces = $"""
        {PostgreSqlLayout.UseIndexes};
        SELECT c.* FROM unnest((SELECT @txids)) WITH ORDINALITY AS a (txid, ordinal) LEFT JOIN LATERAL (
            SELECT h.bytes AS header, m.height, (
                SELECT position FROM entry y WHERE y.height = m.height AND y.maker_id = m.id AND y.owner_id = (
                    SELECT owner_id FROM output WHERE id >= m.id << 20 AND id < (m.id + 1) << 20 AND (data IS NULL OR m.is_coinbase)
                    ORDER BY id LIMIT 1) LIMIT 1),
                CASE WHEN length(b.bytes) <= (SELECT @small) THEN b.bytes END AS body
            FROM maker m JOIN best_chain p ON p.height = m.height JOIN header h ON h.id = p.header_id JOIN body b ON b.header_id = h.id
            WHERE m.txid = a.txid LIMIT 1) c ON true
        ORDER BY a.ordinal
        """;

    /// <summary>Bodies are stored without compression, so PostgreSQL reads only the pages of each range.</summary>
    private const string SelectRanges = $"""
        {PostgreSqlLayout.UseIndexes};
        SELECT (
            SELECT substring(b.bytes FROM a.start + 1 FOR a.length) FROM header h JOIN body b ON b.header_id = h.id WHERE h.hash = a.hash)
        FROM unnest((SELECT @hashes), (SELECT @starts), (SELECT @lengths)) WITH ORDINALITY AS a (hash, start, length, ordinal)
        ORDER BY a.ordinal
        """;

    private readonly TransactionRanges _ranges = new();

    public override async Task<IReadOnlyList<StoredTransaction?>> FindTransactions(
        IReadOnlyList<Hash256> txids, CancellationToken cancellation = default)
    {
        var places = await ReadRows(new(SelectPlaces, ("txids", Bytes(txids)), ("small", SmallBody)), PlaceOf, cancellation);
        var wanted = txids.Zip(places, (txid, place) => place is null ? null : new WantedBytes(txid, place)).ToList();
        await ReadRanges([.. wanted.OfType<WantedBytes>().Where(one => one.Bytes is null)], cancellation);
        await SearchBlocks([.. wanted.OfType<WantedBytes>().Where(one => one.Bytes is null)], cancellation);
        return wanted.ConvertAll(one => one is null ? null : new StoredTransaction(one.Bytes, one.Place.Height, one.Place.Header));
    }

    private static BlockPlace? PlaceOf(StoreSession db, DbDataReader row)
    {
        if (row.IsDBNull(0)) return null;
        int? position = row.IsDBNull(2) ? null : row.GetInt32(2);
        var bytes = position is { } known && !row.IsDBNull(3) ? BlockBody.ReadTransaction(BytesOf(row, 3), known) : null;
        return new BlockPlace(BytesOf(row, 0), row.GetInt32(1), position, bytes);
    }

    private async Task ReadRanges(List<WantedBytes> wanted, CancellationToken cancellation)
    {
        var known = wanted.Select(one => (Wanted: one, Range: _ranges.Find(one.Block, one.Place.Position)))
            .Where(one => one.Range is not null).ToList();
        if (known.Count == 0) return;
        var query = new Statement(SelectRanges,
            ("hashes", Bytes(known.ConvertAll(one => one.Wanted.Block))),
            ("starts", known.Select(one => one.Range!.Value.Start).ToArray()),
            ("lengths", known.Select(one => one.Range!.Value.Length).ToArray()));
        var found = await ReadRows(query, (_, row) => row.IsDBNull(0) ? null : BytesOf(row, 0), cancellation);
        foreach (var (one, bytes) in known.Zip(found)) one.Wanted.Offer(bytes);
    }

    /// <summary>Reads whole blocks, a few at a time, and remembers where their transactions begin.</summary>
    private async Task SearchBlocks(List<WantedBytes> wanted, CancellationToken cancellation)
    {
        var byBlock = wanted.ToLookup(one => one.Block);
        for (Hash256[] left = [.. byBlock.Select(block => block.Key)]; left.Length > 0;)
        {
            var blocks = await ReadBlocks(left, MaxWholeBytes, cancellation);
            foreach (var (hash, bytes) in left.Zip(blocks))
            {
                // A failover can take the block away between two statements.
                if (bytes is null) throw new ChainStoreException($"block {hash} is no longer stored", isTransient: true, null);
                var body = bytes.AsSpan(BlockHeader.Length);
                _ranges.Add(hash, body);
                foreach (var one in byBlock[hash])
                {
                    if (one.Place.Position is { } position) one.Offer(BlockBody.ReadTransaction(body, position));
                    if (one.Bytes is null) one.Offer(BlockBody.Search(bytes, one.Txid));
                }
            }

            left = left[blocks.Count..];
        }
    }

    private sealed record BlockPlace(byte[] Header, int Height, int? Position, byte[]? Bytes);

    private sealed class WantedBytes(Hash256 txid, BlockPlace place)
    {
        public Hash256 Txid => txid;

        public BlockPlace Place => place;

        public Hash256 Block { get; } = BlockHeader.HashOf(place.Header);

        public byte[]? Bytes { get; private set; } = BlockBody.Check(place.Bytes, txid);

        public void Offer(byte[]? bytes) => Bytes = BlockBody.Check(bytes, txid);
    }
}
