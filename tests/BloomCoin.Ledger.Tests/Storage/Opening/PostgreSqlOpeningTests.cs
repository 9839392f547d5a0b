using System.Net;
using System.Net.Sockets;
using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Peering;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Opening;

/// <summary>The errors when PostgreSQL cannot be opened, and when it fails later.</summary>
public sealed class PostgreSqlOpeningTests(PostgreSqlServer server)
{
    [Fact]
    public async Task The_error_for_an_unreachable_server_names_host_and_port_but_not_the_password()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);   // bound but not listening: connections are refused, and no other process can take the port
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)closed.LocalEndPoint!).Port;

        var refusal = await Assert.ThrowsAsync<StorageException>(
            () => ChainStorage.OpenPostgreSql($"Host=127.0.0.1;Port={port};Username=bloom;Password=open-sesame"));

        Assert.StartsWith($"PostgreSQL at 127.0.0.1:{port} cannot be reached: ", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("open-sesame", refusal.ToString(), StringComparison.Ordinal);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task The_error_quotes_the_message_of_a_server_that_refuses_the_connection()
    {
        var settings = new NpgsqlConnectionStringBuilder(await server.CreateDatabase()) { Database = "nowhere" };

        var refusal = await Assert.ThrowsAsync<StorageException>(() => ChainStorage.OpenPostgreSql(settings.ToString()));

        Assert.Equal($"PostgreSQL at {settings.Host}:{settings.Port} refuses: database \"nowhere\" does not exist", refusal.Message);
    }

    [Theory, InlineData("Host=db;Password=open-sesame;now=1"), InlineData("Host=db;Password=a;sesame"), InlineData("Host=db;Port=sesame")]
    public async Task A_malformed_connection_string_is_rejected_without_quoting_it(string connectionString)
    {
        var refusal = await Assert.ThrowsAsync<StorageException>(() => ChainStorage.OpenPostgreSql(connectionString));

        Assert.StartsWith("the PostgreSQL connection string cannot be read", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", refusal.ToString(), StringComparison.Ordinal);
    }

    [Theory, InlineData("Database=bloom"), InlineData("Host="), InlineData("Host=db,")]
    [InlineData("Host=db;Minimum Pool Size=9;Maximum Pool Size=1")]
    public async Task A_connection_string_that_cannot_be_used_is_rejected_in_one_line(string connectionString)
    {
        var refusal = await Assert.ThrowsAsync<StorageException>(() => ChainStorage.OpenPostgreSql($"{connectionString};Password=sesame"));

        Assert.StartsWith("the PostgreSQL connection string ", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", refusal.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 64, GssEncryptionMode.Disable)]
    [InlineData("MaxAutoPrepare=0;GssEncryptionMode=Prefer", 0, GssEncryptionMode.Prefer)]
    [InlineData("max auto prepare=0", 0, GssEncryptionMode.Disable)]
    [InlineData("Auto Prepare Min Usages=2", 64, GssEncryptionMode.Disable)]
    [Trait("Needs", "PostgreSQL")]
    public async Task A_default_applies_unless_the_setting_is_given_in_any_spelling(string given, int prepared, GssEncryptionMode gss)
    {
        await using var storage = await ChainStorage.OpenPostgreSql($"{await server.CreateDatabase()};{given}");

        var used = new NpgsqlConnectionStringBuilder(storage.Orleans.ConnectionString);
        Assert.Equal((prepared, gss), (used.MaxAutoPrepare, used.GssEncryptionMode));
    }

    [Fact, Trait("Needs", "PostgreSQL")]   // Orleans logs the data source's connection string
    public async Task The_data_source_does_not_reveal_the_password()
    {
        var settings = new NpgsqlConnectionStringBuilder(await server.CreateDatabase()) { Password = "open-sesame" };
        await using var storage = await ChainStorage.OpenPostgreSql(settings.ToString());

        Assert.DoesNotContain("open-sesame", storage.Orleans.ConnectionString, StringComparison.Ordinal);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_lost_connection_is_transient_and_the_next_call_opens_a_new_one()
    {
        var chain = TestChain.New(10);
        var connectionString = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString + ";Maximum Pool Size=1;Application Name=victim");
        await storage.Chain.Append(null, chain[..5]);
        await using var killer = NpgsqlDataSource.Create(connectionString);
        await using var kill = killer.CreateCommand(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'victim' AND datname = current_database()");
        await kill.ExecuteNonQueryAsync();

        var failure = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.Append(TestChain.Tip(chain[4]), chain[5..]));

        Assert.True(failure.IsTransient);
        Assert.True(await storage.Chain.Append(TestChain.Tip(chain[4]), chain[5..]));
        Assert.Equal(TestChain.Tip(chain[9]), await Consistency.Check(storage.Chain));
    }

    [Theory]   // postgresql.org/docs/current/errcodes-appendix.html
    [InlineData("53100", false), InlineData("53200", false), InlineData("53300", true), InlineData("57P01", true), InlineData("40P01", true), InlineData("23505", false)]
    public void A_full_disk_is_not_transient_and_a_restart_is(string state, bool transient) =>
        Assert.Equal(transient, PostgreSqlFailure.Wrap(new PostgresException("x", "ERROR", "ERROR", state)).IsTransient);

    [Theory, InlineData("exec_bind_message", true), InlineData(null, false)]
    public void The_statement_of_another_session_is_no_outage_although_a_pooler_reports_outages_with_its_code(string? routine, bool isOther)
    {
        var failure = PostgreSqlFailure.Wrap(new PostgresException("x", "ERROR", "ERROR", "08P01", routine: routine));
        Assert.Equal((isOther, !isOther), (failure.Message.Contains("Max Auto Prepare=0", StringComparison.Ordinal), failure.IsTransient));
    }

    [Fact]
    public void A_failure_names_what_Npgsql_says_only_in_its_inner_exceptions()
    {
        var full = new PostgresException("sorry, too many clients already", "FATAL", "FATAL", "53300");
        var refused = new NpgsqlException("Failed to connect to 10.0.0.5:5432", new SocketException((int)SocketError.ConnectionRefused));
        var failure = PostgreSqlFailure.Wrap(new NpgsqlException("Unable to connect to a suitable host.", new AggregateException(full, refused)));

        Assert.Equal(
            "the database does not answer: Unable to connect to a suitable host: sorry, too many clients already; Failed to connect to 10.0.0.5:5432: Connection refused",
            failure.Message);
        Assert.Equal(ConditionKind.DatabaseUnavailable, failure.Condition);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Processes_that_start_together_on_a_new_database_can_all_open_it()
    {
        var connectionString = await server.CreateDatabase();

        var results = await Task.WhenAll(Enumerable.Range(0, 4)
            .Select(_ => ChildProcess.Run("BloomCoin.Ledger.Tests", OpeningProcess.Argument, "postgresql", connectionString)));

        Assert.All(results, result => Assert.Equal((0, "open"), result));
    }
}
