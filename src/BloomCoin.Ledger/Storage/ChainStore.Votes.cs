using System.Data.Common;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// Finality: its state behind the fence in the row of the tip, quorums of commits, evidence, and amendments.
internal abstract partial class ChainStore : IVoteStore
{
    /// <summary>
    /// Marks a database as restored, whatever the version of its schema. deploy/postgresql/restore makes the same table and row.
    /// </summary>
    internal const string MarkRestored = $"CREATE TABLE IF NOT EXISTS restored (id integer PRIMARY KEY); {InsertRestored}";

    private const string InsertRestored = "INSERT INTO restored (id) VALUES (1) ON CONFLICT (id) DO NOTHING";

    private const string TakeNextChainEpoch = "UPDATE tip SET epoch = epoch + 1 RETURNING hash, epoch, revision";

    private const string SelectFence = "SELECT hash, epoch, revision FROM tip";

    private const string SelectFinality =
        "SELECT f.state, t.revision, EXISTS (SELECT 1 FROM restored) FROM finality f, tip t WHERE f.id = 1";

    protected const string PassFence = """
        UPDATE tip SET revision = revision + 1, final_height = @final WHERE hash = @hash AND epoch = @epoch AND revision = @revision
        """;

    private const string InsertQuorum = "INSERT INTO quorum (height, votes) VALUES (@height, @votes) ON CONFLICT (height) DO NOTHING";

    private const string SelectQuorum = "SELECT votes FROM quorum WHERE height >= @height ORDER BY height LIMIT 1";

    /// <summary>Steps from one stretch to the next as long as each has a quorum. The last row is the first stretch without one.</summary>
    private const string SelectGap = """
        WITH RECURSIVE stretch (height) AS (
            SELECT CAST(@start AS integer)
            UNION ALL
            SELECT s.height + @length FROM stretch s
            WHERE EXISTS (SELECT 1 FROM quorum q WHERE q.height >= s.height AND q.height < s.height + @length))
        SELECT max(height) FROM stretch
        """;

    /// <summary>A block is stored after its parent, so it has the higher id.</summary>
    private const string SelectLaterHeaders =
        "SELECT bytes FROM header WHERE id > (SELECT id FROM header WHERE hash = @hash) ORDER BY id LIMIT @count";

    private const string UpsertEvidence = """
        INSERT INTO evidence (sealer, kind, height, seen, one, other) VALUES (@sealer, @kind, @height, @seen, @one, @other)
        ON CONFLICT (sealer) DO UPDATE SET seen = excluded.seen
        """;

    private const string InsertAmendment = "INSERT INTO amendment (block, proof) VALUES (@block, @proof) ON CONFLICT (block) DO NOTHING";

    private const string UpsertProposal = """
        INSERT INTO proposal (id, ends, approvals) VALUES (@id, @ends, @approvals)
        ON CONFLICT (id) DO UPDATE SET approvals = excluded.approvals
        """;

    /// <summary>A final height that no synchronous failover can undo, so that reads up to it need not wait for the standby.</summary>
    private volatile int _replicatedHeight;

    async Task<ChainFence> IVoteStore.TakeOver(CancellationToken cancellation)
    {
        ChainFence? fence = null;
        await WriteBlocks(async db => (fence = (await db.All(TakeNextChainEpoch, FenceOf))[0]) is not null, cancellation);
        return fence!;
    }

    public async Task<ChainFence> ReadFence(CancellationToken cancellation = default) =>
        (await Read(db => db.First(SelectFence, FenceOf), cancellation))!;

    public Task<StoredFinality> ReadState(CancellationToken cancellation = default) => Read(async db =>
    {
        var stored = await db.First(SelectFinality, FinalityOf)
            ?? throw new ChainStoreException("the database lacks the row of its tip or its votes", false, null) { IsDamage = true };
        var place = await ReadPlace(db);
        await AwaitStandby(db);   // the writer sends the votes in this state, and publishes the blocks of a write that has failed
        return stored with { Place = place, PromotedFrom = place is null ? null : await ReadPromotedFrom(db, place) };
    }, cancellation);

    /// <summary>Sets <see cref="StoredFinality.IsRestored"/>.</summary>
    public Task SetRestored(CancellationToken cancellation) => Write(null, [new(InsertRestored)], cancellation);

    public async Task<int?> Save(ChainFence expected, FinalityWrite write, CancellationToken cancellation = default)
    {
        var isOrdinary = write is { NotesRestore: false, StaysFinal: null, Amendments.Count: 0 } && write.Tip == expected.Tip;
        using var timing = isOrdinary ? Commits.Begin() : (CommitTimes.Timing?)null;
        var fork = await (isOrdinary ? SaveOrdinary(expected, write, cancellation) : SaveAny(expected, write, cancellation));
        if (fork is null) return null;
        _replicatedHeight = Math.Max(_replicatedHeight, write.FinalHeight);   // the commit has waited for the standby
        OnSaved(expected.Revision + 1, write);
        return fork;
    }

    /// <summary>Saves a step that has only a state and quorums, as nearly all do.</summary>
    protected abstract Task<int?> SaveOrdinary(ChainFence expected, FinalityWrite write, CancellationToken cancellation);

    protected static (string Name, object? Value)[] ParametersOf(ChainFence expected, FinalityWrite write) =>
        [("@final", write.FinalHeight), ("@hash", expected.Tip.ToArray()), ("@epoch", expected.Epoch), ("@revision", expected.Revision)];

    private async Task<int?> SaveAny(ChainFence expected, FinalityWrite write, CancellationToken cancellation)
    {
        int? fork = null;
        await WriteBlocks(async db => (fork = await WriteStep(db, expected, write)) is not null, cancellation);
        return fork;
    }

