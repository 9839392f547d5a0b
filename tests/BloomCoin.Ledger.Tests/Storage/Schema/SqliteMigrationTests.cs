using BloomCoin.Ledger.Tests.Storage.Opening;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Ledger.Tests.Storage.Schema;

/// <summary>The upgrade of a data folder that 0.14.0 has written.</summary>
public sealed class SqliteMigrationTests : IDisposable
{
    /// <summary>The scripts that 0.14.0 has for the chain. One of the later ones builds an index of all unspent outputs.</summary>
    private static readonly SchemaScript[] Former = [.. SchemaScript.ReadAll(SqlDialect.Sqlite, "chain").Take(14)];

    private readonly DirectoryInfo _data = StoreFolder.Create("bloom-migration-"), _temp = StoreFolder.Create("bloom-temp-");

    public void Dispose()
    {
        _data.Delete(recursive: true);
        _temp.Delete(recursive: true);
    }

    [Theory]
    [InlineData("chain.db", "ALTER TABLE output ADD COLUMN data BLOB", "016_data.sql failed")]
    [InlineData("orleans.db", "CREATE TABLE OrleansStorage (id INTEGER)", "003_storage.sql failed")]
    public async Task After_a_failure_in_any_file_the_former_release_still_opens_the_chain(string file, string obstacle, string said)
    {
        await OpenAsFormerRelease();
        await Run(file, obstacle);

        var failure = await Assert.ThrowsAnyAsync<StorageException>(() => ChainStorage.OpenSqlite(_data.FullName));

        Assert.Contains(said, failure.Message, StringComparison.Ordinal);
        await OpenAsFormerRelease();
        Assert.Equal(0L, await Run("chain.db", "SELECT count(*) FROM sqlite_master WHERE name = 'signer_record'"));
    }

    /// <summary>SQLite deletes a temporary file at once, so only the folder's time shows that there was one.</summary>
    [Fact, NeedsLinux("the variable SQLITE_TMPDIR")]
    public async Task An_index_that_does_not_fit_into_memory_is_not_sorted_in_the_temporary_folder()
    {
        await OpenAsFormerRelease();
        await Run("chain.db", """
            WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < 300000)
            INSERT INTO output (id, position, owner_id, amount, height, is_coinbase) SELECT id, 1, id, id << 40, 1, 0 FROM n
            """);
        _temp.LastWriteTimeUtc = DateTime.UnixEpoch;

        await using var opening = ChildProcess.Start(
            "BloomCoin.Ledger.Tests", [OpeningProcess.Argument, "sqlite", _data.FullName], environment: [("SQLITE_TMPDIR", _temp.FullName)]);

        Assert.Equal((0, "open"), await opening.ExitAndLines());
        Assert.Equal(DateTime.UnixEpoch, Directory.GetLastWriteTimeUtc(_temp.FullName));
    }

    private async Task OpenAsFormerRelease()
    {
        await using var chain = SqliteDataSource.ForChain(Path.Combine(_data.FullName, "chain.db"));
        await chain.Create(CancellationToken.None);
        await new SchemaMigration(SqlDialect.Sqlite, "chain", Former).Apply(chain, CancellationToken.None);
    }

    private async Task<object?> Run(string file, string sql)
    {
        await using var source = SqliteDataSource.ForChain(Path.Combine(_data.FullName, file));
        await source.Create(CancellationToken.None);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }
}
