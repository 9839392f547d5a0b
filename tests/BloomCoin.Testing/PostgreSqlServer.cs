using System.Globalization;
using Npgsql;

namespace BloomCoin.Testing;

/// <summary>
/// A PostgreSQL server for one test assembly. BLOOM_TEST_POSTGRES can name an existing server: a connection string of a user that may create
/// databases. Otherwise the first use starts a server from the installed binaries.
/// </summary>
/// <remarks>To use it in xunit, add <c>[assembly: AssemblyFixture(typeof(PostgreSqlServer))]</c> and a constructor parameter.</remarks>
public sealed class PostgreSqlServer : IAsyncDisposable
{
    private const string Variable = "BLOOM_TEST_POSTGRES";

    /// <summary>Counts for all servers, because tests that listen to Npgsql's traces know their database only by its name.</summary>
    private static int _databases;

    private readonly Lazy<Task<PostgreSqlProcess?>> _process;
    private readonly string? _given = Environment.GetEnvironmentVariable(Variable);
    private bool _isPaused;

    public PostgreSqlServer()
        : this(durable: false)
    {
    }

    private PostgreSqlServer(bool durable) =>
        _process = new(async () => _given is null ? await PostgreSqlProcess.Start(durable) : null);

    private PostgreSqlServer(Func<Task<PostgreSqlProcess>> start) => (_given, _process) = (null, new(async () => await start()));

    /// <summary>Creates a server for measurements. As in production, it writes commits to the disk before it acknowledges them.</summary>
    public static PostgreSqlServer Durable() => new(durable: true);

    /// <summary>Creates a durable server whose databases can have the extension pg_stat_statements.</summary>
    public static PostgreSqlServer CountingStatements() =>
        new(() => PostgreSqlProcess.Start(durable: true, settings: "shared_preload_libraries = 'pg_stat_statements'"));

    /// <summary>Creates a server on a separate host, for clients in the same network.</summary>
    /// <param name="address">The host's address in a /24 network.</param>
    /// <param name="under">The command that runs programs on that host.</param>
    /// <param name="port">The port; null for a random one.</param>
    public static PostgreSqlServer On(string address, IReadOnlyList<string> under, int? port = null) =>
        new(() => PostgreSqlProcess.Start(durable: false, address, under, port));

    /// <summary>Creates a server for one test, which may change its settings, stop it or promote a standby. Its commits are durable, so they can wait for a standby.</summary>
    public static PostgreSqlServer Own(params string[] settings) => new(() => PostgreSqlProcess.Start(durable: true, settings: settings));

    /// <summary>Starts a standby of the server with this connection string, and returns the connection string of the same database there.</summary>
    public static async Task<(PostgreSqlServer Standby, string ConnectionString)> StandbyOf(
        string connectionString, params string[] settings)
    {
        var standby = new PostgreSqlServer(() => PostgreSqlProcess.Start(durable: true, primary: connectionString, settings: settings));
        var there = new NpgsqlConnectionStringBuilder((await standby._process.Value)!.ConnectionString);
        return (standby, new NpgsqlConnectionStringBuilder(connectionString) { Host = there.Host, Port = there.Port }.ToString());
    }

    /// <summary>Creates the role and the database that a connection string names.</summary>
    public async Task Make(string connectionString)
    {
        var wanted = new NpgsqlConnectionStringBuilder(connectionString);
        await using var source = NpgsqlDataSource.Create((await _process.Value)!.ConnectionString);
        foreach (var statement in new[] { $"CREATE ROLE {wanted.Username} LOGIN PASSWORD '{wanted.Password}'", $"CREATE DATABASE {wanted.Database} OWNER {wanted.Username}" })
        {
#pragma warning disable CA2100 // The names come from the test, and an identifier cannot be a parameter.
            await using var command = source.CreateCommand(statement);
#pragma warning restore CA2100
            await command.ExecuteNonQueryAsync();
        }
    }

    /// <summary>Creates an empty database.</summary>
    /// <returns>Its connection string.</returns>
    public Task<string> CreateDatabase() => Create("");

    /// <summary>Copies a database, which nobody may be using.</summary>
    /// <returns>The connection string of the copy.</returns>
    public Task<string> CopyDatabase(string connectionString) => Create($"TEMPLATE {new NpgsqlConnectionStringBuilder(connectionString).Database}");

    /// <summary>Pauses all processes of a server that this object has started. It answers nothing until <see cref="Continue"/>, and its connections stay open.</summary>
    public Task Pause() => Signal("STOP", isPaused: true);

    public Task Continue() => Signal("CONT", isPaused: false);

    /// <summary>Returns the processor time that a server which this object has started has used so far.</summary>
    public async Task<TimeSpan> GetProcessorTime() => (await _process.Value)!.GetProcessorTime();

    /// <summary>Returns the ids of the processes of a server that this object has started.</summary>
    public async Task<string[]> GetProcesses() => (await _process.Value)!.GetProcesses();

    public async ValueTask DisposeAsync()
    {
        if (_isPaused) await Continue();   // else it could not end
        if (OperatingSystem.IsLinux() && _process.IsValueCreated && await _process.Value is { } process)
            await process.DisposeAsync();
    }

    private async Task Signal(string signal, bool isPaused)
    {
        await (await _process.Value)!.Signal(signal);
        _isPaused = isPaused;
    }

    private async Task<string> Create(string options)
    {
        Needs.RequireTrait("PostgreSQL");
        var server = _given ?? (await _process.Value)!.ConnectionString;
        var name = string.Create(CultureInfo.InvariantCulture, $"bloom_test_{Environment.ProcessId}_{Interlocked.Increment(ref _databases)}");
        await using var source = NpgsqlDataSource.Create(server);
#pragma warning disable CA2100 // The names are generated here, and an identifier cannot be a parameter.
        await using var create = source.CreateCommand($"CREATE DATABASE {name} {options}");
#pragma warning restore CA2100
        await create.ExecuteNonQueryAsync();
        return new NpgsqlConnectionStringBuilder(server) { Database = name }.ToString();
    }
}
