using System.Buffers.Binary;
using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Ledger.Storage;

/// <summary>A connection for one call of a store, and the token that ends the call.</summary>
internal sealed class StoreSession(DbConnection connection, CancellationToken cancellation)
{
    public DbConnection Connection => connection;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The statements that earlier calls have prepared on the connection; null if it keeps none.</summary>
    public PreparedStatements? Prepared { get; init; }

    /// <summary>Whether statements may take as long as they need, because they read whole tables.</summary>
    public bool IsUnhurried { get; init; }

    /// <summary>Runs a statement, and returns the number of rows that it changed.</summary>
    public async Task<int> Execute(string sql, params (string Name, object? Value)[] parameters)
    {
        using var lease = Lease(sql, parameters);
        return await lease.Command.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>Reads the first row of a query; the default value if it has none.</summary>
    public async Task<T?> First<T>(string sql, Func<DbDataReader, T> read, params (string Name, object? Value)[] parameters)
    {
        using var lease = Lease(sql, parameters);
        await using var reader = await lease.Command.ExecuteReaderAsync(cancellation);
        if (reader.FieldCount == 0) await reader.NextResultAsync(cancellation);   // settings have preceded the query
        var first = await reader.ReadAsync(cancellation) ? read(reader) : default;
        await ReadToEnd(reader, cancellation);
        return first;
    }

    /// <summary>Reads all rows of a query.</summary>
    public async Task<IReadOnlyList<T>> All<T>(string sql, Func<DbDataReader, T> read, params (string Name, object? Value)[] parameters)
    {
        var rows = new List<T>();
        await foreach (var row in Rows(sql, read, parameters)) rows.Add(row);
        return rows;
    }

    /// <summary>Reads the rows of a query one at a time, because all of them may not fit into memory.</summary>
    public async IAsyncEnumerable<T> Rows<T>(string sql, Func<DbDataReader, T> read, params (string Name, object? Value)[] parameters)
    {
        using var lease = Lease(sql, parameters);
        await using var reader = await lease.Command.ExecuteReaderAsync(cancellation);
        if (reader.FieldCount == 0) await reader.NextResultAsync(cancellation);   // settings have preceded the query
        while (await reader.ReadAsync(cancellation)) yield return read(reader);
        await ReadToEnd(reader, cancellation);
    }

    /// <summary>Waits for the remaining results of a command, and throws if any statement or the commit has failed.</summary>
    /// <remarks>
    /// Closing Npgsql's reader, as ExecuteScalar does, ignores a timeout or a cancellation, although that has aborted the transaction.
    /// </remarks>
    public static async Task ReadToEnd(DbDataReader reader, CancellationToken cancellation)
    {
        while (await reader.NextResultAsync(cancellation)) continue;
    }

    private CommandLease Lease(string sql, (string Name, object? Value)[] parameters)
    {
        var command = Prepared?.Commands.Take(sql) ?? connection.CreateCommand();
#pragma warning disable CA2100 // Every text in the stores is a constant, or contains a number of its own.
        command.CommandText = sql;
#pragma warning restore CA2100
        if (IsUnhurried) command.CommandTimeout = 0;
        foreach (var (name, value) in parameters)
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (name, value ?? DBNull.Value);
            command.Parameters.Add(parameter);
        }

        return new CommandLease(command, Prepared);
    }

    private readonly record struct CommandLease(DbCommand Command, PreparedStatements? Owner) : IDisposable
    {
        public void Dispose()
        {
            if (Owner is null)
            {
                Command.Dispose();
                return;
            }

            Command.Parameters.Clear();
            Owner.Commands.Return(Command.CommandText, Command);
        }
    }
}

/// <summary>A statement that changes rows, with its parameters.</summary>
internal readonly record struct Statement(string Sql, params (string Name, object? Value)[] Parameters);

