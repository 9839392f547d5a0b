using System.Data.Common;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Schema;

/// <summary>Runs the rules on SQLite.</summary>
public sealed class SqliteSchemaTests : SchemaRules
{
    private readonly string _directory = StoreFolder.Create("bloom-schema-").FullName;

    private protected override SqlDialect Dialect => SqlDialect.Sqlite;

    public override async ValueTask InitializeAsync()
    {
        await using var source = (SqliteDataSource)Open();
        await source.Create(TestContext.Current.CancellationToken);
    }

    public override ValueTask DisposeAsync()
    {
        Directory.Delete(_directory, recursive: true);
        return ValueTask.CompletedTask;
    }

    protected override DbDataSource Open() => SqliteDataSource.ForChain(Path.Combine(_directory, "test.db"));
}
