namespace BloomCoin.Ledger.Storage;

/// <summary>The statements for the outputs and the history on PostgreSQL, in the tables of sql/postgresql/compact.</summary>
/// <remarks>
/// A frequent statement has its lists and limits in subqueries, which hide their values. PostgreSQL would otherwise plan it anew each time,
/// which takes longer than the statement.
/// </remarks>
internal static class PostgreSqlLayout
{
    /// <summary>
    /// Makes the rest of the transaction find its rows by index, and read them in the index's order. Its result has no columns.
    /// </summary>
    /// <remarks>
    /// The planner would rather read a whole table than look up a few thousand keys, and would keep such a plan while the table grows.
    /// A setting of the session would not work behind a pooler.
    /// </remarks>
    public const string UseIndexes = """
        SELECT WHERE concat(set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
            set_config('enable_hashjoin', 'off', true), set_config('enable_mergejoin', 'off', true),
            set_config('enable_sort', 'off', true), set_config('jit', 'off', true)) = ''
        """;

    /// <summary>With IS NULL, the planner could read a whole index of unspent outputs instead of looking up the key.</summary>
    private const string IsUnspent = "coalesce(c.spent_height, -1) < 0";

    /// <summary>An input can name any position, and a higher one would give the id of another transaction's output.</summary>
    private const string IsPosition = "a.position < 1 << 20";

    /// <summary>
    /// The <see cref="RowVersion.Stamp"/> of a row: the transaction that has written it, and the start of the server, because a promoted
    /// standby gives the ids of lost transactions to new ones. Every write that sets the tip, also in earlier versions, writes the tip's
    /// row in best_chain.
    /// </summary>
    private const string Stamp = "concat(xmin, ' ', pg_postmaster_start_time())";

    /// <summary>The columns of <see cref="Find"/> for the outputs that exist, and then their numbers in the list.</summary>
    private const string Found = $"""
        SELECT c.*, CAST(a.number AS integer) AS number
        FROM unnest((SELECT @txids), (SELECT @positions)) WITH ORDINALITY AS a (txid, position, number) CROSS JOIN LATERAL ({Find}) c
        """;

    private const string OwnerId = "(SELECT id FROM owner WHERE address = a.address)";

    private const string OwnedByNumber = "owner_id = (SELECT id FROM owner WHERE address = @address)";

    /// <summary>The key and the id of the last output of the previous page. It has no id if its block was undone since.</summary>
    private const string LastKey = "(SELECT sort_key_of(@txid, @position))",
        LastId = "(SELECT (id << 20) + @position FROM maker WHERE txid = @txid)";

    /// <summary>Outputs with the same key are in the order in which they were stored.</summary>
    private const string SelectOwned = $"""
        SELECT txid, c.id & 1048575, amount, height, is_coinbase FROM output c JOIN maker m ON m.id = c.id >> 20
        WHERE {OwnedByNumber} AND spent_height IS NULL AND data IS NULL AND amount > 0
        """;

    /// <summary>Who is on the other side of a transaction of an address: the payees if the address pays, otherwise the payers.</summary>
    private const string OtherSide = """
        SELECT o.address FROM history o
        WHERE o.height = y.height AND o.position = y.position AND (o.sent > 0) <> (y.sent > 0) AND o.received + o.sent > 0
        """;

    /// <summary>One page of the transactions of an address.</summary>
    public const string SelectHistory = $"""
        {UseIndexes};
        SELECT y.height, y.position, y.txid, y.received, y.sent, h.bytes, y.balance,
            ({OtherSide} ORDER BY o.address LIMIT 1), ({OtherSide} LIMIT 1 OFFSET 1) IS NOT NULL
        FROM history y JOIN best_chain c ON c.height = y.height JOIN header h ON h.id = c.header_id
        WHERE {OwnedByNumber} AND (y.height, y.position) < (@height, @position)
        ORDER BY y.height DESC, y.position DESC LIMIT @count
        """;

