namespace BloomCoin.Ledger.Storage;

// The size, the settings and the locks of the server. An ordinary login may run all of these queries.
internal sealed partial class PostgreSqlChainStore
{
    /// <summary>PostgreSQL refuses writes when its oldest unfrozen transaction is two billion transactions old.</summary>
    private const string SelectRisks = """
        SELECT name || ' is off, so a power failure can undo final payments: turn it on'
        FROM unnest(ARRAY['fsync', 'full_page_writes']) AS name
        WHERE current_setting(name) = 'off' AND current_setting('bloomcoin.trust_disk', true) IS DISTINCT FROM 'on'
        UNION ALL
        SELECT 'Bloom:Storage:SynchronousFailover is true, but commits wait for no standby''s disk, so a failover can undo final payments: '
            || 'set synchronous_standby_names, and synchronous_commit = on'
        WHERE @synchronous
            AND (current_setting('synchronous_standby_names') = '' OR current_setting('synchronous_commit') IN ('local', 'remote_write'))
        UNION ALL
        SELECT 'a crash empties an unlogged table: run ALTER TABLE ' || oid::regclass || ' SET LOGGED' FROM pg_class
        WHERE relkind = 'r' AND relpersistence = 'u'
            AND (relnamespace, relowner) = (SELECT relnamespace, relowner FROM pg_class WHERE oid = 'tip'::regclass)
        UNION ALL
        SELECT 'the password of ' || rolname || to_char(rolvaliduntil AT TIME ZONE 'UTC', '" is valid until "YYYY-MM-DD HH24:MI" UTC"')
            || ': change the password, or its VALID UNTIL'
        FROM pg_roles WHERE rolname = session_user AND isfinite(rolvaliduntil) AND rolvaliduntil < now() + interval '30 days'
        UNION ALL
        SELECT 'the server runs out of transaction ids: end old transactions, and VACUUM the database ' || datname
        FROM pg_database WHERE age(datfrozenxid) > 1500000000
        UNION ALL
        SELECT 'the unused replication slot ' || slot_name || ' fills the disk with the write-ahead log: start its reader, or drop the slot'
        FROM pg_replication_slots WHERE NOT active AND wal_status = 'extended'
        """;

    private const string HiddenTimeline = "the server hides its timeline, as Amazon Aurora does, so a sealer can miss a restore and undo "
        + "final payments: use PostgreSQL itself";

    private const string FindLongestWait = """
        SELECT pid FROM pg_stat_activity
        WHERE datname = current_database() AND application_name = current_setting('application_name') AND wait_event_type = 'Lock'
        ORDER BY query_start LIMIT 1
        """;

    private const string SumOtherDatabases = """
        SELECT coalesce(sum(pg_database_size(oid)), 0) FROM pg_database
        WHERE datname <> current_database() AND (has_database_privilege(oid, 'CONNECT') OR pg_has_role('pg_read_all_stats', 'USAGE'))
        """;

    /// <summary>The log that replication slots and wal_keep_size retain. Only a member of pg_monitor can list the log itself.</summary>
    private const string SelectRetainedLog = """
        SELECT greatest(max(pg_current_wal_lsn() - restart_lsn), pg_size_bytes(current_setting('wal_keep_size')))
        FROM pg_replication_slots WHERE NOT pg_is_in_recovery()
        """;

    public override Task<(long Size, long? Free)> ReadSpace() =>
        Read(db => db.First("SELECT pg_database_size(current_database())", row => (row.GetInt64(0), (long?)null)), CancellationToken.None);

    public override Task<long> ReadOtherBytes() => Read(async db =>
    {
        var mayList = await db.First("SELECT has_function_privilege('pg_ls_waldir()', 'EXECUTE')", row => row.GetBoolean(0));
        var log = mayList ? "SELECT sum(size) FROM pg_ls_waldir()" : SelectRetainedLog;
        return await db.First(
            $"SELECT CAST(({SumOtherDatabases}) + greatest(({log}) - pg_size_bytes(current_setting('max_wal_size')), 0) AS bigint)",
            row => row.GetInt64(0));
    }, CancellationToken.None);

    public override Task<IReadOnlyList<string>> FindRisks() => Read<IReadOnlyList<string>>(async db =>
    {
        var risks = await db.All(SelectRisks, row => row.GetString(0), ("synchronous", HasSynchronousFailover));
        var isPrimary = await db.First("SELECT NOT pg_is_in_recovery()", row => row.GetBoolean(0));
        return isPrimary && await ReadPlace(db) is null ? [.. risks, HiddenTimeline] : risks;
    }, CancellationToken.None);

    public override Task<string?> FindBlocker() => Read(async db => await db.First(
        FindHolder,
        row => $"another session ({row.GetString(1)}) holds a lock: end it with SELECT pg_terminate_backend({row.GetInt32(0)})",
        ("pid", await db.First(FindLongestWait, row => row.GetInt32(0)))), CancellationToken.None);
}
