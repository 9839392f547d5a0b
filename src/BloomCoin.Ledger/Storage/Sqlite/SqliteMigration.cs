using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Storage;

/// <summary>Upgrades the files of a data folder together. If a script fails, the former release still opens all of them.</summary>
internal static class SqliteMigration
{
    /// <inheritdoc cref="SchemaMigration.Apply" path="/exception"/>
    public static async Task Apply(
        SqliteDataSource chain, SqliteDataSource mempool, SqliteDataSource orleans, Action<string>? onWait, CancellationToken cancellation)
    {
        using var sorting = new SqliteTempFolder(chain.Path);
        await using SqliteConnection first = chain.OpenConnection(), second = mempool.OpenConnection(), third = orleans.OpenConnection();
        await using var ofChain = await Begin(first, "chain");
        await using var ofMempool = await Begin(second, "mempool");
        await using var ofOrleans = await Begin(third, "orleans");

        // SQLite cannot commit several files with a write-ahead log at once. The chain goes first, because its commit needs the most room.
        foreach (var step in (SchemaMigration.Step[])[ofChain, ofMempool, ofOrleans])
            await step.Transaction.CommitAsync(CancellationToken.None);

        Task<SchemaMigration.Step> Begin(SqliteConnection connection, string component) =>
            new SchemaMigration(SqlDialect.Sqlite, component) { OnWait = onWait }.Begin(connection, cancellation);
    }
}
