using BloomCoin.Testing.Peers;
using Npgsql;

namespace BloomCoin.Testing;

/// <summary>A PostgreSQL primary with a synchronous standby, and a link between them that a test can cut.</summary>
public sealed class SynchronousPair : IAsyncDisposable
{
    private const string CancelWaits = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

    private readonly PostgreSqlServer _primary = PostgreSqlServer.Own();
    private readonly Link _link;
    private PostgreSqlServer? _standby;
    private bool _hasPrimary = true;

    private SynchronousPair() => _link = new Link(() => new NpgsqlConnectionStringBuilder(Primary).Port);

    /// <summary>The connection string of an empty database on the primary.</summary>
    public string Primary { get; private set; } = "";

    /// <summary>The connection string of that database on the standby.</summary>
    public string Standby { get; private set; } = "";

    /// <summary>A connection string with both hosts, which leads to whichever is the primary.</summary>
    public string Both => $"{Primary};Host={HostOf(Primary)},{HostOf(Standby)};Target Session Attributes=primary";

    public static async Task<SynchronousPair> Start()
    {
        var pair = new SynchronousPair();
        pair.Primary = await pair._primary.CreateDatabase();
        (pair._standby, pair.Standby) = await PostgreSqlServer.StandbyOf($"{pair.Primary};Port={pair._link.Address.Split(':')[1]}");
        await Sql.Run(pair.Primary, "ALTER SYSTEM SET synchronous_standby_names = '*'");
        await Eventually.True("the standby is synchronous", async () => await Sql.Run(
            pair.Primary, "SELECT pg_reload_conf() AND EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')") is true);
        return pair;
    }

    /// <summary>Lets the log pass to the standby, or holds it back so that commits wait.</summary>
    public void SetLink(bool isUp) => _link.Set(isUp);

    /// <summary>Cancels every wait for the standby, as a timeout does, until a condition holds.</summary>
    public Task CancelWaitsUntil(string what, Func<Task<bool>> condition) => Eventually.True(what, async () =>
    {
        await Sql.Run(Primary, CancelWaits);
        return await condition();
    });

    /// <summary>Returns how a call fails whose waits for the standby are cancelled; null if it succeeds.</summary>
    public async Task<Exception?> CancelWaitsOf(Task call)
    {
        await CancelWaitsUntil("the call ends", () => Task.FromResult(call.IsCompleted));
        return call.Exception?.InnerException;
    }

    /// <summary>Stops the primary and promotes the standby. What the link has held back is lost.</summary>
    public async Task FailOver()
    {
        await StopPrimary();
        await Sql.Run(Standby, "SELECT pg_promote()");
    }

    public async ValueTask DisposeAsync()
    {
        await StopPrimary();
        if (_standby is not null) await _standby.DisposeAsync();
    }

    private static string HostOf(string database) => $"127.0.0.1:{new NpgsqlConnectionStringBuilder(database).Port}";

    private async Task StopPrimary()
    {
        if (!_hasPrimary) return;
        _hasPrimary = false;
        await _link.DisposeAsync();   // the primary would wait for the standby before it stops
        await _primary.DisposeAsync();
    }
}
