using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Restore;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// The check of a restored chain. Like the flag of a restore, its table is in no script: a backup must not bring one of its own.
internal abstract partial class ChainStore : IAuditStore
{
    private const string CreateAudit = """
        DROP TABLE IF EXISTS restore_check;
        CREATE TABLE restore_check (
            id integer PRIMARY KEY, height integer NOT NULL, hash bytea NOT NULL,
            outputs bigint NOT NULL, spent bigint NOT NULL, fault text, unjudged bytea NOT NULL)
        """;

    private const string InsertAudit =
        "INSERT INTO restore_check (id, height, hash, outputs, spent, unjudged) VALUES (1, -1, @hash, 0, 0, @unjudged)";

    private const string UpdateAudit = """
        UPDATE restore_check
        SET height = @height, hash = @hash, outputs = @outputs, spent = @spent, fault = nullif(@fault, ''), unjudged = @unjudged
        """;

    private const string SelectChainRows = """
        SELECT c.height, h.height, h.hash, h.work, (SELECT hash FROM header WHERE id = h.parent_id)
        FROM best_chain c JOIN header h ON h.id = c.header_id
        WHERE c.height >= @first AND c.height <= @last ORDER BY c.height
        """;

    private const string SelectQuorums = "SELECT height, votes FROM quorum WHERE height >= @first AND height <= @last";

    private const string SelectHistoryRows = """
        SELECT height, position, address, txid, received, sent, balance, outputs, supply, supply_outputs
        FROM history WHERE height >= @first AND height <= @last
        """;

    private const string SelectClaimRow = """
        SELECT 1 FROM claim
        WHERE name = @name AND owner_id = (SELECT id FROM owner WHERE address = @address) AND height = @height AND position = @place
        """;

    protected abstract SqlDialect Dialect { get; }

    protected abstract RestoredRows RestoredRows { get; }

    public Task<bool> IsForeign(CancellationToken cancellation) => Read(db => RestoreFlag.IsForeign(db, Dialect), cancellation);

    public Task<string?> FindShapeFault(CancellationToken cancellation) => ReadSnapshot(
        async db => await (await Unhurried(db)).First(RestoredRows.FindShapeFault, row => row.GetString(0)), cancellation);

    public Task<bool> BeginAudit(AuditStart proved, CancellationToken cancellation) => WriteBlocks(async hurried =>
    {
        var db = await Unhurried(hurried);
        if ((await db.First(SelectFence, FenceOf))!.Revision != proved.Revision || !await RestoreFlag.IsForeign(db, Dialect)) return false;
        await db.Execute("UPDATE tip SET final_height = @final", ("@final", proved.FinalHeight));
        foreach (var statement in RestoredRows.Statements) await db.Execute(statement);

        // The writer of another silo may have read the former state.
        if (proved.State is not null)
            await db.Execute("UPDATE tip SET revision = revision + 1; UPDATE finality SET state = @state", ("@state", proved.State));
        if (proved.Commits is { } commits)
            await db.Execute(InsertQuorum, ("@height", commits.Ballot.Height), ("@votes", commits.ToArray()));
        foreach (var proof in proved.Amendments)
            await db.Execute(InsertAmendment, ("@block", proof.Block.ToArray()), ("@proof", proof.Bytes.ToArray()));
        foreach (var (sql, parameters) in proved.Proposals.Select(StatementOf)) await db.Execute(sql, parameters);

        await db.Execute(CreateAudit);
        await db.Execute(InsertAudit, ("@hash", AuditProgress.None.Hash.ToArray()), ("@unjudged", proved.Unjudged.ToArray()));
        if (proved.ClearsFlag) await db.Execute("DELETE FROM restored");
        return true;
    }, cancellation);

    public Task<AuditProgress?> ReadProgress(CancellationToken cancellation) => Read(
        async db => await db.First(Dialect.HasTable, _ => true, ("@name", "restore_check"))
            ? await db.First("SELECT * FROM restore_check", ProgressOf)   // an earlier version has made it with fewer columns
            : null,
        cancellation);

    public Task SaveProgress(AuditProgress? progress, CancellationToken cancellation) => Write(
        null,
        [
            progress is var (height, hash, outputs, spent, fault)
                ? new(UpdateAudit,
                    ("@height", height), ("@hash", hash.ToArray()), ("@outputs", outputs), ("@spent", spent), ("@fault", fault ?? ""),
                    ("@unjudged", progress.Unjudged.ToArray()))
                : new("DELETE FROM restore_check"),
        ],
        cancellation);

    public Task<IReadOnlyList<ChainRow>> ReadChainRows(int first, int last, CancellationToken cancellation) => Read(
        db => db.All(
            SelectChainRows,
            row => new ChainRow(
                row.GetInt32(0), row.GetInt32(1), HashOf(row, 2), WorkOf(row, 3), row.IsDBNull(4) ? default : HashOf(row, 4)),
            ("@first", first), ("@last", last)),
        cancellation);

