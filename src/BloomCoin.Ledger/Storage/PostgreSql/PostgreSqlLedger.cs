using System.Data.Common;
using BloomCoin.Chain;
using Npgsql;
using static BloomCoin.Ledger.Storage.PostgreSqlChainStore;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// The outputs, the history and the claims on PostgreSQL, during one transaction. Their rows name addresses and transactions by numbers.
/// This class looks up in one round trip those that it does not remember, and assigns new ones, so that no write has to search.
/// </summary>
/// <param name="recent">What is known at the tip before an append, which adds its owners and balances; otherwise an empty object.</param>
/// <param name="outputs">The stored outputs that the writes name.</param>
/// <param name="addresses">The addresses that the writes name, apart from the owners of these outputs.</param>
/// <param name="height">The height whose balances the history continues; -1 if no history is written.</param>
internal sealed class PostgreSqlLedger(RecentRows recent, IReadOnlyList<OutPoint> outputs, IEnumerable<Hash256> addresses, int height)
{
    /// <summary>The bits of an output's id that hold its position. The others hold the id of its maker.</summary>
    private const int PositionBits = 20;

    private readonly Dictionary<OutPoint, OutputRow> _rows = new(outputs.Count);
    private readonly Dictionary<Hash256, long> _makers = [];
    private readonly List<OutPoint> _asked = [];
    private long _lastOwner, _lastMaker;
    private UnspentSum? _supply;

    /// <summary>The <see cref="RowVersion.Stamp"/> of the block at the height; null if there is none.</summary>
    public string? StampBefore { get; private set; }

    /// <summary>The stamp of the blocks that this transaction adds, if it has moved the tip.</summary>
    public string? StampAfter { get; private set; }

    /// <summary>Reads the first columns of <see cref="PostgreSqlLayout.Find"/>.</summary>
    public static OutputRow RowOf(DbDataReader row) => new(StoredRows.CoinOf(row), row.GetInt64(6), row.GetInt64(7), row.GetBoolean(5));

    /// <summary>Returns the addresses that own the outputs which blocks create.</summary>
    public static IEnumerable<Hash256> OwnersOf(CoinChanges changes) => changes.Made.Select(one => DataOutputs.OwnerOf(one.Key, one.Value));

    /// <summary>Runs a batch of this class's writes.</summary>
    public static async Task Run(NpgsqlBatch batch, CancellationToken cancellation)
    {
        try
        {
            if (batch.BatchCommands.Count > 0) await batch.ExecuteNonQueryAsync(cancellation);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.DivisionByZero)
        {
            throw CoinChanges.NotUnspent();
        }
    }

    /// <summary>Asks for what is not remembered, in a round trip of its own.</summary>
    public async Task<PostgreSqlLedger> LookUp(StoreSession db)
    {
        await using var batch = BatchOf(db);
        Add(batch, PostgreSqlLayout.UseIndexes);
        AddQuestions(batch);
        await using var reader = await batch.ExecuteReaderAsync(db.Cancellation);
        if (reader.FieldCount == 0) await reader.NextResultAsync(db.Cancellation);
        await ReadAnswers(reader, db.Cancellation);
        return this;
    }

    /// <summary>Ends a batch with the queries for what is not remembered. <see cref="ReadAnswers"/> reads their results.</summary>
    /// <remarks>An owner without a balance is always asked for, because the check of a restore deletes an owner of no output.</remarks>
    public void AddQuestions(NpgsqlBatch batch)
    {
        _rows.Clear();
        _asked.Clear();
        var version = recent.Version;
        foreach (var output in outputs)
        {
            if (recent.FindUnspent(version, output) is { } row) _rows[output] = row;
            else _asked.Add(output);
        }

        var unknown = addresses.Concat(_rows.Values.Select(row => row.Stored.Coin.Address))
            .Where(address => !recent.Balances.ContainsKey(address)).ToHashSet();
        foreach (var address in unknown) recent.Owners.Remove(address);
        Add(batch, PostgreSqlLayout.SelectLast, ("height", height));
        Add(batch, ChainStore.SelectSupplyAt, ("height", height));
        Add(batch, PostgreSqlLayout.SelectBefore,
            ("txids", Txids(_asked)), ("positions", Positions(_asked)), ("addresses", Bytes(unknown)), ("height", height));
    }

    public async Task ReadAnswers(NpgsqlDataReader reader, CancellationToken cancellation)
    {
        await reader.ReadAsync(cancellation);
        (_lastOwner, _lastMaker) = (reader.GetInt64(0), reader.GetInt64(1));
        (StampBefore, StampAfter) = (reader.IsDBNull(2) ? null : reader.GetString(2), reader.GetString(3));
        await reader.NextResultAsync(cancellation);
        _supply = await reader.ReadAsync(cancellation) ? StoredRows.SumOf(reader, 0) : new UnspentSum();
        await reader.NextResultAsync(cancellation);
        while (await reader.ReadAsync(cancellation))
        {
            if (reader.GetFieldValue<int?>(8) is { } number)
            {
                _rows[_asked[number - 1]] = RowOf(reader);
                continue;
            }

            var address = StoredRows.HashOf(reader, 1);
            recent.Owners[address] = reader.GetInt64(7);
            if (StoredRows.SumOf(reader, 9) is { } balance) recent.Balances[address] = balance;
        }

        await StoreSession.ReadToEnd(reader, cancellation);
    }

