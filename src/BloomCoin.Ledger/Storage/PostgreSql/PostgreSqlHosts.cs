using System.Data.Common;
using System.Net.Sockets;
using BloomCoin.Peering;
using Npgsql;

namespace BloomCoin.Ledger.Storage;

/// <summary>Opens connections to the primary among the hosts of a connection string.</summary>
/// <remarks>
/// <para>
/// If there are several hosts, each is asked every two seconds whether it is a primary, and for its timeline. A promoted standby starts a new timeline, so of two
/// primaries the one on the older timeline was replaced and has come back. It is never used again, because what is written to it would be lost.
/// </para>
/// <para>
/// Npgsql could choose the host too. But it prefers the first host of the list, even if that is an old primary, and avoids a host for ten seconds after one statement
/// that took too long.
/// </para>
/// </remarks>
internal sealed class PostgreSqlHosts : DbDataSource
{
    /// <summary>The time between two rounds of questions, and the longest wait for the answers.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly Host[] _hosts;
    private readonly PeriodicTimer _timer = new(Period);

    private volatile Host _primary;
    private Task _followingName = Task.CompletedTask;

    /// <summary>The newest timeline that was used, as eight hexadecimal digits; empty before the first.</summary>
    private string _timeline = "";

    public PostgreSqlHosts(NpgsqlConnectionStringBuilder settings)
    {
        _hosts = [.. settings.Host!.Split(',', StringSplitOptions.TrimEntries).Select(host => new Host(host, settings))];
        _primary = _hosts[0];
        Readers = new ReaderQueue(settings.MaxPoolSize);
    }

    /// <summary>Divides the connections between readers and writers.</summary>
    public ReaderQueue Readers { get; }

    /// <summary>The host in use and its port.</summary>
    public string Primary => _primary.Name;

    /// <summary>All hosts and their ports.</summary>
    public string Names => string.Join(", ", _hosts.Select(host => host.Name));

    public override string ConnectionString => _primary.Connections.ConnectionString;

    /// <summary>Finds the primary, and follows it from then on. Does nothing if there is only one host.</summary>
    /// <remarks>While no primary has answered, a slow host gets the timeouts of the connection string, as a single host does.</remarks>
    /// <exception cref="NpgsqlException">No host is a primary.</exception>
    public async Task Start()
    {
        if (_hosts.Length == 1) return;
        var isChosen = await Choose();
        while (!isChosen && _hosts.Any(host => host.IsLate))
        {
            await Task.WhenAll(_hosts.Where(host => host.IsLate).Select(host => host.AwaitAnswer()));
            isChosen = UseNewest();
        }

        if (!isChosen)
        {
            var states = $"no host is a primary: {string.Join("; ", _hosts.Select(host => host.State))}";
            throw new NpgsqlException(states, new TimeoutException(states));   // the inner exception says that it may be one later
        }

        _ = Follow();
    }

    /// <summary>Asks all hosts, and uses the primary of the newest timeline from then on.</summary>
    /// <returns>False if there is no primary of the last timeline or a newer one. The last one stays in use then.</returns>
    public async Task<bool> Choose()
    {
        await Task.WhenAll(_hosts.Select(host => host.Ask()));
        return UseNewest();
    }

    /// <summary>Checks whether the name of the only host has moved to a promoted standby. Call it every few seconds.</summary>
    public Task FollowName() =>
        _hosts.Length == 1 && _followingName.IsCompleted ? _followingName = ReplaceIfMoved(_primary) : Task.CompletedTask;

