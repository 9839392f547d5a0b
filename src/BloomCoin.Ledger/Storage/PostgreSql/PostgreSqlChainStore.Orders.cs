using BloomCoin.Abstractions;
using BloomCoin.Chain;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// What payers ask about their orders. Each question is one statement, so all its rows come from one snapshot.
internal sealed partial class PostgreSqlChainStore
{
    /// <summary>
    /// The largest outputs of each payer, or a row of NULLs. Each row ends with the payer's number, how many names in its range of the
    /// list it has claimed, and the tip. There is no row unless the claims reach the tip.
    /// </summary>
    private const string SelectFunds = $"""
        {PostgreSqlLayout.UseIndexes};
        SELECT o.*, CAST(a.number AS integer), a.claims, t.hash, t.height, t.work
        FROM (SELECT hash, height, work FROM tip WHERE id = 1 AND claimed = hash OFFSET 0) t
        CROSS JOIN (
            SELECT a.number, w.id AS owner_id, (
                SELECT CAST(count(DISTINCT name) AS integer) FROM claim
                WHERE name = ANY ((CAST((SELECT @names) AS bytea[]))[a.low : a.high]) AND owner_id = w.id) AS claims
            FROM unnest((SELECT @addresses), (SELECT @lows), (SELECT @highs)) WITH ORDINALITY AS a (address, low, high, number)
            LEFT JOIN LATERAL (SELECT id FROM owner WHERE address = a.address OFFSET 0) w ON true OFFSET 0) a
        LEFT JOIN LATERAL (
            SELECT m.txid, c.id & 1048575 AS position, c.amount, m.height, m.is_coinbase FROM output c JOIN maker m ON m.id = c.id >> 20
            WHERE c.owner_id = a.owner_id AND c.spent_height IS NULL AND c.data IS NULL AND c.amount > 0
            ORDER BY c.amount DESC, c.sort_key DESC LIMIT (SELECT @count)) o ON true
        """;

    /// <summary>
    /// For each claim that the best chain has: its number in the list and its height, then its block, its txid and its mark. One row of
    /// NULLs if there is none, and no row unless the claims and the history reach the tip.
    /// </summary>
    /// <remarks>Without "+ 0", the planner may find the maker by its height, and so read a whole block's rows for each claim.</remarks>
    private const string SelectClaimants = $"""
        {PostgreSqlLayout.UseIndexes};
        SELECT found.* FROM (SELECT FROM tip WHERE id = 1 AND claimed = hash AND indexed = hash OFFSET 0) t LEFT JOIN (
            SELECT CAST(a.number AS integer), c.height, y.*
            FROM unnest((SELECT @addresses), (SELECT @names)) WITH ORDINALITY AS a (address, name, number)
            CROSS JOIN LATERAL (
                SELECT height, position FROM claim WHERE name = a.name AND owner_id = (SELECT id FROM owner WHERE address = a.address)
                ORDER BY height, position LIMIT 1) c
            LEFT JOIN LATERAL (
                SELECT h.hash, m.txid, coalesce(o.data, (SELECT address FROM owner WHERE id = o.owner_id)) AS mark
                FROM (SELECT maker_id FROM entry WHERE height = c.height AND position = c.position LIMIT 1) e
                JOIN maker m ON m.id = e.maker_id JOIN output o ON o.id = m.id << 20
                JOIN best_chain p ON p.height = c.height AND m.height + 0 = c.height JOIN header h ON h.id = p.header_id OFFSET 0) y ON true
            OFFSET 0) found ON true
        """;

    public override Task<StoredFunds?> ReadFunds(IReadOnlyList<PayerNames> payers, int count, CancellationToken cancellation = default) =>
        Read(async db =>
        {
            var (names, lows, highs) = (new List<byte[]>(), new List<int>(), new List<int>());
            foreach (var payer in payers)
            {
                lows.Add(names.Count + 1);
                names.AddRange(payer.Names.Select(Mark.ToBytes));
                highs.Add(names.Count);
            }

            ChainTip? tip = null;
            var rows = await db.All(
                SelectFunds,
                row =>
                {
                    tip ??= new ChainTip(HashOf(row, 7), row.GetInt32(8), WorkOf(row, 9));
                    return (Coin: row.IsDBNull(0) ? null : UnspentOf(row), Number: row.GetInt32(5), Claimed: row.GetInt32(6));
                },
                ("addresses", payers.Select(one => one.Payer.ToArray()).ToArray()), ("names", names), ("lows", lows), ("highs", highs),
                ("count", count));
            var found = from row in rows
                        group row by row.Number into payer
                        orderby payer.Key
                        select new StoredPayer([.. payer.Select(row => row.Coin).OfType<Unspent>()], payer.First().Claimed);
            return tip is null ? null : new StoredFunds(tip, [.. found]);
        }, cancellation);

    protected override async Task<IReadOnlyDictionary<PayerClaim, StoredClaim?>?> FindInHistory(
        StoreSession db, IReadOnlyList<PayerClaim> claims)
    {
        var rows = await db.All(
            SelectClaimants,
            row => (Claim: row.IsDBNull(0) ? null : claims[row.GetInt32(0) - 1], Found: row.IsDBNull(2) ? null
                : ClaimOf(claims[row.GetInt32(0) - 1].Name, BytesOf(row, 4), HashOf(row, 3), row.GetInt32(1), HashOf(row, 2))),
            ("addresses", claims.Select(claim => claim.Payer.ToArray()).ToArray()),
            ("names", claims.Select(claim => Mark.ToBytes(claim.Name)).ToArray()));
        return rows.Count == 0 ? null : rows.Where(row => row.Claim is not null).ToDictionary(row => row.Claim!, row => row.Found);
    }
}
