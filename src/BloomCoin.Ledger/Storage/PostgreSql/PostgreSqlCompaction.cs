using System.Data.Common;

namespace BloomCoin.Ledger.Storage;

/// <summary>Replaces the tables coin and history of sql/postgresql/chain by those of sql/postgresql/compact.</summary>
/// <remarks>These scripts change what a row means, so they run only while no silo does.</remarks>
internal static class PostgreSqlCompaction
{
    /// <summary>An expression that is true in a compact database.</summary>
    public const string HasCompactTables = "to_regclass('maker') IS NOT NULL";

    /// <summary>Whether the last script has run. No silo of a version without it can read what the later ones write.</summary>
    private const string IsCurrent = "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass('output') AND attname = 'data')";

    private const string IsEmpty = "SELECT hash IS NULL FROM tip";

    /// <summary>
    /// The silos of all clusters that are not dead (status 6). Nobody marks the last one dead if it is killed, so a silo counts only as
    /// long after its last sign of life as it does for other silos.
    /// </summary>
    private const string FindMembers = """
        SELECT string_agg(SiloName || ' at ' || Address, ', ' ORDER BY SiloName) FROM OrleansMembershipTable
        WHERE Status <> 6 AND IAmAliveTime > now() - interval '70 s'
        """;

    /// <summary>Runs the scripts that the database lacks.</summary>
    /// <exception cref="StorageException">A silo may still use the old layout.</exception>
    public static async Task Apply(DbDataSource source, Action<string>? onWait, CancellationToken cancellation)
    {
        // In this order, because another new silo can run the scripts and join meanwhile.
        if (await Query(source, FindMembers, cancellation) is string members && await Query(source, IsEmpty, cancellation) is false
            && await Query(source, IsCurrent, cancellation) is false)
            throw new StorageException(
                $"stop all silos once, so that the database can be migrated: the cluster has {members}. A killed silo counts for 70 s");
        await new SchemaMigration(SqlDialect.PostgreSql, "compact") { OnWait = onWait }.Apply(source, cancellation);
    }

    private static async Task<object?> Query(DbDataSource source, string sql, CancellationToken cancellation)
    {
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync(cancellation);
    }
}