    /// <summary>Writes a step in a transaction of the writer, and returns the fork's height; null if the fence has stopped it.</summary>
    protected async Task<int?> WriteStep(StoreSession db, ChainFence expected, FinalityWrite write)
    {
        if (await db.Execute(PassFence, ParametersOf(expected, write)) != 1) return null;

        await db.Execute("UPDATE finality SET state = @state", ("@state", write.State));
        if (write.NotesRestore) await db.Execute("DELETE FROM restored");
        if (write.StaysFinal is { } height) await db.Execute("DELETE FROM quorum WHERE height > @height", ("@height", height));
        foreach (var quorum in write.Quorums)
            await db.Execute(InsertQuorum, ("@height", quorum.Ballot.Height), ("@votes", quorum.ToArray()));
        foreach (var proof in write.Amendments)
            await db.Execute(InsertAmendment, ("@block", proof.Block.ToArray()), ("@proof", proof.Bytes.ToArray()));

        var tip = (await db.First(SelectTip, TipOf))!;
        return tip.Hash == write.Tip ? tip.Height : await SwitchTip(db, tip, write.Tip, expected.Epoch);
    }

    public Task<int> ReadFinalHeight(CancellationToken cancellation = default) =>
        ReadFinal("final height", db => db.First("SELECT final_height FROM tip", row => row.GetInt32(0)), height => height, cancellation);

    public Task<VoteSet?> FindCommits(int height, CancellationToken cancellation = default) => ReadFinal(
        $"commits {height}", db => db.First(SelectQuorum, row => VoteSet.Read(BytesOf(row, 0)), ("@height", height)),
        commits => commits?.Ballot.Height ?? 0, cancellation);

    public async Task<int?> FindGap(int start, int length, int end, CancellationToken cancellation = default)
    {
        if ((long)start + length - 1 > end) return null;
        var gap = await Read(db => db.First(SelectGap, row => row.GetInt32(0), ("@start", start), ("@length", length)), cancellation);
        return gap + length - 1 <= end ? gap : null;
    }

    public Task<IReadOnlyList<byte[]>> ReadLaterHeaders(Hash256 block, int count, CancellationToken cancellation = default) =>
        Read(db => db.All(SelectLaterHeaders, row => BytesOf(row, 0), ("@hash", block.ToArray()), ("@count", count)), cancellation);

    public Task AddEvidence(
        Evidence evidence, ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other, CancellationToken cancellation = default) =>
        Write(null, [new(UpsertEvidence,
            ("@sealer", evidence.Key.ToArray()), ("@kind", (int?)evidence.Kind ?? 0), ("@height", evidence.Height),
            ("@seen", evidence.Seen.ToUnixTimeMilliseconds()), ("@one", one.ToArray()), ("@other", other.ToArray()))], cancellation);

    public Task<IReadOnlyList<Evidence>> ReadEvidence(CancellationToken cancellation = default) =>
        Read(db => db.All("SELECT sealer, kind, height, seen FROM evidence", EvidenceOf), cancellation);

    public Task<IReadOnlyList<AmendmentProof>> ReadAmendments(CancellationToken cancellation = default) =>
        Read(db => db.All("SELECT proof FROM amendment", row => AmendmentProof.Read(BytesOf(row, 0))), cancellation);

    public Task AddProposal(Proposal proposal, DateTimeOffset now, CancellationToken cancellation = default) => Write(
        null, [new("DELETE FROM proposal WHERE ends < @now", ("@now", now.ToUnixTimeSeconds())), StatementOf(proposal)], cancellation);

    public Task<IReadOnlyList<Proposal>> ReadProposals(CancellationToken cancellation = default) =>
        Read(db => db.All("SELECT approvals FROM proposal", row => Proposal.Read(BytesOf(row, 0))), cancellation);

    /// <inheritdoc cref="StoredFinality.Place"/>
    protected abstract Task<string?> ReadPlace(StoreSession db);

    /// <inheritdoc cref="StoredFinality.PromotedFrom"/>
    protected virtual Task<string?> ReadPromotedFrom(StoreSession db, string place) => Task.FromResult<string?>(null);

    /// <summary>Called when a step of finality is committed, before its votes leave the node.</summary>
    protected virtual void OnSaved(long revision, FinalityWrite write)
    {
    }

    /// <summary>Runs a query whose result says that a height is final, and returns only when the standby has that result.</summary>
    private async Task<T> ReadFinal<T>(
        string question, Func<StoreSession, Task<T>> query, Func<T, int> heightOf, CancellationToken cancellation)
    {
        var result = await ReadAlike(question, async db =>
        {
            var found = await query(db);
            if (heightOf(found) > _replicatedHeight) await AwaitStandby(db);
            return found;
        }, cancellation);
        _replicatedHeight = Math.Max(_replicatedHeight, heightOf(result));
        return result;
    }

    private static Statement StatementOf(Proposal proposal) => new(UpsertProposal,
        ("@id", proposal.Amendment.Id.ToArray()), ("@ends", (long)proposal.Amendment.End), ("@approvals", proposal.ToArray()));

    private static ChainFence FenceOf(DbDataReader row) =>
        new(row.IsDBNull(0) ? default : HashOf(row, 0), row.GetInt64(1), row.GetInt64(2));

    private static StoredFinality FinalityOf(DbDataReader row) =>
        new(row.IsDBNull(0) ? null : row.GetString(0), row.GetInt64(1), row.GetBoolean(2));

    private static Evidence EvidenceOf(DbDataReader row) => new(
        HashOf(row, 0), row.GetInt32(1) is var kind and not 0 ? (VoteKind)kind : null, row.GetInt32(2),
        DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(3)));
}
