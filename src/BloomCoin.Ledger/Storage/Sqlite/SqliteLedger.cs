using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// The outputs and the history on SQLite, during one transaction. Their rows name addresses and transactions by numbers, which this class looks up once
/// each.
/// </summary>
internal sealed class SqliteLedger(StoreSession db) : IDisposable
{
    /// <summary>The id of the first output of the transaction @txid. The plus sign keeps SQLite from replacing the indexed expression by a constant.</summary>
    internal const string SelectFirst = "SELECT id FROM output WHERE txid IS NOT NULL AND substr(txid, 1, 6) = substr(@txid, 1, 6) AND +txid = @txid";

    /// <summary>If the transaction has fewer outputs, the id is that of another one's output, at a lower position.</summary>
    internal const string IsOutput = $"c.id = ({SelectFirst}) + @position AND c.position = @position";

    private const string SelectOutput =
        $"SELECT c.amount, w.address, c.height, c.is_coinbase, c.spent_height, c.id, w.id FROM output c JOIN owner w ON w.id = c.owner_id WHERE {IsOutput}";

    private const string InsertOutput = """
        INSERT INTO output (position, txid, spent_height, prefix, owner_id, amount, height, is_coinbase)
        VALUES (@position, iif(@position = 0, @txid, NULL), @spent, iif(@spent IS NULL, substr(@txid, 1, 6), NULL),
            @owner, @amount, @height, @coinbase)
        """;

    /// <summary>The height takes the space of the prefix, so the row stays on its page.</summary>
    private const string SpendOutput = "UPDATE output SET spent_height = @height, prefix = NULL WHERE id = @id";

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
    private readonly Dictionary<Hash256, long> _owners = [], _firstOutputs = [];
    private readonly Dictionary<OutPoint, TransactionOutput> _spent = [];

    /// <summary>Returns an output; null if it is not on the best chain.</summary>
    public StoredCoin? Find(OutPoint output)
    {
        var row = _selectOutput;
        if (!row.With(output.TxId).With(output.Index).Run()) return null;
        var coin = new Coin((ulong)row.Number(0), new Hash256(row.Bytes(1)), checked((int)row.Number(2)), row.Number(3) != 0);
        return new StoredCoin(coin, row.IsNull(4) ? null : checked((int)row.Number(4)));
    }

    public void Write(CoinChanges changes)
    {
        using SqliteStatement spend = new(db, SpendOutput), insert = new(db, InsertOutput);
        _spent.EnsureCapacity(changes.Spent.Count);
        foreach (var (output, height) in changes.Spent)
        {
            if (Find(output) is not { SpentHeight: null, Coin: var coin }) continue;
            (_spent[output], _owners[coin.Address]) = (new(coin.Amount, coin.Address), _selectOutput.Number(6));
            _firstOutputs[output.TxId] = _selectOutput.Number(5) - output.Index;
            spend.With(height).With(_selectOutput.Number(5)).Run();
        }

        if (_spent.Count != changes.Spent.Count) throw CoinChanges.NotUnspent();
        foreach (var (output, (coin, spentHeight)) in changes.Made)
        {
            var id = insert.With(output.Index).With(output.TxId).With(spentHeight).With(OwnerOf(coin.Address)).With((long)coin.Amount).With(coin.Height).With(coin.IsCoinbase).Insert();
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
        }
    }

    /// <summary>Returns the rows of the history.</summary>
    /// <param name="changes">Blocks whose outputs are stored.</param>
    /// <param name="supply">See <see cref="HistoryBefore.Supply"/>.</param>
    public List<HistoryRow> Derive(HistoryChanges changes, UnspentSum? supply)
    {
        foreach (var output in changes.Spent)
        {
            if (!_spent.ContainsKey(output) && Find(output) is { Coin: var coin }) _spent[output] = new(coin.Amount, coin.Address);
        }

        using var latest = new SqliteStatement(db, SelectBalanceAt);
        var balances = new Dictionary<Hash256, UnspentSum>();
        foreach (var address in supply is null ? [] : changes.Payees.Union(_spent.Values.Select(output => output.Address)))
        {
            if (latest.With(OwnerOf(address)).With(changes.Before).Run()) balances[address] = new(UnspentSum.AmountOf(latest.Bytes(0)), latest.Number(1));
        }

        return changes.Rows(new HistoryBefore(supply, _spent, balances));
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

    private long OwnerOf(Hash256 address) => _owners.TryGetValue(address, out var id)
        ? id
        : _owners[address] = _selectOwner.With(address).Run() ? _selectOwner.Number(0) : _insertOwner.With(address).Insert();

    /// <summary>Returns the id of the first output of a transaction of the best chain.</summary>
    public long FirstOutputOf(Hash256 txid) =>
        _firstOutputs.TryGetValue(txid, out var id) ? id
        : _selectFirst.With(txid).Run() ? _selectFirst.Number(0)
        : throw new ChainStoreException($"the outputs in the chain store do not match its blocks: those of {txid} are missing", isTransient: false, null);
}
