using System.Data.Common;

namespace BloomCoin.Ledger.Storage;

/// <summary>When a PostgreSQL database gets the layout that takes half the disk. A database that has it keeps it.</summary>
public enum Compaction
{
    /// <summary>Only while it has no block. Otherwise silos of an earlier version may still use it.</summary>
    IfEmpty,

    /// <summary>Now. No silo may run.</summary>
    Now,

    /// <summary>Never.</summary>
    Never,
}

/// <summary>Brings a database from <see cref="PostgreSqlLayout.Plain"/> to <see cref="PostgreSqlLayout.Compact"/>.</summary>
/// <remarks>
/// A silo reads the layout when it starts. One that has missed the change can store no block, because its tables are views, and ends.
/// </remarks>
internal static class PostgreSqlCompaction
{
    /// <summary>An expression that is true in a compact database.</summary>
    public const string HasCompactTables = "to_regclass('maker') IS NOT NULL";

    private const string Component = "compact";

    private const string IsCompact = $"SELECT {HasCompactTables}";

    private const string IsEmpty = "SELECT hash IS NULL FROM tip";

    private const string HasMembers = "SELECT to_regclass('OrleansMembershipTable') IS NOT NULL";

    /// <summary>
    /// The silos of all clusters that are not dead (status 6). Nobody marks the last one dead if it is killed, so a silo counts only as
    /// long after its last sign of life as it does for other silos.
    /// </summary>
    private const string FindMembers = """
        SELECT string_agg(SiloName || ' at ' || Address, ', ' ORDER BY SiloName) FROM OrleansMembershipTable
        WHERE Status <> 6 AND IAmAliveTime > now() - interval '70 s'
        """;

    /// <summary>Finds silos that have not joined yet, unless their sessions have another application name than this one.</summary>
    private const string FindSessions = """
        SELECT string_agg(DISTINCT coalesce(host(client_addr), 'a local socket or another login'), ', ') FROM pg_stat_activity
        WHERE datname = current_database() AND application_name = current_setting('application_name') AND pid <> pg_backend_pid()
        """;

    /// <summary>Must run while this process has only one connection.</summary>
    /// <exception cref="StorageException">A silo runs, and the database is not compact yet.</exception>
    public static async Task RequireNoSilos(DbDataSource source, CancellationToken cancellation)
    {
        if (await Query(source, IsCompact, cancellation) is true) return;
        if (await Query(source, HasMembers, cancellation) is true && await Query(source, FindMembers, cancellation) is string members)
            throw new StorageException($"stop all silos first: the cluster has {members}. A silo that was killed counts for 70 s");
        if (await Query(source, FindSessions, cancellation) is string clients)
            throw new StorageException($"stop all silos first: some are connected to the database, from {clients}");
    }

    /// <summary>Compacts the database if that is due, in one transaction, and returns its layout.</summary>
    public static async Task<PostgreSqlLayout> Apply(
        DbDataSource source, Compaction when, Action<string>? onWait, CancellationToken cancellation)
    {
        // In this order, because another silo can compact an empty database and store the first block meanwhile.
        var isDue = when == Compaction.Now || (when == Compaction.IfEmpty && await Query(source, IsEmpty, cancellation) is true);
        if (!isDue && await Query(source, IsCompact, cancellation) is false) return PostgreSqlLayout.Plain;
        await new SchemaMigration(SqlDialect.PostgreSql, Component) { OnWait = onWait }.Apply(source, cancellation);
        return PostgreSqlLayout.Compact;
    }

    private static async Task<object?> Query(DbDataSource source, string sql, CancellationToken cancellation)
    {
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync(cancellation);
    }
}
