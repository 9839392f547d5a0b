using System.Runtime.Versioning;
using Npgsql;

namespace BloomCoin.Node.Tests.Processes;

/// <summary>PgBouncer in front of all databases of a server.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class PgBouncer : IAsyncDisposable
{
    private const string Program = "/usr/sbin/pgbouncer";

    private readonly string _file = Path.GetTempFileName();
    private readonly int _port = ReservedPorts.Take();
    private readonly ClosedPort _nowhere = new();
    private readonly NpgsqlConnectionStringBuilder _server;
    private readonly string[] _settings;
    private readonly ChildProcess _process;

    private PgBouncer(string database, string[] settings)
    {
        (_server, _settings) = (new(database), settings);
        Configure(isServerUp: true);
        File.SetUnixFileMode(_file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead);   // for the user nobody
        _process = ChildProcess.StartCommand("pgbouncer", [Program, _file]);
    }

    /// <summary>Settings with which PgBouncer reports an outage, and its end, within seconds.</summary>
    public static string[] Impatient => ["pool_mode = transaction", "query_wait_timeout = 1", "server_login_retry = 1"];

    public static async Task<PgBouncer> Start(string database, params string[] settings)
    {
        Needs.RequireTrait("PgBouncer");
        if (!File.Exists(Program)) Assert.Skip(MissingTool.SkipReason("PgBouncer is not installed"));
        var pooler = new PgBouncer(database, settings);
        await Eventually.True("PgBouncer listens or ends", () =>
            pooler._process.HasExited || pooler._process.Errors.Any(line => line.Contains("process up", StringComparison.Ordinal)));
        Assert.False(pooler._process.HasExited, pooler._process.Everything);
        return pooler;
    }

    /// <summary>Returns the connection string that leads to a database through the pooler.</summary>
    public string To(string database) => new NpgsqlConnectionStringBuilder(database) { Host = "127.0.0.1", Port = _port }.ToString();

    /// <summary>Lets the pooler find its server, or a port that refuses connections.</summary>
    public Task SetServer(bool isUp)
    {
        Configure(isUp);
        return _process.HangUp();
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _nowhere.Dispose();
        File.Delete(_file);
    }

    private void Configure(bool isServerUp)
    {
        var server = isServerUp ? $"host={_server.Host} port={_server.Port}" : $"host=127.0.0.1 port={_nowhere.Number}";
        File.WriteAllLines(_file,
        [
            "[databases]", $"* = {server} user={_server.Username}",
            "[pgbouncer]", "listen_addr = 127.0.0.1", $"listen_port = {_port}", "unix_socket_dir =", "auth_type = any",
            Environment.IsPrivilegedProcess ? "user = nobody" : "", .. _settings,
        ]);
    }
}