    /// <summary>Adds the changes of the outputs to a batch, which then fails unless each spent output was unspent.</summary>
    public void AddCoins(NpgsqlBatch batch, CoinChanges changes)
    {
        var spent = changes.Spent.Select(one => Find(one.Output)).ToList();
        AddOwners(batch, OwnersOf(changes).Concat(spent.Select(row => row.Stored.Coin.Address)));
        if (changes.Made.Count > 0) AddMade(batch, [.. changes.Made]);
        AddRecords(batch, changes.Signers);
        if (spent.Count == 0) return;
        Add(batch, PostgreSqlLayout.SpendOutputs,
            ("ids", spent.ConvertAll(row => row.Id)),
            ("heights", changes.Spent.Select(one => one.Height).ToArray()),
            ("owners", spent.ConvertAll(row => OwnerOf(row.Stored.Coin.Address))),
            ("count", spent.Count));
    }

    /// <summary>Returns the rows of the history.</summary>
    public List<HistoryRow> Derive(HistoryChanges changes) =>
        changes.Rows(new HistoryBefore(_supply, output => Find(output).Owned, recent.Balances.GetValueOrDefault));

    /// <summary>Adds rows to the history. The first output of each transaction must be added or looked up.</summary>
    public void AddHistory(NpgsqlBatch batch, List<HistoryRow> rows)
    {
        if (rows.Count == 0) return;
        rows.ForEach(recent.Add);
        Add(batch, PostgreSqlLayout.InsertHistory,
            ("heights", rows.ConvertAll(row => row.Place.Height)),
            ("positions", rows.ConvertAll(row => row.Place.Position)),
            ("owners", rows.ConvertAll(row => OwnerOf(row.Address))),
            ("makers", rows.ConvertAll(row => MakerOf(row.TxId))),
            ("received", rows.ConvertAll(row => row.Received)),
            ("sent", rows.ConvertAll(row => row.Sent)),
            ("balances", rows.ConvertAll(row => row.Balance?.ToBytes())),
            ("outputs", rows.ConvertAll(row => row.Balance?.Outputs)),
            ("supplies", rows.ConvertAll(row => row.Supply?.ToBytes())),
            ("supplyoutputs", rows.ConvertAll(row => row.Supply?.Outputs)));
    }

    /// <summary>Adds claims, if <c>tip.claimed</c> is the last of their blocks. Their first inputs must be added or looked up.</summary>
    public void AddClaims(NpgsqlBatch batch, IReadOnlyList<ClaimRow> claims, Hash256 last)
    {
        if (claims.Count == 0) return;
        Add(batch, PostgreSqlLayout.InsertClaims,
            ("names", claims.Select(claim => Mark.ToBytes(claim.Name)).ToArray()),
            ("heights", claims.Select(claim => claim.Place.Height).ToArray()),
            ("places", claims.Select(claim => claim.Place.Position).ToArray()),
            ("owners", claims.Select(claim => OwnerOf(Find(claim.FirstInput).Stored.Coin.Address)).ToArray()),
            ("last", last.ToArray()));
    }

    /// <summary>Gives an id to each address that has none.</summary>
    private void AddOwners(NpgsqlBatch batch, IEnumerable<Hash256> owners)
    {
        var added = new List<Hash256>();
        foreach (var address in owners)
        {
            if (recent.Owners.TryAdd(address, _lastOwner + added.Count + 1)) added.Add(address);
        }

        if (added.Count > 0) Add(batch, PostgreSqlLayout.InsertOwners, ("ids", added.ConvertAll(OwnerOf)), ("addresses", Bytes(added)));
    }

    private void AddMade(NpgsqlBatch batch, List<KeyValuePair<OutPoint, StoredCoin>> made)
    {
        var firsts = made.FindAll(one => one.Key.Index == 0);
        foreach (var (output, _) in firsts) _makers[output.TxId] = ++_lastMaker;
        Add(batch, PostgreSqlLayout.InsertMakers,
            ("ids", firsts.ConvertAll(one => _makers[one.Key.TxId])),
            ("heights", firsts.ConvertAll(one => one.Value.Coin.Height)),
            ("coinbases", firsts.ConvertAll(one => one.Value.Coin.IsCoinbase)),
            ("txids", firsts.ConvertAll(one => one.Key.TxId.ToArray())));

        var rows = made.ConvertAll(one => (Output: one.Key, Row: new OutputRow(
            one.Value, (_makers[one.Key.TxId] << PositionBits) + one.Key.Index, OwnerOf(DataOutputs.OwnerOf(one.Key, one.Value)),
            IsData: DataOutputs.DataOf(one.Value.Coin) is not null)));
        foreach (var (output, row) in rows.Where(one => one.Row.Stored.SpentHeight is not null)) _rows[output] = row;
        Add(batch, PostgreSqlLayout.InsertOutputs,
            ("ids", rows.ConvertAll(one => one.Row.Id)),
            ("owners", rows.ConvertAll(one => one.Row.OwnerId)),
            ("amounts", rows.ConvertAll(one => (long)one.Row.Stored.Coin.Amount)),
            ("txids", rows.ConvertAll(one => one.Row is { IsData: false, Stored.SpentHeight: null } ? one.Output.TxId.ToArray() : null)),
            ("spent", rows.ConvertAll(one => one.Row.Stored.SpentHeight)),
            ("data", rows.ConvertAll(one => DataOutputs.DataOf(one.Row.Stored.Coin)?.ToArray())));
    }

    private OutputRow Find(OutPoint output) => _rows.TryGetValue(output, out var row) ? row : throw CoinChanges.NotUnspent();

    private long OwnerOf(Hash256 address) => recent.Owners.TryGetValue(address, out var id) ? id : throw CoinChanges.NotUnspent();

    private long MakerOf(Hash256 txid) => _makers.TryGetValue(txid, out var id) ? id : Find(new OutPoint(txid, 0)).Id >> PositionBits;
}