    /// <summary>Runs a call on a connection to the primary.</summary>
    /// <exception cref="ChainStoreException">
    /// The call has failed, no standby has confirmed its commit, or another server has become the primary meanwhile.
    /// </exception>
    public async Task<T> Run<T>(Func<StoreSession, Task<T>> call, CancellationToken cancellation)
    {
        var host = _primary;
        var replaced = host.Replaced;
        var running = Call();

        // The call is left to its timeout. To cancel it, Npgsql would connect to the server that does not answer.
        if (await Task.WhenAny(running, replaced) == running) return await running;
        throw PostgreSqlFailure.Wrap(new TimeoutException($"another server has replaced the primary at {host.Name}"));

        async Task<T> Call()
        {
            try
            {
                await using var connection = await host.Connections.OpenConnectionAsync(cancellation);
                var isUnconfirmed = false;
                connection.Notice += (_, sent) => isUnconfirmed |= PostgreSqlFailure.IsCancelledWait(sent.Notice);
                var result = await call(new StoreSession(connection, cancellation));
                return isUnconfirmed ? throw PostgreSqlFailure.Unconfirmed() : result;
            }
            catch (Exception e) when (PostgreSqlFailure.IsOne(e))
            {
                // Open connections would stay read-only after the host's name has moved to the primary, or the setting is gone.
                if (e is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction }) host.Connections.Clear();
                throw PostgreSqlFailure.Wrap(e);
            }
        }
    }

    protected override DbConnection CreateDbConnection() => _primary.Connections.CreateConnection();

    protected override void Dispose(bool disposing)
    {
        _timer.Dispose();
        Readers.Dispose();
        foreach (var host in _hosts) host.Connections.Dispose();
        base.Dispose(disposing);
    }

    protected override async ValueTask DisposeAsyncCore()
    {
        _timer.Dispose();
        foreach (var host in _hosts) await host.Connections.DisposeAsync();
        await base.DisposeAsyncCore();
    }

    private bool UseNewest()
    {
        var newest = _hosts.Where(host => host.Timeline is not null)
            .OrderByDescending(host => host.Timeline, StringComparer.Ordinal).ThenByDescending(host => host == _primary).FirstOrDefault();
        if (newest is null || string.CompareOrdinal(newest.Timeline, _timeline) < 0) return false;
        Use(newest);
        return true;
    }

    private void Use(Host host)
    {
        (var former, _primary, _timeline) = (_primary, host, host.Timeline!);
        if (former != host) former.Abandon();
    }

    /// <summary>Replaces all connections if a new one finds a newer timeline. The open ones may lead to the former primary.</summary>
    private async Task ReplaceIfMoved(Host host)
    {
        await host.Ask();
        if (_timeline.Length == 0 || !(host.IsLate || IsNewer(host)))
        {
            _timeline = host.Timeline ?? _timeline;
            return;
        }

        var fresh = host.Reopen();
        await fresh.Ask();
        if (IsNewer(fresh)) Use(_hosts[0] = fresh);
        else await fresh.Connections.DisposeAsync();

        bool IsNewer(Host asked) => string.CompareOrdinal(asked.Timeline, _timeline) > 0;
    }

    private async Task Follow()
    {
        while (await _timer.WaitForNextTickAsync()) await Choose();
    }

    private sealed class Host
    {
        /// <summary>The timeline is the first eight digits of the name of the current log file, which only a primary has.</summary>
        private const string ReadTimeline = "SELECT CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END";

        private readonly NpgsqlConnectionStringBuilder _settings;

        /// <summary>The last question. A server that hangs is not asked again until it has answered or the connection has failed.</summary>
        private Task<string?> _question = Task.FromResult<string?>(null);

        private TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Host(string name, NpgsqlConnectionStringBuilder settings)
        {
            var own = new NpgsqlConnectionStringBuilder(settings.ToString()) { Host = name, TargetSessionAttributes = null, LoadBalanceHosts = false };
            (Name, Connections) = (name.Contains(':', StringComparison.Ordinal) ? name : $"{name}:{settings.Port}", NpgsqlDataSource.Create(own));
            _settings = own;
        }

        public string Name { get; }

        public NpgsqlDataSource Connections { get; }

        /// <summary>The timeline according to the last answer; null if the host is not a primary or did not answer.</summary>
        public string? Timeline { get; private set; }

        /// <summary>The last answer in words.</summary>
        public string State { get; private set; } = "";

        /// <summary>Whether the last wait ended before the question was answered or had failed.</summary>
        public bool IsLate { get; private set; }

        /// <summary>Completes when another host takes over from this one.</summary>
        public Task Replaced => _replaced.Task;

        /// <summary>Returns the same host with an empty pool.</summary>
        public Host Reopen() => new(_settings.Host!, _settings);

        /// <summary>Fails the running calls, and closes the connections.</summary>
        public void Abandon()
        {
            Interlocked.Exchange(ref _replaced, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            Connections.Clear();
        }

        public Task Ask()
        {
            if (_question.IsCompleted) _question = Query();
            return AwaitAnswer();
        }

        /// <summary>Waits one period for the answer to the last question.</summary>
        public async Task AwaitAnswer()
        {
            IsLate = false;
            try
            {
                Timeline = await _question.WaitAsync(Period);
                State = Timeline is null ? $"{Name} is a standby" : $"{Name} is a primary on timeline {Timeline}";
            }
            catch (Exception e)
            {
                (Timeline, State) = (null, $"{Name} does not answer: {PostgreSqlFailure.Reason(e)}");
                IsLate = e is TimeoutException && e != _question.Exception?.InnerException;
            }
        }

        private async Task<string?> Query()
        {
            await using var command = Connections.CreateCommand(ReadTimeline);
            return await command.ExecuteScalarAsync() as string;
        }
    }
}

