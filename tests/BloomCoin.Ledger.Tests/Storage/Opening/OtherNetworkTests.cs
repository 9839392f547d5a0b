using System.Data.Common;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Opening;

/// <summary>The chain of another network is refused before its schema is changed, so that the older version that wrote it can still open it.</summary>
public sealed class OtherNetworkTests(PostgreSqlServer server)
{
    private const int OlderSchema = 7;

    [Fact]
    public async Task On_SQLite()
    {
        var folder = Directory.CreateTempSubdirectory("bloom-other-");
        await using (var older = SqliteDataSource.ForChain(Path.Combine(folder.FullName, "chain.db")))
        {
            await older.Create(CancellationToken.None);
            await WriteOlderChain(older, SqlDialect.Sqlite, "zeroblob({0})");
            await IsRefusedUnchanged(older, check => ChainStorage.OpenSqlite(folder.FullName, check));
        }

        folder.Delete(recursive: true);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task On_PostgreSQL()
    {
        var connectionString = await server.CreateDatabase();
        await using var older = NpgsqlDataSource.Create(connectionString);
        await WriteOlderChain(older, SqlDialect.PostgreSql, "decode(repeat('00', {0}), 'hex')");
        await IsRefusedUnchanged(older, check => ChainStorage.OpenPostgreSql(connectionString, check));
    }

    /// <summary>Creates an older schema with a genesis block whose hash is zero.</summary>
    private static async Task WriteOlderChain(DbDataSource source, SqlDialect dialect, string zeros)
    {
        var scripts = SchemaScript.ReadAll(dialect, "chain").Take(OlderSchema).ToList();
        await new SchemaMigration(dialect, "chain", scripts).Apply(source, CancellationToken.None);
        var (hash, header) = (zeros.Replace("{0}", "32", StringComparison.Ordinal), zeros.Replace("{0}", "92", StringComparison.Ordinal));
        await using var insert = source.CreateCommand(
            $"INSERT INTO header (id, hash, parent_id, height, work, bytes) VALUES (1, {hash}, NULL, 0, {hash}, {header}); INSERT INTO best_chain (height, header_id) VALUES (0, 1)");
        await insert.ExecuteNonQueryAsync();
    }

    private static async Task IsRefusedUnchanged(DbDataSource source, Func<Action<Hash256>, Task<ChainStorage>> open)
    {
        await Assert.ThrowsAsync<StorageException>(() => open(stored => throw new StorageException($"the genesis block is {stored}")));
        await using var count = source.CreateCommand("SELECT count(*) FROM schema_version");
        Assert.Equal(OlderSchema, Convert.ToInt32(await count.ExecuteScalarAsync(), CultureInfo.InvariantCulture));
    }
}
