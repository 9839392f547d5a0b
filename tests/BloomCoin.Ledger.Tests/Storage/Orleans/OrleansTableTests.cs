using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Orleans;

/// <summary>Runs the rules on SQLite.</summary>
public sealed class SqliteOrleansTableTests : OrleansTableRules
{
    private readonly string _directory = StoreFolder.Create("bloom-orleans-").FullName;

    protected override Task<ChainStorage> OpenEmpty() => ChainStorage.OpenSqlite(_directory);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }
}

/// <summary>Runs the rules on PostgreSQL.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class PostgreSqlOrleansTableTests(PostgreSqlServer server) : OrleansTableRules
{
    /// <summary>An empty database. Copying it takes less time than to run the scripts again for each test.</summary>
    private static Task<string>? _schema;

    protected override async Task<ChainStorage> OpenEmpty() =>
        await ChainStorage.OpenPostgreSql(await server.CopyDatabase(await (_schema ??= CreateSchema())));

    private async Task<string> CreateSchema()
    {
        var database = await server.CreateDatabase();
        await using (await ChainStorage.OpenPostgreSql(database)) return database;
    }
}
