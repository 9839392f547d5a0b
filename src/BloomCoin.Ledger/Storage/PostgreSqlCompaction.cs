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
/// <remarks>A silo reads the layout when it starts. One that has missed the change can store no block: its tables are views.</remarks>
internal static class PostgreSqlCompaction
{
    private const string Component = "compact";

    private const string IsCompact = "SELECT to_regclass('maker') IS NOT NULL";

    private const string IsEmpty = "SELECT hash IS NULL FROM tip";

    /// <summary>The sessions of silos have the same application name as this one.</summary>
    private const string FindSilos = """
        SELECT string_agg(DISTINCT coalesce(host(client_addr), 'a local socket or another login'), ', ') FROM pg_stat_activity
        WHERE datname = current_database() AND application_name = current_setting('application_name') AND pid <> pg_backend_pid()
        """;

    /// <summary>Must run while this process has only one connection.</summary>
    /// <exception cref="StorageException">A silo is connected, and the database is not compact yet.</exception>
    public static async Task RequireNoSilos(DbDataSource source, CancellationToken cancellation)
    {
        if (await Query(source, FindSilos, cancellation) is string silos && await Query(source, IsCompact, cancellation) is false)
            throw new StorageException($"stop all silos first: some are connected to the database, from {silos}");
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
