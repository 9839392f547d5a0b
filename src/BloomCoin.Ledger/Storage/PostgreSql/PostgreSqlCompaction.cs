using System.Data.Common;

namespace BloomCoin.Ledger.Storage;

/// <summary>Replaces the tables coin and history of sql/postgresql/chain by those of sql/postgresql/compact.</summary>
/// <remarks>A silo that still writes the old tables can store no block afterwards, because they are views, and ends.</remarks>
internal static class PostgreSqlCompaction
{
    /// <summary>An expression that is true in a compact database.</summary>
    public const string HasCompactTables = "to_regclass('maker') IS NOT NULL";

    private const string IsCompact = $"SELECT {HasCompactTables}";

    private const string IsEmpty = "SELECT hash IS NULL FROM tip";

    /// <summary>
    /// The silos of all clusters that are not dead (status 6). Nobody marks the last one dead if it is killed, so a silo counts only as
    /// long after its last sign of life as it does for other silos.
    /// </summary>
    private const string FindMembers = """
        SELECT string_agg(SiloName || ' at ' || Address, ', ' ORDER BY SiloName) FROM OrleansMembershipTable
        WHERE Status <> 6 AND IAmAliveTime > now() - interval '70 s'
        """;

    /// <summary>Compacts the database in one transaction, unless it is compact.</summary>
    /// <exception cref="StorageException">A silo may still write the old tables.</exception>
    public static async Task Apply(DbDataSource source, Action<string>? onWait, CancellationToken cancellation)
    {
        // In this order, because another silo can compact an empty database and store the first block meanwhile.
        if (await Query(source, IsEmpty, cancellation) is false && await Query(source, IsCompact, cancellation) is false
            && await Query(source, FindMembers, cancellation) is string members)
            throw new StorageException(
                $"stop all silos once, so that the database can be compacted: the cluster has {members}. A killed silo counts for 70 s");
        await new SchemaMigration(SqlDialect.PostgreSql, "compact") { OnWait = onWait }.Apply(source, cancellation);
    }

    private static async Task<object?> Query(DbDataSource source, string sql, CancellationToken cancellation)
    {
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync(cancellation);
    }
}
