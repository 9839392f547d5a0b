namespace BloomCoin.Ledger.Storage;

/// <summary>The statements for the outputs and the history on PostgreSQL, which has them in one of two layouts.</summary>
/// <remarks>Both give the same answers, and their statements take the same parameters.</remarks>
internal sealed class PostgreSqlLayout(string isOwned) : LedgerStatements(isOwned, UseIndexes + ";\n")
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

    /// <summary>The tables of sql/postgresql/chain, which all versions can write. Every row repeats an address and a txid.</summary>
    public static readonly PostgreSqlLayout Plain = new("address = @address")
    {
        Find = "SELECT amount, address, height, is_coinbase, spent_height FROM coin WHERE txid = a.txid AND position = a.position OFFSET 0",
        InsertCoins = [$"INSERT INTO coin (txid, position, amount, address, height, is_coinbase, spent_height) SELECT * FROM {Made}"],
        SpendCoins = $"""
            UPDATE coin c SET spent_height = a.height FROM {Spent} WHERE c.txid = a.txid AND c.position = a.position AND {IsUnspent}
            """,
        UndoCoins = "UPDATE coin SET spent_height = NULL WHERE spent_height > @height; DELETE FROM coin WHERE height > @height",
        InsertHistory = $"""
            INSERT INTO history (height, position, address, txid, received, sent, balance, outputs, supply, supply_outputs)
            SELECT * FROM {Entries}
            """,
        Owner = ("address", "a.address"),
        SelectUnspent = """
            SELECT txid, position, amount, height, is_coinbase FROM coin
            WHERE address = @address AND spent_height IS NULL AND (txid, position) > (@txid, @position)
            ORDER BY txid, position LIMIT @count
            """,
        SelectLargest = """
            SELECT txid, position, amount, height, is_coinbase FROM coin
            WHERE address = @address AND spent_height IS NULL AND (amount, txid, position) < (@amount, @txid, @position)
            ORDER BY amount DESC, txid DESC, position DESC LIMIT @count
            """,
        SelectHolder = $"""
            SELECT h.bytes, b.bytes, m.height, (
                SELECT position FROM history y WHERE y.address = m.address AND y.height = m.height AND y.txid = m.txid LIMIT 1)
            FROM coin m {WithBlock} WHERE m.txid = @txid AND m.position = 0
            """,
    };

    /// <summary>The tables of sql/postgresql/compact, which take half the disk.</summary>
    public static readonly PostgreSqlLayout Compact = new(OwnedByNumber)
    {
        Find = $"""
            SELECT c.amount, w.address, m.height, m.is_coinbase, c.spent_height
            FROM maker m CROSS JOIN LATERAL (SELECT * FROM output WHERE id = (m.id << 20) + a.position OFFSET 0) c
            CROSS JOIN LATERAL (SELECT address FROM owner WHERE id = c.owner_id OFFSET 0) w
            WHERE m.txid = a.txid AND {IsPosition} OFFSET 0
            """,
        InsertCoins =
        [
            """
            INSERT INTO owner (id, address) SELECT (SELECT coalesce(max(id), 0) FROM owner) + row_number() OVER (), address
            FROM (SELECT DISTINCT unnest(@addresses) AS address) a WHERE (SELECT id FROM owner WHERE address = a.address) IS NULL
            """,
            """
            INSERT INTO maker (id, height, is_coinbase, txid)
            SELECT (SELECT coalesce(max(id), 0) FROM maker) + row_number() OVER (), height, is_coinbase, txid
            FROM unnest(@txids, @positions, @heights, @coinbases) AS a (txid, position, height, is_coinbase) WHERE position = 0
            """,
            $"""
            INSERT INTO output (id, owner_id, amount, sort_key, spent_height)
            SELECT {OutputId}, {OwnerId}, amount, CASE WHEN spent_height IS NULL THEN sort_key_of(txid, position) END, spent_height
            FROM {Made}
            """,
        ],
        SpendCoins = $"""
            UPDATE output c SET spent_height = a.height, sort_key = NULL
            FROM (SELECT {OutputId} AS id, height FROM {Spent} WHERE {IsPosition} OFFSET 0) a
            WHERE c.id = a.id AND {IsUnspent}
            """,
        UndoCoins = """
            UPDATE output c SET spent_height = NULL, sort_key = sort_key_of((SELECT txid FROM maker WHERE id = c.id >> 20), c.id & 1048575)
            WHERE spent_height > @height;
            DELETE FROM output c USING maker m WHERE m.height > @height AND c.id >= m.id << 20 AND c.id < (m.id + 1) << 20;
            DELETE FROM maker WHERE height > @height
            """,
        InsertHistory = $"""
            INSERT INTO entry (height, position, owner_id, maker_id, received, sent, balance, outputs, supply, supply_outputs)
            SELECT height, position, {OwnerId}, {MakerId}, received, sent, balance, outputs, supply, supply_outputs FROM {Entries}
            """,
        Owner = ("owner_id", OwnerId),
        SelectUnspent = $"""
            {SelectOwned} AND sort_key >= {LastKey} AND (sort_key, c.id) > ({LastKey}, coalesce({LastId}, 0))
            ORDER BY sort_key, c.id LIMIT @count
            """,
        SelectLargest = $"""
            {SelectOwned} AND (amount, sort_key) <= (@amount, {LastKey})
                AND (amount, sort_key, c.id) < (@amount, {LastKey}, coalesce({LastId}, 9223372036854775807))
            ORDER BY amount DESC, sort_key DESC, c.id DESC LIMIT @count
            """,
        SelectHolder = $"""
            SELECT h.bytes, b.bytes, m.height, (
                SELECT position FROM entry y WHERE y.owner_id = (SELECT owner_id FROM output WHERE id = m.id << 20)
                    AND y.height = m.height AND y.maker_id = m.id LIMIT 1)
            FROM maker m {WithBlock} WHERE m.txid = @txid
            """,
    };

    private const string Made = """
        unnest(@txids, @positions, @amounts, @addresses, @heights, @coinbases, @spent)
            AS a (txid, position, amount, address, height, is_coinbase, spent_height)
        """;

    private const string Spent = "unnest(@txids, @positions, @heights) AS a (txid, position, height)";

    private const string Entries = """
        unnest(@heights, @positions, @addresses, @txids, @received, @sent, @balances, @outputs, @supplies, @supplyoutputs)
            AS a (height, position, address, txid, received, sent, balance, outputs, supply, supply_outputs)
        """;

    /// <summary>With IS NULL, the planner could read a whole index of unspent outputs instead of looking up the key.</summary>
    private const string IsUnspent = "coalesce(c.spent_height, -1) < 0";

    /// <summary>An input can name any position, and a higher one would give the id of another transaction's output.</summary>
    private const string IsPosition = "a.position < 1 << 20";

    private const string MakerId = "(SELECT id FROM maker WHERE txid = a.txid)", OutputId = $"({MakerId} << 20) + a.position";

    private const string OwnerId = "(SELECT id FROM owner WHERE address = a.address)";

    private const string OwnedByNumber = "owner_id = (SELECT id FROM owner WHERE address = @address)";

    /// <summary>The key and the id of the last output of the previous page. It has no id if its block was undone since.</summary>
    private const string LastKey = "(SELECT sort_key_of(@txid, @position))",
        LastId = "(SELECT (id << 20) + @position FROM maker WHERE txid = @txid)";

    /// <summary>Outputs with the same key are in the order in which they were stored.</summary>
    private const string SelectOwned = $"""
        SELECT txid, c.id & 1048575, amount, height, is_coinbase FROM output c JOIN maker m ON m.id = c.id >> 20
        WHERE {OwnedByNumber} AND spent_height IS NULL
        """;

    private const string WithBlock =
        "JOIN best_chain p ON p.height = m.height JOIN header h ON h.id = p.header_id JOIN body b ON b.header_id = h.id";

    /// <summary>Who is on the other side of a transaction of an address: the payees if the address pays, otherwise the payers.</summary>
    private const string OtherSide = """
        SELECT o.address FROM history o
        WHERE o.height = y.height AND o.position = y.position AND (o.sent > 0) <> (y.sent > 0) AND o.received + o.sent > 0
        """;

    /// <summary>One page of the transactions of an address.</summary>
    public string SelectHistory { get; } = $"""
        {UseIndexes};
        SELECT y.height, y.position, y.txid, y.received, y.sent, h.bytes, y.balance,
            ({OtherSide} ORDER BY o.address LIMIT 1), ({OtherSide} LIMIT 1 OFFSET 1) IS NOT NULL
        FROM history y JOIN best_chain c ON c.height = y.height JOIN header h ON h.id = c.header_id
        WHERE {isOwned} AND (y.height, y.position) < (@height, @position)
        ORDER BY y.height DESC, y.position DESC LIMIT @count
        """;

    /// <summary>One page of an address's unspent outputs.</summary>
    public required string SelectUnspent { get; init => field = WithPreface(value); }

    /// <summary>The same, largest first.</summary>
    public required string SelectLargest { get; init => field = WithPreface(value); }

    /// <summary>Outputs in the order of their txids and positions; a row of NULLs for one that is not on the best chain.</summary>
    public string SelectCoins => field ??= $"""
        {UseIndexes};
        SELECT c.* FROM unnest(@txids, @positions) WITH ORDINALITY AS a (txid, position, ordinal) LEFT JOIN LATERAL ({Find}) c ON true
        ORDER BY a.ordinal
        """;

    /// <summary>The balances of those addresses that have one in the history, each with the address's number in the list.</summary>
    /// <remarks>The subquery hides the length of the list. PostgreSQL would otherwise plan each short list anew.</remarks>
    public string SelectBalances => field ??= $"""
        SELECT t.hash, t.height, t.work, latest.balance, latest.outputs, (
            SELECT CAST(coalesce(sum(received), 0) AS bigint) FROM history
            WHERE {Owner.Column} = a.key AND height > greatest(0, t.height + 1 - $2) AND position = 0), a.number
        FROM (SELECT hash, height, work FROM tip WHERE indexed = hash LIMIT 1) t
        CROSS JOIN (SELECT {Owner.Key} AS key, number FROM unnest((SELECT $1)) WITH ORDINALITY AS a (address, number) OFFSET 0) a
        LEFT JOIN LATERAL (
            SELECT height, balance, outputs FROM history
            WHERE {Owner.Column} = a.key ORDER BY height DESC, position DESC LIMIT 1) latest ON true
        WHERE latest.height IS NULL OR latest.balance IS NOT NULL
        """;

    /// <summary>Some outputs, each with its number in the list, and the balances at a height of their owners and of others.</summary>
    public string SelectBefore => field ??= $"""
        WITH spent AS MATERIALIZED (
            SELECT a.number, c.address, c.amount
            FROM unnest(@txids, @positions) WITH ORDINALITY AS a (txid, position, number) CROSS JOIN LATERAL ({Find}) c)
        SELECT address, CAST(number AS integer), amount, NULL, NULL FROM spent
        UNION ALL
        SELECT a.address, NULL, NULL, latest.balance, latest.outputs
        FROM (SELECT unnest(@addresses) AS address UNION SELECT address FROM spent) AS a
        CROSS JOIN LATERAL (
            SELECT balance, outputs FROM history
            WHERE {Owner.Column} = {Owner.Key} AND height <= @height ORDER BY height DESC, position DESC LIMIT 1) AS latest
        """;

    /// <summary>The statements that add outputs, in their order.</summary>
    public required IReadOnlyList<string> InsertCoins { get; init; }

    /// <summary>Marks outputs as spent, and counts those that were not.</summary>
    public required string SpendCoins { get; init; }

    /// <summary>Restores the outputs as they were at a height.</summary>
    public required string UndoCoins { get; init; }

    public required string InsertHistory { get; init; }

    /// <summary>The amount, address, height, is_coinbase and spent_height of the output (a.txid, a.position).</summary>
    private string Find { get; init; } = "";

    /// <summary>The column of history that names an address, and its value for a.address.</summary>
    private (string Column, string Key) Owner { get; init; }
}