    /// <summary>One page of an address's unspent outputs, largest first.</summary>
    public const string SelectLargest = $"""
        {UseIndexes};
        {SelectOwned} AND (amount, sort_key) <= ((SELECT @amount), {LastKey})
            AND (amount, sort_key, c.id) < ((SELECT @amount), {LastKey}, coalesce({LastId}, 9223372036854775807))
        ORDER BY amount DESC, sort_key DESC, c.id DESC LIMIT (SELECT @count)
        """;

    /// <summary>Outputs in the order of their txids and positions; a row of NULLs for one that is not on the best chain.</summary>
    public const string SelectCoins = $"""
        {UseIndexes};
        SELECT c.* FROM unnest((SELECT @txids), (SELECT @positions)) WITH ORDINALITY AS a (txid, position, ordinal)
        LEFT JOIN LATERAL ({Find}) c ON true ORDER BY a.ordinal
        """;

    /// <summary>The balances of those addresses that have one in the history, each with the address's number in the list.</summary>
    public const string SelectBalances = $"""
        SELECT t.hash, t.height, t.work, latest.balance, latest.outputs, (
            SELECT CAST(coalesce(sum(received), 0) AS bigint) FROM history
            WHERE owner_id = a.key AND height > greatest(0, t.height + 1 - $2) AND position = 0), a.number
        FROM (SELECT hash, height, work FROM tip WHERE indexed = hash LIMIT 1) t
        CROSS JOIN (SELECT {OwnerId} AS key, number FROM unnest((SELECT $1)) WITH ORDINALITY AS a (address, number) OFFSET 0) a
        LEFT JOIN LATERAL (
            SELECT height, balance, outputs FROM history
            WHERE owner_id = a.key ORDER BY height DESC, position DESC LIMIT 1) latest ON true
        WHERE latest.height IS NULL OR latest.balance IS NOT NULL
        """;

    /// <summary>The numbers in the list of those outputs that are no data.</summary>
    public const string SelectWithOwner = $"""
        {UseIndexes};
        SELECT CAST(a.number AS integer) FROM unnest(@txids, @positions) WITH ORDINALITY AS a (txid, position, number)
        CROSS JOIN LATERAL ({Find}) c WHERE NOT c.is_data
        """;

    /// <summary>
    /// The rows of <see cref="Found"/>, or one of NULLs. Each ends with the tip, its stamp, and whether a name may be claimed. It is one
    /// statement, so that all of these come from one snapshot.
    /// </summary>
    public const string SelectInputs = $"""
        {UseIndexes};
        SELECT found.*, t.* FROM (
            SELECT hash, (SELECT {Stamp} FROM best_chain WHERE height = tip.height), NOT ({ChainStore.ClaimsReachTip})
                OR EXISTS (SELECT FROM claim WHERE name = ANY (CAST((SELECT @names) AS bytea[])))
            FROM tip WHERE id = 1 OFFSET 0) t
        LEFT JOIN ({Found} OFFSET 0) found ON true
        """;

    /// <summary>
    /// The last ids of owners and makers, the stamp of the best chain at a height, and that of this transaction if it has moved the tip.
    /// </summary>
    public const string SelectLast = $"""
        SELECT (SELECT coalesce(max(id), 0) FROM owner), (SELECT coalesce(max(id), 0) FROM maker),
            (SELECT {Stamp} FROM best_chain WHERE height = @height), {Stamp}
        FROM tip WHERE id = 1
        """;

    /// <summary>
    /// The rows of <see cref="Found"/>. Then a row without a number for each stored address among their owners and others, with its id and
    /// its balance at a height.
    /// </summary>
    public const string SelectBefore = $"""
        WITH found AS MATERIALIZED ({Found})
        SELECT *, NULL, NULL FROM found
        UNION ALL
        SELECT NULL, a.address, NULL, NULL, NULL, NULL, NULL, w.id, NULL, latest.balance, latest.outputs
        FROM (SELECT unnest((SELECT @addresses)) AS address UNION SELECT address FROM found) AS a
        CROSS JOIN LATERAL (SELECT id FROM owner WHERE address = a.address OFFSET 0) w
        LEFT JOIN LATERAL (
            SELECT balance, outputs FROM entry
            WHERE owner_id = w.id AND height <= @height ORDER BY height DESC, position DESC LIMIT 1) latest ON true
        """;

