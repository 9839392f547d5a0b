using System.Text.RegularExpressions;
using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>Maintenance of a PostgreSQL database while silos use it.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed partial class BusyDatabaseTests(PostgreSqlServer server)
{
    private static readonly SchemaScript Script =
        new("next", 1, "001_next.sql", "ALTER TABLE entry ADD COLUMN note text; CREATE INDEX output_next ON output (amount)");

    [Theory]
    [InlineData("LOCK TABLE entry IN ACCESS SHARE MODE", "a session that has locked a table")]   // as pg_dump does
    [InlineData("SELECT pg_advisory_xact_lock(422809596781)", "another process that updates it")]
    public async Task A_migration_says_for_whom_it_waits_and_lets_blocks_be_stored_meanwhile(string statement, string whom)
    {
        var (database, chain) = (await server.CreateDatabase(), TestChain.New(4));
        await using var silo = await ChainStorage.OpenPostgreSql(database);
        await using var other = new NpgsqlConnection(database + ";Application Name=pg_dump");
        await other.OpenAsync();
        await Run(other, $"BEGIN; {statement}");
        await using var source = NpgsqlDataSource.Create(database);
        var said = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        var migration = new SchemaMigration(SqlDialect.PostgreSql, "next", [Script]) { OnWait = line => said.TrySetResult(line) };
        var applying = migration.Apply(source, default);

        Assert.True(await silo.Chain.Append(null, chain[..2]));
        var line = await said.Task.WaitAsync(Eventually.Limit);
        Assert.StartsWith(
            $"the update of the schema waits for {whom} (pid {other.ProcessID}, application pg_dump", line, StringComparison.Ordinal);
        Assert.True(await silo.Chain.Append(TestChain.Tip(chain[1]), chain[2..]));
        Assert.False(applying.IsCompleted);
        await Run(other, "COMMIT");
        await applying.WaitAsync(Eventually.Limit);
        await Run(other, "SELECT note FROM entry");
    }

    [Fact]
    public async Task The_manuals_change_of_the_password_can_be_completed_and_leaves_a_database_that_can_be_upgraded()
    {
        var (database, chain) = (await server.CreateDatabase(), TestChain.New(4));
        await using var administrator = new NpgsqlConnection(database);
        await administrator.OpenAsync();
        var login = $"{administrator.Database}_login";
        var steps = SqlBlock().Matches(await File.ReadAllTextAsync(RepositoryFile.Path("docs", "postgresql.md")))
            .Select(block => block.Groups["sql"].Value.Replace("bloomcoin", login, StringComparison.Ordinal)).ToList();
        await Run(administrator, $"CREATE ROLE {login} LOGIN; ALTER DATABASE {administrator.Database} OWNER TO {login}");
        await using (var old = await ChainStorage.OpenPostgreSql(As(login)))
        {
            await Run(administrator, steps[0]);
            Assert.True(await old.Chain.Append(null, chain[..2]));
        }

        await Run(administrator, steps[1]);

        await Assert.ThrowsAsync<StorageException>(() => ChainStorage.OpenPostgreSql(As(login)));
        await using var renewed = await ChainStorage.OpenPostgreSql(As($"{login}_2"));
        await new SchemaMigration(SqlDialect.PostgreSql, "next", [Script]).Apply(renewed.Orleans, default);
        Assert.True(await renewed.Chain.Append(TestChain.Tip(chain[1]), chain[2..]));

        string As(string user) => new NpgsqlConnectionStringBuilder(database) { Username = user }.ToString();
    }

    private static async Task Run(NpgsqlConnection connection, string sql)
    {
#pragma warning disable CA2100 // The statements are constants or come from the manual.
        await using var command = new NpgsqlCommand(sql, connection);
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync();
    }

    [GeneratedRegex("```sql\n(?<sql>[^`]*)```", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex SqlBlock();
}
