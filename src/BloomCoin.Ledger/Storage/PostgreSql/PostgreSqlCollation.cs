using System.Data.Common;
using Npgsql;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// Orders the text keys by their bytes, in a component that earlier versions need not know. An operator's view of a key is in the way. The
/// node works without the change, so the next start tries again.
/// </summary>
internal static class PostgreSqlCollation
{
    /// <summary>
    /// Names what uses a column that the script alters, except what PostgreSQL rebuilds. The script would find that out only after it has
    /// waited for its locks, as for a whole backup.
    /// </summary>
    private const string FindObstacles = """
        SELECT DISTINCT pg_describe_object(classid, objid, objsubid) || ' depends on column ' || name
        FROM unnest(ARRAY[
            'ban.address', 'reputation.address', 'writer.name', 'schema_version.component', 'orleansquery.querykey',
            'orleansmembershipversiontable.deploymentid', 'orleansmembershiptable.deploymentid', 'orleansmembershiptable.address',
            'orleansstorage.graintypestring', 'orleansstorage.grainidextensionstring', 'orleansstorage.serviceid',
            'orleansreminderstable.serviceid', 'orleansreminderstable.grainid', 'orleansreminderstable.remindername']) AS name
        JOIN pg_attribute ON attrelid = to_regclass(split_part(name, '.', 1)) AND attname = split_part(name, '.', 2)
        JOIN pg_depend ON (refclassid, refobjid, refobjsubid) = ('pg_class'::regclass, attrelid, attnum)
        WHERE classid = ANY ('{pg_rewrite, pg_trigger, pg_policy, pg_proc, pg_publication_rel}'::regclass[])
            AND NOT EXISTS (SELECT FROM schema_version WHERE component = 'collation')
        """;

    public static async Task Apply(DbDataSource source, Action<string>? onWait, CancellationToken cancellation)
    {
        if (await TryApply(source, onWait, cancellation) is { } obstacle)
            onWait?.Invoke($"the keys of the database still depend on the system's order of text: {obstacle}. Drop that for one start");
    }

    private static async Task<string?> TryApply(DbDataSource source, Action<string>? onWait, CancellationToken cancellation)
    {
        await using (var connection = await source.OpenConnectionAsync(cancellation))
        {
            var db = new StoreSession(connection, cancellation);
            if (await db.All(FindObstacles, row => row.GetString(0)) is [_, ..] obstacles) return string.Join("; ", obstacles);
        }

        try
        {
            await new SchemaMigration(SqlDialect.PostgreSql, "collation") { OnWait = onWait }.Apply(source, cancellation);
            return null;
        }
        catch (SchemaException e) when (e.InnerException is PostgresException { SqlState: PostgresErrorCodes.FeatureNotSupported })
        {
            return e.Message;
        }
    }
}