/// <summary>Translates exceptions of Npgsql.</summary>
internal static class PostgreSqlFailure
{
    /// <summary>Error codes that Npgsql regards as transient although a retry does not free the disk or memory.</summary>
    private const string DiskFull = "53100", OutOfMemory = "53200";

    /// <summary>Error codes for a prepared statement that is missing or exists already, which only a pooler causes.</summary>
    private const string NotPrepared = "26000", PreparedAlready = "42P05";

    /// <summary>
    /// Error codes, or their first characters, with which a server refuses a connection or ends it: too many clients, a failed login, a
    /// missing database, 57P01 to 57P03 while it stops or starts, and the class of connection errors, with which PgBouncer reports outages.
    /// </summary>
    private static readonly string[] Refusals = ["53300", "28", "3D000", "57P0", "08"];

    /// <summary>Returns whether an exception is a failure of the database. Npgsql does not convert those of resolving a host's name.</summary>
    public static bool IsOne(Exception e) => e is NpgsqlException or SocketException or TimeoutException;

    /// <summary>Returns whether a commit has stopped waiting for the standby, for example because Npgsql's timeout cancelled it.</summary>
    /// <remarks>PostgreSQL then reports success with only this warning (syncrep.c). Its code is generic, and its text translated.</remarks>
    public static bool IsCancelledWait(PostgresNotice notice) => notice.Routine == "SyncRepWaitForLSN";

    public static ChainStoreException Unconfirmed() =>
        new("no synchronous standby has confirmed a commit, so a failover can undo it", isTransient: true, null)
        {
            Condition = ConditionKind.TipHeld,
        };

    public static ChainStoreException Wrap(Exception e)
    {
        return e is PostgresException { SqlState: var code } answer
            && (IsOtherStatement(answer) || !Refusals.Any(refusal => code.StartsWith(refusal, StringComparison.Ordinal)))
            ? new ChainStoreException(
                $"the database failed: {answer.MessageText}{HintOf(answer)}",
                answer.IsTransient && code is not (DiskFull or OutOfMemory), e)
            {
                IsDamage = code is PostgresErrorCodes.DataCorrupted or PostgresErrorCodes.IndexCorrupted,
            }
            : new ChainStoreException($"the database does not answer: {Reason(e)}", isTransient: true, e) { Condition = ConditionKind.DatabaseUnavailable };
    }

    /// <summary>Returns whether a prepared statement's name has led to another statement. PgBouncer uses the same code.</summary>
    private static bool IsOtherStatement(PostgresException answer) =>
        answer is { SqlState: PostgresErrorCodes.ProtocolViolation, Routine: "exec_bind_message" };

    private static string HintOf(PostgresException answer) => answer.SqlState switch
    {
        var code when code is NotPrepared or PreparedAlready || IsOtherStatement(answer) =>
            "; a pooler gives each transaction another connection: set max_prepared_statements to 200 in PgBouncer 1.26.2 or later, "
            + "or else add Max Auto Prepare=0 to the connection string",
        PostgresErrorCodes.ReadOnlySqlTransaction => "; the server is a standby, or default_transaction_read_only is on",
        _ => "",
    };

    /// <summary>Returns the reason in one line. Npgsql names it only in the inner exceptions, such as "Connection refused" below "Failed to connect to 10.0.0.5:5432".</summary>
    public static string Reason(Exception e)
    {
        var message = ((e as PostgresException)?.MessageText ?? e.Message).TrimEnd('.');
        return e switch
        {
            AggregateException several => string.Join("; ", several.InnerExceptions.Select(Reason).Distinct()),
            { InnerException: { } inner } when Reason(inner) is var cause && cause != message => $"{message}: {cause}",
            _ => message,
        };
    }
}
