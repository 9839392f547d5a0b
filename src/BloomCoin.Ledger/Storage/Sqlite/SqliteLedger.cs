using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// The outputs and the history on SQLite, during one transaction. Their rows name addresses and transactions by numbers, which this class looks up once
/// each.
/// </summary>
/// <param name="db">The transaction.</param>
/// <param name="recent">What is known at the tip before an append, which adds its owners and balances; otherwise an empty object.</param>
internal sealed class SqliteLedger(StoreSession db, RecentRows recent) : IDisposable
{
    /// <summary>The id of the first output of the transaction @txid. The plus sign keeps SQLite from replacing the indexed expression by a constant.</summary>
    internal const string SelectFirst = "SELECT id FROM output WHERE txid IS NOT NULL AND substr(txid, 1, 6) = substr(@txid, 1, 6) AND +txid = @txid";

    /// <summary>If the transaction has fewer outputs, the id is that of another one's output, at a lower position.</summary>
    internal const string IsOutput = $"c.id = ({SelectFirst}) + @position AND c.position = @position";

    /// <summary>What <see cref="RowOf"/> needs first in a row, from an output c and its owner w.</summary>
    internal const string Columns =
        "c.amount, coalesce(c.data, w.address), c.height, c.is_coinbase, c.spent_height, c.id, w.id, c.data IS NOT NULL";

    private const string SelectOutput = $"SELECT {Columns} FROM output c JOIN owner w ON w.id = c.owner_id WHERE {IsOutput}";

    private const string InsertOutput = """
        INSERT INTO output (position, txid, spent_height, prefix, owner_id, amount, height, is_coinbase, data)
        VALUES (@position, iif(@position = 0, @txid, NULL), @spent, iif(@spent IS NULL, substr(@txid, 1, 6), NULL),
            @owner, @amount, @height, @coinbase, @data)
        """;

    /// <summary>The height takes the space of the prefix, so the row stays on its page.</summary>
    private const string SpendOutput = "UPDATE output SET spent_height = @height, prefix = NULL WHERE id = @id";

    private const string SetOwner = "UPDATE output SET owner_id = @owner WHERE id = @id";

    private const string UnspendOutput = $"UPDATE output AS c SET spent_height = NULL, prefix = substr(@txid, 1, 6) WHERE {IsOutput}";

    private const string DeleteOutputs = "DELETE FROM output WHERE id >= @first AND id < @first + @count";

    private const string SelectOwner = "SELECT id FROM owner WHERE address = @address";

    private const string InsertOwner = "INSERT INTO owner (address) VALUES (@address)";

    /// <summary>Adds a row, or the balances to a row of an older version.</summary>
    private const string ReplaceEntry = """
        INSERT OR REPLACE INTO entry (height, position, owner_id, output_id, received, sent, balance, outputs, supply, supply_outputs)
        VALUES (@height, @position, @owner, @output, @received, @sent, @balance, @outputs, @supply, @supplyoutputs)
        """;

    private const string SelectBalanceAt =
        "SELECT balance, outputs FROM entry WHERE owner_id = @owner AND height <= @height ORDER BY height DESC, position DESC LIMIT 1";

    private readonly SqliteStatement _selectOutput = new(db, SelectOutput), _selectFirst = new(db, SelectFirst);
    private readonly SqliteStatement _selectOwner = new(db, SelectOwner), _insertOwner = new(db, InsertOwner);
    private readonly Dictionary<Hash256, long> _owners = recent.Owners, _firstOutputs = [];
    private readonly Dictionary<OutPoint, OutputRow> _spent = [];
    private readonly RowVersion? _version = recent.Version;

    public SqliteLedger(StoreSession db)
        : this(db, new RecentRows())
    {
    }

    /// <summary>Reads the <see cref="Columns"/> of a row.</summary>
    public static OutputRow RowOf(SqliteStatement row)
    {
        var coin = new Coin((ulong)row.Number(0), new Hash256(row.Bytes(1)), checked((int)row.Number(2)), row.Number(3) != 0);
        return new(new(coin, row.IsNull(4) ? null : checked((int)row.Number(4))), row.Number(5), row.Number(6), row.Number(7) != 0);
    }

    /// <summary>Returns the row of an output; null if it is not on the best chain.</summary>
    public OutputRow? Find(OutPoint output)
    {
        if (_spent.TryGetValue(output, out var known)) return known;
        return _selectOutput.With(output.TxId).With(output.Index).Run() ? RowOf(_selectOutput) : null;
    }

