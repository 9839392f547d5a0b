using Npgsql;

namespace BloomCoin.Testing;

/// <summary>Runs statements on PostgreSQL as an administrator would, each time on a new connection.</summary>
public static class Sql
{
    /// <summary>Returns the first value of the result, if there is one.</summary>
    public static async Task<object?> Run(string database, string statements)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(statements);
        return await command.ExecuteScalarAsync();
    }
}
