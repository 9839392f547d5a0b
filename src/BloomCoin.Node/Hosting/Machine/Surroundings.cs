using System.Data.Common;
using System.Net;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Node.Configuration;
using BloomCoin.Web.Limits;
using Npgsql;

namespace BloomCoin.Node.Hosting;

/// <summary>The limits that others set for a silo. It compares its own bounds with them when it starts.</summary>
/// <param name="OpenFiles">The most open files and sockets; null if unknown.</param>
/// <param name="Memory">The memory of the container or machine, in bytes.</param>
/// <param name="Database">Null on SQLite.</param>
internal sealed record Surroundings(long? OpenFiles, long Memory, DatabaseLimit? Database = null)
{
    /// <summary>The files of the runtime, and the connections to the database and to other silos.</summary>
    private const int OwnFiles = 600;

    /// <summary>The runtime and the blocks that a silo may hold (docs/limits.md) can fill this by themselves.</summary>
    private const long LeastMemory = 512 << 20;

    public static Surroundings OfProcess() => new(ProcessMetrics.OpenFilesLimit(), ProcessMetrics.MemoryLimit());

    /// <summary>Returns a line for each limit that the silo can exceed within its own bounds.</summary>
    public IEnumerable<string> FindShortages(SiloRoles roles, GatewayOptions gateway, HttpOptions http)
    {
        var outbound = (gateway.MaxPeers ?? GatewayOptions.MaxPeersWhenSealed) + gateway.PoolSize;
        var peers = roles.HasFlag(SiloRoles.Gateway) ? gateway.MaxConnections + outbound : 0;
        var isOneAddress =
            IPAddress.IsLoopback(EndpointAttribute.Parse(http.Listen).Address) && http is { TrustedProxies: [], Entrance: null };
        var (streams, waiting) = isOneAddress
            ? (Math.Min(http.MaxStreams, http.MaxStreamsPerAddress), WaitingRequests.LimitPerCaller)
            : (http.MaxStreams, WaitingRequests.Limit);
        var files = OwnFiles + peers + streams + waiting;
        if (files > OpenFiles)
        {
            yield return $"the process may open {OpenFiles} files, and needs up to {files} for Bloom:Gateway:MaxConnections, "
                + $"Bloom:Http:MaxStreams and {waiting} waiting requests: raise LimitNOFILE or ulimit -Hn";
        }

        if (Memory < LeastMemory)
            yield return $"the process may use {Memory >> 20} MiB of memory: give it at least {LeastMemory >> 20} MiB";
        if (Database is not { } database) yield break;
        var connections = database.Silos * database.PoolSize;
        var need = $"the silos open up to {connections} connections "
            + $"({database.Silos} x Maximum Pool Size in Bloom:Storage:ConnectionString)";
        if (database.IsPooled && connections > DatabaseLimit.PgBouncerDefault)
            yield return $"{need} to a pooler: in session mode, PgBouncer's default_pool_size must be as high";
        if (!database.IsPooled && connections > database.Connections)
            yield return $"{need}, and {database.Setting} leaves them {database.Connections}";
    }
}

/// <summary>The connections that PostgreSQL allows, and those that the silos want.</summary>
/// <param name="Setting">The lowest of PostgreSQL's limits.</param>
/// <param name="Connections">The connections that it allows.</param>
/// <param name="IsPooled">Whether a pooler such as PgBouncer is in between, whose own limit only its administrator can read.</param>
/// <param name="Silos">The running silos, including this one.</param>
/// <param name="PoolSize">The most connections of this silo, and presumably of each other one.</param>
internal sealed record DatabaseLimit(string Setting, int Connections, bool IsPooled, int Silos, int PoolSize)
{
    public const int PgBouncerDefault = 20;

    private const string SelectLowest = """
        SELECT *, pg_backend_pid() FROM (VALUES
            ('max_connections', current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int),
            ('the CONNECTION LIMIT of the database', (SELECT datconnlimit FROM pg_database WHERE datname = current_database())),
            ('the CONNECTION LIMIT of the login', (SELECT rolconnlimit FROM pg_roles WHERE rolname = session_user))
        ) AS limits (setting, connections) WHERE connections >= 0 ORDER BY connections LIMIT 1
        """;

    public static async Task<DatabaseLimit> Read(DbDataSource database, int silos)
    {
        await using var connection = (NpgsqlConnection)await database.OpenConnectionAsync();
        await using var query = new NpgsqlCommand(SelectLowest, connection);
        await using var row = await query.ExecuteReaderAsync();
        await row.ReadAsync();
        var isPooled = row.GetInt32(2) != connection.ProcessID;   // a pooler greets with a process id of its own
        var poolSize = new NpgsqlConnectionStringBuilder(database.ConnectionString).MaxPoolSize;
        return new(row.GetString(0), row.GetInt32(1), isPooled, silos, poolSize);
    }
}