    public void Write(CoinChanges changes)
    {
        using SqliteStatement spend = new(db, SpendOutput), insert = new(db, InsertOutput), setOwner = new(db, SetOwner);
        _spent.EnsureCapacity(changes.Spent.Count);
        _firstOutputs.EnsureCapacity(2 * changes.Spent.Count);
        foreach (var (output, height) in changes.Spent)
        {
            if ((recent.FindUnspent(_version, output) ?? Find(output)) is not { Stored: { SpentHeight: null, Coin: var coin } } row)
                continue;
            (_spent[output], _firstOutputs[output.TxId]) = (row with { Stored = new(coin, height) }, row.Id - output.Index);
            spend.With(height).With(row.Id).Run();
            if (row.IsData) setOwner.With(OwnerOf(coin.Address)).With(row.Id).Run();
            else _owners[coin.Address] = row.OwnerId;
        }

        if (_spent.Count != changes.Spent.Count) throw CoinChanges.NotUnspent();
        foreach (var (output, made) in changes.Made)
        {
            var (coin, owner) = (made.Coin, OwnerOf(DataOutputs.OwnerOf(output, made)));
            var id = insert.With(output.Index).With(output.TxId).With(made.SpentHeight).With(owner).With((long)coin.Amount)
                .With(coin.Height).With(coin.IsCoinbase).With(DataOutputs.DataOf(coin)).Insert();
            if (output.Index == 0) _firstOutputs[output.TxId] = id;
        }

        SqliteSigners.Write(db, this, changes.Signers);
    }

    /// <inheritdoc cref="Derive" path="/param"/>
    public void Write(HistoryChanges changes, UnspentSum? supply)
    {
        using var replace = new SqliteStatement(db, ReplaceEntry);
        foreach (var row in Derive(changes, supply))
        {
            replace.With(row.Place.Height).With(row.Place.Position).With(OwnerOf(row.Address)).With(FirstOutputOf(row.TxId))
                .With(row.Received).With(row.Sent).With(row.Balance).With(row.Supply).Run();
            recent.Add(row);
        }
    }

    /// <summary>Returns the rows of the history.</summary>
    /// <param name="changes">Blocks whose outputs are stored.</param>
    /// <param name="supply">See <see cref="HistoryBefore.Supply"/>.</param>
    public List<HistoryRow> Derive(HistoryChanges changes, UnspentSum? supply)
    {
        using var latest = new SqliteStatement(db, SelectBalanceAt);
        return changes.Rows(new HistoryBefore(supply, output => (Find(output) ?? throw CoinChanges.NotUnspent()).Owned, BalanceOf));

        UnspentSum BalanceOf(Hash256 address) =>
            recent.Balances.TryGetValue(address, out var balance) ? balance
            : latest.With(OwnerOf(address)).With(changes.Before).Run() ? new(UnspentSum.AmountOf(latest.Bytes(0)), latest.Number(1))
            : default;
    }

    /// <summary>Deletes the outputs that a block has created, and restores those that it has spent, if they still exist.</summary>
    public void Undo(Block block)
    {
        using SqliteStatement unspend = new(db, UnspendOutput), delete = new(db, DeleteOutputs);
        foreach (var transaction in block.Transactions)
        {
            foreach (var input in transaction.Inputs) unspend.With(input.Spends.TxId).With(input.Spends.Index).Run();
            delete.With(FirstOutputOf(transaction.Id)).With(transaction.Outputs.Count).Run();
        }
    }

    public void Dispose()
    {
        _selectOutput.Dispose();
        _selectFirst.Dispose();
        _selectOwner.Dispose();
        _insertOwner.Dispose();
    }

    /// <summary>Returns the id of an address, and adds it if it is new.</summary>
    public long OwnerOf(Hash256 address) => _owners.TryGetValue(address, out var id)
        ? id
        : _owners[address] = _selectOwner.With(address).Run() ? _selectOwner.Number(0) : _insertOwner.With(address).Insert();

    /// <summary>Returns the id of the first output of a transaction of the best chain.</summary>
    public long FirstOutputOf(Hash256 txid) =>
        _firstOutputs.TryGetValue(txid, out var id) ? id
        : _selectFirst.With(txid).Run() ? _selectFirst.Number(0)
        : throw new ChainStoreException($"the outputs in the chain store do not match its blocks: those of {txid} are missing", isTransient: false, null);
}