    public const string InsertOwners = "INSERT INTO owner (id, address) SELECT unnest(@ids), unnest(@addresses)";

    public const string InsertMakers =
        "INSERT INTO maker (id, height, is_coinbase, txid) SELECT unnest(@ids), unnest(@heights), unnest(@coinbases), unnest(@txids)";

    /// <summary>An output without a txid in the list gets no key.</summary>
    public const string InsertOutputs = """
        INSERT INTO output (id, owner_id, amount, sort_key, spent_height, data)
        SELECT id, owner, amount, sort_key_of(txid, id & 1048575), spent, data FROM (
            SELECT unnest(@ids), unnest(@owners), unnest(@amounts), unnest(@txids), unnest(@spent), unnest(@data))
            AS a (id, owner, amount, txid, spent, data)
        """;

    /// <summary>Marks outputs as spent, and fails unless each was unspent.</summary>
    /// <remarks>Plain SQL cannot raise an error of its own, so the check divides by zero.</remarks>
    public const string SpendOutputs = $"""
        WITH spent AS (
            UPDATE output c SET spent_height = a.height, sort_key = NULL, owner_id = a.owner
            FROM unnest((SELECT @ids), (SELECT @heights), (SELECT @owners)) AS a (id, height, owner)
            WHERE c.id = a.id AND {IsUnspent} RETURNING 1)
        SELECT 1 / CAST(count(*) = @count AS integer) FROM spent
        """;

    /// <summary>Restores the outputs as they were at a height.</summary>
    public const string UndoCoins = """
        UPDATE output c SET spent_height = NULL,
            sort_key = CASE WHEN data IS NULL THEN sort_key_of((SELECT txid FROM maker WHERE id = c.id >> 20), c.id & 1048575) END
        WHERE spent_height > @height;
        DELETE FROM output c USING maker m WHERE m.height > @height AND c.id >= m.id << 20 AND c.id < (m.id + 1) << 20;
        DELETE FROM maker WHERE height > @height
        """;

    public const string InsertHistory = """
        INSERT INTO entry (height, position, owner_id, maker_id, received, sent, balance, outputs, supply, supply_outputs)
        SELECT unnest(@heights), unnest(@positions), unnest(@owners), unnest(@makers), unnest(@received), unnest(@sent),
            unnest(@balances), unnest(@outputs), unnest(@supplies), unnest(@supplyoutputs)
        """;

    /// <summary>For each claim, whether the table reaches the tip, and the claim's first place or NULLs.</summary>
    public const string SelectClaims = $"""
        {UseIndexes};
        SELECT ({ChainStore.HasAllClaims}), c.height, c.position
        FROM unnest((SELECT @addresses), (SELECT @names)) WITH ORDINALITY AS a (address, name, ordinal) LEFT JOIN LATERAL (
            SELECT height, position FROM claim WHERE name = a.name AND owner_id = {OwnerId} ORDER BY height, position LIMIT 1) c ON true
        ORDER BY a.ordinal
        """;

    public const string InsertClaims = """
        INSERT INTO claim (name, height, position, owner_id) SELECT unnest(@names), unnest(@heights), unnest(@places), unnest(@owners)
        WHERE (SELECT claimed FROM tip) = @last ON CONFLICT DO NOTHING
        """;

    /// <summary>The amount, address, height, is_coinbase, spent_height, is_data, id and owner_id of (a.txid, a.position).</summary>
    public const string Find = $"""
        SELECT c.amount, coalesce(c.data, w.address) AS address, m.height, m.is_coinbase, c.spent_height, c.data IS NOT NULL AS is_data,
            c.id, c.owner_id
        FROM maker m CROSS JOIN LATERAL (SELECT * FROM output WHERE id = (m.id << 20) + a.position OFFSET 0) c
        CROSS JOIN LATERAL (SELECT address FROM owner WHERE id = c.owner_id OFFSET 0) w
        WHERE m.txid = a.txid AND {IsPosition} OFFSET 0
        """;

    /// <summary>The statements that both kinds of store have.</summary>
    public static LedgerStatements Ledger { get; } = new(OwnedByNumber);
}
