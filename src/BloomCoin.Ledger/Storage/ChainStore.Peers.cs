using System.Buffers.Binary;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// What the node knows beside the chain: waiting transactions, scores and bans, addresses of other nodes, and who may write them.
internal abstract partial class ChainStore : IMempoolStore, IWriterStore, IReputationStore, IAddressStore
{
    /// <summary>One page of the mempool's transactions.</summary>
    internal const string SelectTransactions =
        "SELECT number, txid, received, is_local, bytes FROM mempool WHERE number > @after ORDER BY number LIMIT @count";

    /// <summary>Undone blocks, lowest first.</summary>
    /// <remarks>Uses IN instead of a join: SQLite chose to scan all headers first when the undone blocks were joined.</remarks>
    private const string SelectUndone = """
        SELECT h.hash, h.height, h.bytes, b.bytes FROM header h JOIN body b ON b.header_id = h.id
        WHERE h.id IN (SELECT header_id FROM undone) ORDER BY h.height, h.id LIMIT @count
        """;

    /// <summary>Deletes a block from the undone blocks.</summary>
    private const string DeleteUndone = "DELETE FROM undone WHERE header_id = (SELECT id FROM header WHERE hash = @hash)";

    /// <summary>Starts the next epoch of a writer, which fences off all earlier ones.</summary>
    private const string TakeNextEpoch = """
        INSERT INTO writer (name, epoch) VALUES (@writer, 1)
        ON CONFLICT (name) DO UPDATE SET epoch = writer.epoch + 1 RETURNING epoch
        """;

    /// <summary>The current epoch of a writer.</summary>
    private const string SelectEpoch = "SELECT epoch FROM writer WHERE name = @writer";

    private const string SelectScore = "SELECT address, score, scored FROM reputation WHERE address = @address";

    private const string SelectScores = "SELECT address, score, scored FROM reputation ORDER BY scored DESC, address LIMIT @count";

    private const string UpsertScore = """
        INSERT INTO reputation (address, score, scored) VALUES (@address, @score, @scored)
        ON CONFLICT (address) DO UPDATE SET score = excluded.score, scored = excluded.scored
        WHERE excluded.scored >= reputation.scored
        """;

    private const string DeleteOldScores = "DELETE FROM reputation WHERE scored < @before";

    /// <summary>Deletes the oldest scores, so that @keep remain. SQLite allows OFFSET only with a LIMIT, so there is a large one.</summary>
    private const string DeleteSurplusScores =
        "DELETE FROM reputation WHERE address IN (SELECT address FROM reputation ORDER BY scored DESC, address LIMIT 1000000 OFFSET @keep)";

    private const string SelectBans =
        "SELECT address, since, until, reason, is_manual FROM ban WHERE until > @after ORDER BY until DESC, address LIMIT @count";

    private const string UpsertBan = """
        INSERT INTO ban (address, since, until, reason, is_manual) VALUES (@address, @since, @until, @reason, @manual)
        ON CONFLICT (address) DO UPDATE
        SET since = excluded.since, until = excluded.until, reason = excluded.reason, is_manual = excluded.is_manual
        """;

    private const string DeleteBan = "DELETE FROM ban WHERE address = @address";

    /// <summary>Stores the address book's secret unless there is one.</summary>
    private const string InsertSecret = "INSERT INTO address_secret (number, bytes) VALUES (1, @bytes) ON CONFLICT (number) DO NOTHING";

    /// <summary>The address book's secret.</summary>
    private const string SelectSecret = "SELECT bytes FROM address_secret WHERE number = 1";

    /// <summary>One page of the address book.</summary>
    private const string SelectAddresses = """
        SELECT address, port, source, services, last_seen, last_try, last_success, last_held, failures, is_tried FROM address
        WHERE (address, port) > (@address, @port) ORDER BY address, port LIMIT @count
        """;

    private const string UpsertAddress = """
        INSERT INTO address (address, port, source, services, last_seen, last_try, last_success, last_held, failures, is_tried)
        VALUES (@address, @port, @source, @services, @seen, @try, @success, @held, @failures, @tried)
        ON CONFLICT (address, port) DO UPDATE SET
            source = excluded.source, services = excluded.services, last_seen = excluded.last_seen, last_try = excluded.last_try,
            last_success = excluded.last_success, last_held = excluded.last_held, failures = excluded.failures, is_tried = excluded.is_tried
        """;

    private const string DeleteAddress = "DELETE FROM address WHERE address = @address AND port = @port";

    public Task<IReadOnlyList<KeptTransaction>> ReadTransactions(long after, int count, CancellationToken cancellation = default) =>
        Read(async db =>
        {
            // The mempool acknowledges these transactions without another write.
            var page = await db.All(SelectTransactions, TransactionOf, ("@after", after), ("@count", count));
            if (page.Count > 0) await AwaitStandby(db);
            return page;
        }, cancellation);

