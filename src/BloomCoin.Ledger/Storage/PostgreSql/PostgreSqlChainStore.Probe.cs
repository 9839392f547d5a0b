using BloomCoin.Peering;

namespace BloomCoin.Ledger.Storage;

internal sealed partial class PostgreSqlChainStore
{
    /// <summary>How long the probe's write may take before the server is asked why. A commit takes milliseconds, and a batch of a sync up to a second.</summary>
    private static readonly TimeSpan UsualWrite = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Fails on a full disk. The update of a row can succeed there, because the page has free space; so the query writes about 70 KB, more than its work_mem, to a
    /// temporary file. Returns the server's process, which behind a pooler differs from one transaction to the next.
    /// </summary>
    private const string FillFile = LimitIdle + "; SET LOCAL work_mem = '64kB'; SELECT min(pg_backend_pid()) FROM generate_series(1, 5000)";

    /// <summary>
    /// Fails on a read-only server, and waits for the same locks and standbys as the write of a block. True if the layout is compact.
    /// </summary>
    private const string TouchTip = $"UPDATE tip SET id = id RETURNING {PostgreSqlCompaction.HasCompactTables}; {CommitDurably}";

    /// <summary>
    /// Follows the locks from a waiting session to the one that holds up all others. That can be a silo with much to write, which is no fault. It is one if the session
    /// waits for its silo for longer than <see cref="LimitIdle"/> allows.
    /// </summary>
    /// <remarks>Needs no special rights. Of other users' sessions, an ordinary login then sees the process, the user and the application.</remarks>
    private const string FindHolder = """
        WITH RECURSIVE waiting (pid) AS (SELECT @pid UNION SELECT unnest(pg_blocking_pids(waiting.pid)) FROM waiting)
        SELECT a.pid,
            concat_ws(', ', 'pid ' || a.pid, 'application ' || nullif(a.application_name, ''), 'user ' || a.usename, host(a.client_addr),
                a.state || to_char(a.state_change AT TIME ZONE 'UTC', '" since "HH24:MI:SS" UTC"')),
            (pg_has_role(a.usesysid, 'MEMBER') OR pg_has_role(a.usesysid, current_user, 'MEMBER'))
                AND a.application_name = current_setting('application_name')
                AND (a.wait_event_type IS DISTINCT FROM 'Client' OR a.state_change > now() - interval '15 s'),
            a.wait_event IS NOT DISTINCT FROM 'SyncRep',
            current_setting('synchronous_standby_names'),
            (SELECT coalesce('only ' || string_agg(application_name, ', ') || ' is', 'none is') FROM pg_stat_replication)
        FROM waiting JOIN pg_stat_activity a USING (pid)
        WHERE cardinality(pg_blocking_pids(a.pid)) = 0 LIMIT 1
        """;

    public override async Task<string?> ProbeWrite(CancellationToken cancellation = default)
    {
        await source.FollowName();
        var (host, process) = (source.Primary, 0);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var writing = Transact(async db =>
        {
            process = await db.First(FillFile, row => row.GetInt32(0));
            if (await db.First(TouchTip, row => !row.GetBoolean(0)))
                throw new SchemaException("the database was replaced while this silo ran, so the silo can store no block");
            return true;
        }, end.Token);

        if (await Task.WhenAny(writing, Task.Delay(UsualWrite, TimeProvider.System, cancellation)) != writing && process != 0)
        {
            var wait = await Read(db => ExplainWait(db, process), cancellation);
            if (!writing.IsCompleted)
            {
                await end.CancelAsync();
                await ((Task)writing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw wait;
            }
        }

        await writing;
        return host;
    }

    private static async Task<ChainStoreException> ExplainWait(StoreSession db, int process) => await db.First(FindHolder, row =>
    {
        var (holder, description, isWorking, waitsForStandby) = (row.GetInt32(0), row.GetString(1), row.GetBoolean(2), row.GetBoolean(3));
        if (waitsForStandby) return Held($"commits wait for a synchronous standby: synchronous_standby_names is '{row.GetString(4)}', and {row.GetString(5)} connected");
        return isWorking
            ? new ChainStoreException($"a silo writes ({description})", isTransient: true, null)
            : Held($"another session ({description}) holds the chain's tip: end it with SELECT pg_terminate_backend({holder})");
    }, ("pid", process)) ?? Held("a prepared transaction holds the chain's tip: find it in pg_prepared_xacts, and end it with ROLLBACK PREPARED");

    private static ChainStoreException Held(string message) => new(message, isTransient: true, null) { Condition = ConditionKind.TipHeld };
}