/// <summary>Reads the result rows of the statements in <see cref="ChainStore"/>.</summary>
internal static class StoredRows
{
    /// <summary>
    /// The bytes from the number of transactions to the first address that the coinbase pays. A coinbase has one input, so the address is always at the
    /// same position.
    /// </summary>
    public const int OutlineLength = SealerAt + Hash256.Length;

    private const int SealerAt = sizeof(uint) + sizeof(uint) + (3 * sizeof(uint)) + TransactionInput.Length + sizeof(ulong);

    /// <summary>A row of hash, height, work.</summary>
    public static ChainTip TipOf(DbDataReader row) => new(HashOf(row, 0), row.GetInt32(1), WorkOf(row, 2));

    public static ChainWork WorkOf(DbDataReader row, int column) => ChainWork.FromBytes(BytesOf(row, column));

    /// <summary>A row of amount, address, height, is_coinbase, spent_height.</summary>
    public static StoredCoin CoinOf(DbDataReader row) => new(
        new Coin((ulong)row.GetInt64(0), HashOf(row, 1), row.GetInt32(2), row.GetBoolean(3)), row.IsDBNull(4) ? null : row.GetInt32(4));

    /// <summary>A row of <c>SelectBalance</c>.</summary>
    public static AddressBalance BalanceOf(DbDataReader row)
    {
        var unspent = SumOf(row, 3) ?? default;
        return new AddressBalance(TipOf(row), unspent.Amount, (ulong)row.GetInt64(5), unspent.Outputs);
    }

    /// <summary>A row of <c>SumBalance</c>.</summary>
    public static AddressBalance BalanceOf(DbDataReader row, ChainTip? tip) =>
        new(tip, HalvesOf(row, 1), (ulong)row.GetInt64(3), row.GetInt64(0));

    /// <summary>A row of <c>SelectSupply</c>.</summary>
    public static Supply SupplyOf(DbDataReader row)
    {
        var unspent = SumOf(row, 3) ?? default;
        return new Supply(row.GetInt32(1), ulong.CreateSaturating(unspent.Amount), unspent.Outputs);
    }

    /// <summary>A row of <c>SumSupply</c>.</summary>
    public static Supply SupplyOf(DbDataReader row, ChainTip? tip) => new(tip?.Height ?? 0, ulong.CreateSaturating(HalvesOf(row, 1)), row.GetInt64(0));

    /// <summary>The sum and the number of unspent outputs in two columns of the history; null if it lacks them.</summary>
    public static UnspentSum? SumOf(DbDataReader row, int column) =>
        AmountOf(row, column) is { } amount ? new UnspentSum(amount, row.GetInt64(column + 1)) : null;

    /// <summary>A row of <c>SelectUnspent</c> or <c>SelectLargest</c>.</summary>
    public static Unspent UnspentOf(DbDataReader row) =>
        new(new OutPoint(HashOf(row, 0), (uint)row.GetInt64(1)), (ulong)row.GetInt64(2), row.GetInt32(3), row.GetBoolean(4));

    /// <summary>A row of <c>SelectIndexed</c>.</summary>
    public static HistoryReach ReachOf(DbDataReader row) => new(
        row.IsDBNull(0) ? null : HashOf(row, 0),
        row.IsDBNull(1) ? -1 : row.GetInt32(1),
        row.GetBoolean(2),
        row.IsDBNull(3) ? -1 : row.GetInt32(3),
        row.IsDBNull(4) || !row.GetBoolean(4));

    /// <summary>A row of <c>SelectHistory</c>.</summary>
    public static AddressPayment HistoryOf(DbDataReader row) => new(
        HashOf(row, 2), new TransactionPlace(row.GetInt32(0), row.GetInt32(1)), (ulong)row.GetInt64(3), (ulong)row.GetInt64(4), TimestampOf(row, 5))
    {
        Balance = AmountOf(row, 6),
        Other = row.IsDBNull(7) ? null : HashOf(row, 7),
        HasOthers = row.GetBoolean(8),
    };

