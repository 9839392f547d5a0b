using Npgsql;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>Errors of the PostgreSQL connection at the start. They must never contain the password.</summary>
public sealed class PostgreSqlStartupErrorTests(PostgreSqlServer server)
{
    private const string Password = "s3cret-of-the-node";

    [Fact]
    public async Task An_unreachable_server_is_reported_with_its_address()
    {
        using var nobody = new ClosedPort();
        var line = await Fail($"Host=127.0.0.1;Port={nobody.Number};Database=bloom;Username=bloom;Password={Password}");
        Assert.StartsWith($"PostgreSQL at {nobody} cannot be reached: ", line, StringComparison.Ordinal);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_wrong_password_is_reported_without_showing_it()
    {
        await using var login = await PasswordLogin.Create(await server.CreateDatabase());
        var line = await Fail(login.ConnectionString(Password));
        Assert.EndsWith($"refuses: password authentication failed for user \"{login.User}\"", line, StringComparison.Ordinal);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task An_unknown_database_is_reported()
    {
        var unknown = new NpgsqlConnectionStringBuilder(await server.CreateDatabase()) { Database = "bloom_nowhere" };
        unknown.Password ??= Password;
        var line = await Fail(unknown.ToString());
        Assert.Equal($"PostgreSQL at {unknown.Host}:{unknown.Port} refuses: database \"bloom_nowhere\" does not exist", line);
    }

    [Theory]
    [InlineData($"db.example.org/{Password}")]
    [InlineData($"Host=127.0.0.1;Pass word={Password}")]
    [InlineData($"Host=127.0.0.1;Port={Password}")]
    public async Task An_invalid_connection_string_is_reported_without_showing_it(string connectionString) =>
        Assert.StartsWith("the PostgreSQL connection string cannot be read: ", await Fail(connectionString), StringComparison.Ordinal);

    [Fact]
    public async Task A_missing_connection_string_is_reported()
    {
        var line = Assert.Single(await FailingStart.Run("--Bloom:Storage:Provider=PostgreSql"));
        Assert.StartsWith("Bloom:Storage:ConnectionString is not set, but Provider = PostgreSql requires it; accepted: ", line,
            StringComparison.Ordinal);
    }

    private static async Task<string> Fail(string connectionString)
    {
        var line = Assert.Single(await FailingStart.Run("--Bloom:Storage:Provider=PostgreSql",
            $"--Bloom:Storage:ConnectionString={connectionString}"));
        Assert.DoesNotContain(Password, line, StringComparison.Ordinal);
        return line;
    }
}