    public Task<IReadOnlyList<UndoneBlock>> ReadUndone(int count, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectUndone, UndoneOf, ("@count", count)), cancellation);

    public Task Change(WriterEpoch writer, MempoolChange change, CancellationToken cancellation = default) => WriteMempool(writer,
    [
        .. ChangesOf(change.Added, change.Removed),
        .. change.Returned.Select(hash => new Statement(DeleteUndone, ("@hash", hash.ToArray()))),
    ], cancellation);

    public async Task<WriterEpoch> TakeOver(string writer, CancellationToken cancellation = default) =>
        new(writer, (long)(await Write(null, [new(TakeNextEpoch, ("@writer", writer))], cancellation))!);

    public Task Confirm(WriterEpoch writer, CancellationToken cancellation = default) => Read(db => RequireEpoch(db, writer), cancellation);

    public Task<StoredScore?> ReadScore(string address, CancellationToken cancellation = default) =>
        Read(db => db.First(SelectScore, ScoreOf, ("@address", address)), cancellation);

    public Task<IReadOnlyList<StoredScore>> ReadScores(int count, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectScores, ScoreOf, ("@count", count)), cancellation);

    /// <remarks>Rows are written in order, so that two silos cannot deadlock.</remarks>
    public Task SaveScores(IReadOnlyList<StoredScore> scores, CancellationToken cancellation = default) => Write(null,
    [
        .. scores.OrderBy(score => score.Address, StringComparer.Ordinal).Select(score => new Statement(
            UpsertScore, ("@address", score.Address), ("@score", score.Score), ("@scored", score.At.ToUnixTimeMilliseconds()))),
    ], cancellation);

    public Task PruneScores(DateTimeOffset olderThan, int keep, CancellationToken cancellation = default) => Write(
        null, [new(DeleteOldScores, ("@before", olderThan.ToUnixTimeMilliseconds())), new(DeleteSurplusScores, ("@keep", keep))], cancellation);

    public Task<IReadOnlyList<AddressBan>> ReadBans(DateTimeOffset after, int count, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectBans, BanOf, ("@after", after.ToUnixTimeMilliseconds()), ("@count", count)), cancellation);

    public Task ChangeBans(WriterEpoch writer, AddressBan? added, IReadOnlyList<string> lifted, CancellationToken cancellation = default)
    {
        var changes = lifted.Select(address => new Statement(DeleteBan, ("@address", address)));
        return Write(writer, added is null ? [.. changes] : [.. changes, new(UpsertBan,
            ("@address", added.Address), ("@since", added.Since.ToUnixTimeMilliseconds()), ("@until", added.Until.ToUnixTimeMilliseconds()),
            ("@reason", added.Reason), ("@manual", added.IsManual))], cancellation);
    }

    public async Task<byte[]> GetSecret(byte[] fresh, CancellationToken cancellation = default) =>
        (byte[])(await Write(null, [new(InsertSecret, ("@bytes", fresh)), new(SelectSecret)], cancellation))!;

    public Task<IReadOnlyList<KnownAddress>> ReadAddresses(NetworkAddress? after, int count, CancellationToken cancellation = default) => Read(db => db.All(
        SelectAddresses, AddressOf, ("@address", after is { Address: var last } ? AddressBytes(last) : []), ("@port", (int)(after?.Port ?? 0)), ("@count", count)), cancellation);

    public Task Change(WriterEpoch writer, IReadOnlyList<(NetworkAddress Address, KnownAddress? Known)> changes, CancellationToken cancellation = default) =>
        Write(writer, [.. changes.OrderBy(change => change.Known is not null).Select(change => ChangeOf(change.Address, change.Known))], cancellation);

    /// <summary>Returns the statements that add transactions to the mempool and remove others.</summary>
    protected abstract IEnumerable<Statement> ChangesOf(IReadOnlyList<KeptTransaction> added, IReadOnlyList<Hash256> removed);

    /// <summary>Runs statements in one transaction.</summary>
    /// <param name="writer">The epoch of the caller; null if the data can have several writers.</param>
    /// <param name="statements">The statements.</param>
    /// <param name="cancellation">Stops the call.</param>
    /// <returns>The first value of the first result; null if no statement returns any.</returns>
    /// <exception cref="SupersededException">The epoch is not the newest. Nothing was written.</exception>
    protected abstract Task<object?> Write(WriterEpoch? writer, IReadOnlyList<Statement> statements, CancellationToken cancellation);

    /// <summary>Writes like <see cref="Write"/>. A store whose mempool is in the chain's database keeps its recent rows here.</summary>
    protected virtual Task WriteMempool(WriterEpoch writer, IReadOnlyList<Statement> statements, CancellationToken cancellation) =>
        Write(writer, statements, cancellation);

    internal static async Task<bool> RequireEpoch(StoreSession db, WriterEpoch writer) =>
        await db.First(SelectEpoch, row => row.GetInt64(0), ("@writer", writer.Name)) == writer.Epoch ? true : throw new SupersededException(writer);

    private static Statement ChangeOf(NetworkAddress address, KnownAddress? known) => known is null
        ? new(DeleteAddress, ("@address", AddressBytes(address.Address)), ("@port", (int)address.Port))
        : new(UpsertAddress,
            ("@address", AddressBytes(address.Address)), ("@port", (int)address.Port), ("@source", AddressBytes(known.Source)), ("@services", (long)known.Services),
            ("@seen", known.LastSeen), ("@try", known.LastTry), ("@success", known.LastSuccess), ("@held", known.LastHeld),
            ("@failures", known.Failures), ("@tried", known.IsTried));

    /// <summary>Returns an IP address as the 16 bytes that the store has.</summary>
    private static byte[] AddressBytes(UInt128 address)
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, address);
        return bytes;
    }
}