    /// <summary>A row of height, txid, address, received and the header's bytes.</summary>
    public static BlockPayment PaymentOf(DbDataReader row) => new(HashOf(row, 1), row.GetInt32(0), HashOf(row, 2), (ulong)row.GetInt64(3), TimestampOf(row, 4));

    /// <summary>A row of <c>SelectTransactions</c>.</summary>
    public static KeptTransaction TransactionOf(DbDataReader row) => new(
        row.GetInt64(0),
        HashOf(row, 1),
        TimeOf(row, 2),
        row.GetBoolean(3),
        BytesOf(row, 4));

    /// <summary>A row of <c>SelectUndone</c>. Blocks are never packed once they have left the best chain.</summary>
    public static UndoneBlock UndoneOf(DbDataReader row) => new(
        HashOf(row, 0), row.GetInt32(1), [.. BytesOf(row, 2), .. BytesOf(row, 3)]);

    /// <summary>Parses a stored block.</summary>
    public static Block BlockOf(byte[] bytes) => Block.TryParse(bytes, out var block, out var violation)
        ? block
        : throw new ChainStoreException($"a stored block is damaged: {violation.Detail}", isTransient: false, null) { IsDamage = true };

    /// <summary>Creates the summary of a block.</summary>
    /// <param name="header">The 92 bytes of the header.</param>
    /// <param name="length">Bytes of the whole block.</param>
    /// <param name="list">The start of its list of transactions: <see cref="OutlineLength"/> bytes, or fewer if the list is shorter.</param>
    public static BlockOutline OutlineOf(byte[] header, int length, ReadOnlySpan<byte> list) => new(
        header, length, BinaryPrimitives.ReadInt32LittleEndian(list), list.Length < OutlineLength ? default : new Hash256(list[SealerAt..]));

    /// <summary>A row of <c>SelectScore</c>.</summary>
    public static StoredScore ScoreOf(DbDataReader row) => new(row.GetString(0), row.GetDouble(1), TimeOf(row, 2));

    /// <summary>A row of <c>SelectBans</c>.</summary>
    public static AddressBan BanOf(DbDataReader row) => new(row.GetString(0), TimeOf(row, 1), TimeOf(row, 2), row.GetString(3), row.GetBoolean(4));

    public static DateTimeOffset TimeOf(DbDataReader row, int column) => DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(column));

    /// <summary>A row of <c>SelectAddresses</c>.</summary>
    public static KnownAddress AddressOf(DbDataReader row) => new(new NetworkAddress(NumberOf(row, 0), (ushort)row.GetInt32(1)), NumberOf(row, 2), row.GetBoolean(9))
    {
        Services = (NodeServices)(ulong)row.GetInt64(3),
        LastSeen = row.GetInt64(4),
        LastTry = row.GetInt64(5),
        LastSuccess = row.GetInt64(6),
        LastHeld = row.GetInt64(7),
        Failures = row.GetInt32(8),
    };

    /// <summary>An IP address of 16 bytes.</summary>
    private static UInt128 NumberOf(DbDataReader row, int column) => BinaryPrimitives.ReadUInt128BigEndian(BytesOf(row, column));

    private static UInt128? AmountOf(DbDataReader row, int column) => row.IsDBNull(column) ? null : UnspentSum.AmountOf(BytesOf(row, column));

    /// <summary>A sum whose upper and lower 32 bits were summed separately.</summary>
    private static UInt128 HalvesOf(DbDataReader row, int column) => ((UInt128)row.GetInt64(column) << 32) + (UInt128)row.GetInt64(column + 1);

    private static uint TimestampOf(DbDataReader row, int column) => BlockHeader.Read(BytesOf(row, column)).Timestamp;

    public static Hash256 HashOf(DbDataReader row, int column) => new(BytesOf(row, column));

    public static byte[] BytesOf(DbDataReader row, int column) => row.GetFieldValue<byte[]>(column);
}
