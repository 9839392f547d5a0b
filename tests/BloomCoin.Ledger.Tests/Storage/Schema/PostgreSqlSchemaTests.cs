using System.Data.Common;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Schema;

/// <summary>Runs the rules on PostgreSQL.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class PostgreSqlSchemaTests(PostgreSqlServer server) : SchemaRules
{
    private string _connectionString = "";

    private protected override SqlDialect Dialect => SqlDialect.PostgreSql;

    public override async ValueTask InitializeAsync() => _connectionString = await server.CreateDatabase();

    public override ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected override DbDataSource Open() => NpgsqlDataSource.Create(_connectionString);
}
