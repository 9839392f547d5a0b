using System.Data.Common;
using Npgsql;

namespace BloomCoin.Ledger.Storage;

/// <summary>Keeps a node from beginning a second chain beside its own. By default, PostgreSQL chooses the schema by the login.</summary>
internal static class PostgreSqlSchemas
{
    /// <summary>The schemas that have a chain: the name, whether new tables go there, and whether it is on the search path.</summary>
    private const string SelectChains = """
        SELECT quote_ident(schemaname), schemaname IS NOT DISTINCT FROM current_schema(), schemaname = ANY (current_schemas(false))
        FROM pg_tables WHERE tablename = 'best_chain' ORDER BY 1
        """;

    /// <summary>Looks for a chain in another schema than the one in use, unless the connection string has chosen against it.</summary>
    /// <returns>A warning if both schemas have a chain, as when two nodes share the database; otherwise null.</returns>
    /// <exception cref="StorageException">Only the other schema has a chain.</exception>
    public static async Task<string?> Check(DbDataSource source, NpgsqlConnectionStringBuilder settings, CancellationToken cancellation)
    {
        var isNamed = !string.IsNullOrWhiteSpace(settings.SearchPath)
            || settings.Options?.Contains("search_path", StringComparison.OrdinalIgnoreCase) == true;
        string? own = null, other = null;
        await using var query = source.CreateCommand(SelectChains);
        await using var rows = await query.ExecuteReaderAsync(cancellation);
        while (await rows.ReadAsync(cancellation))
        {
            if (rows.GetBoolean(1)) own = rows.GetString(0);
            else if (!isNamed || rows.GetBoolean(2)) other ??= rows.GetString(0);
        }

        if (other is null) return null;
        return own is not null
            ? $"the schemas {own} and {other} both have a chain, and this login uses {own}: name the node's schema with Search Path in "
                + "Bloom:Storage:ConnectionString"
            : throw new StorageException($"the database has a chain in the schema {other}, and this login would begin a second one: set "
                + $"Search Path={other} in Bloom:Storage:ConnectionString, or name another schema there for another node. Behind a "
                + $"pooler, use ALTER ROLE ... SET search_path = {other}");
    }
}