    public Task<IReadOnlyList<(int Height, VoteSet Commits)>> ReadQuorums(int first, int last, CancellationToken cancellation) => Read(
        db => db.All(SelectQuorums, row => (row.GetInt32(0), VoteSet.Read(BytesOf(row, 1))), ("@first", first), ("@last", last)),
        cancellation);

    public Task<(int Height, VoteSet Commits)?> ReadQuorumBelow(int height, CancellationToken cancellation) => Read(
        db => db.First<(int, VoteSet)?>(
            "SELECT height, votes FROM quorum WHERE height < @height ORDER BY height DESC LIMIT 1",
            row => (row.GetInt32(0), VoteSet.Read(BytesOf(row, 1))), ("@height", height)),
        cancellation);

    public Task DeleteQuorums(IReadOnlyList<int> heights, CancellationToken cancellation) => Write(
        null, [.. heights.Select(height => new Statement("DELETE FROM quorum WHERE height = @height", ("@height", height)))], cancellation);

    public Task<int?> CompareHistory(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation) => ReadSnapshot(async db =>
    {
        var derived = (await DeriveHistory(db, await AsStored(db, HistoryChanges.Of(blocks))))
            .Select(row => new Entry(row.Place, row.Address, row.TxId, row.Received, row.Sent, row.Balance, row.Supply)).ToHashSet();
        await foreach (var stored in db.Rows(SelectHistoryRows, EntryOf, ("@first", blocks[0].Height), ("@last", blocks[^1].Height)))
        {
            if (!derived.Remove(stored)) return stored.Place.Height;
        }

        return derived.Min(missing => (int?)missing.Place.Height);
    }, cancellation);

    public async Task<int?> CompareClaims(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation)
    {
        var rows = ClaimRow.Of(blocks);
        if (rows.Count == 0) return null;
        var inputs = await ReadCoins(rows.ConvertAll(row => row.FirstInput), cancellation);
        var claims = rows.Zip(inputs, (row, input) => new PayerClaim(input?.Coin.Address ?? default, row.Name)).ToList();
        foreach (var (row, claim, first) in rows.Zip(claims, await ReadClaims(claims, cancellation)))
        {
            if (first != row.Place && !await Read(db => HasClaim(db, claim, row.Place), cancellation)) return row.Place.Height;
        }

        return null;

        static Task<bool> HasClaim(StoreSession db, PayerClaim claim, TransactionPlace place) => db.First(
            SelectClaimRow, _ => true, ("@name", Mark.ToBytes(claim.Name)),
            ("@address", claim.Payer.ToArray()), ("@height", place.Height), ("@place", place.Position));
    }

    public Task<Census> TakeCensus(CancellationToken cancellation) => ReadSnapshot(async db => (await (await Unhurried(db)).First(
        $"""
        SELECT t.hash, t.height, t.work, o.made, o.spent,
            EXISTS (SELECT 1 FROM history WHERE height < 0) OR EXISTS (SELECT 1 FROM history WHERE height > t.height),
            (SELECT count(*) FROM claim) - ({RestoredRows.CountMarks})
        FROM tip t, (SELECT count(*) AS made, count(spent_height) AS spent FROM {RestoredRows.OutputTable}) o
        """,
        row => new Census(TipOf(row), row.GetInt64(3), row.GetInt64(4), row.GetBoolean(5), row.GetInt64(6))))!, cancellation);

    /// <summary>Returns the rows that stored blocks add to the history before them.</summary>
    protected abstract Task<List<HistoryRow>> DeriveHistory(StoreSession db, HistoryChanges changes);

    /// <summary>Lets the statements of a transaction read whole tables, and take as long as they need.</summary>
    protected virtual Task AllowScans(StoreSession db) => Task.CompletedTask;

    private async Task<StoreSession> Unhurried(StoreSession db)
    {
        await AllowScans(db);
        return new StoreSession(db.Connection, db.Cancellation) { IsUnhurried = true };
    }

    private static AuditProgress ProgressOf(DbDataReader row) =>
        new(row.GetInt32(1), HashOf(row, 2), row.GetInt64(3), row.GetInt64(4), row.IsDBNull(5) ? null : row.GetString(5))
        {
            Unjudged = row.FieldCount > 6 ? HashOf(row, 6) : default,
        };

    private static Entry EntryOf(DbDataReader row) => new(
        new TransactionPlace(row.GetInt32(0), row.GetInt32(1)), HashOf(row, 2), HashOf(row, 3), row.GetInt64(4), row.GetInt64(5),
        SumOf(row, 6), SumOf(row, 8));

    /// <summary>A row of the history, for comparisons.</summary>
    private sealed record Entry(
        TransactionPlace Place, Hash256 Address, Hash256 TxId, long Received, long Sent, UnspentSum? Balance, UnspentSum? Supply);
}
