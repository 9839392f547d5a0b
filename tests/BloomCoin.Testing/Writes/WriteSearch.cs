using Npgsql;

namespace BloomCoin.Testing.Writes;

/// <summary>
/// Lets a fault strike each step of a write in turn, and compares all tables with those of a twin database, where the write had no fault.
/// An acknowledged write must be stored, and any other write must be stored whole or not at all.
/// </summary>
public sealed class WriteSearch : IDisposable
{
    /// <summary>Leaves out the numbers of the mempool, because a rollback does not turn their sequence back.</summary>
    private const string SelectDigest = """
        SELECT md5(coalesce(string_agg(tablename || query_to_xml(format('SELECT to_jsonb(t) - %L AS r FROM %I t ORDER BY 1',
            CASE tablename WHEN 'mempool' THEN 'number' ELSE '' END, tablename), false, true, '')::text, '' ORDER BY tablename), ''))
        FROM pg_tables WHERE schemaname = 'public'
        """;

    private readonly NpgsqlDataSource _database, _twin;
    private readonly StatementRelay _relay;
    private readonly StatementFault _fault;
    private readonly List<string> _violations = [];

    /// <summary>Takes the connection strings of two databases with the same content.</summary>
    public WriteSearch(string database, string twin, StatementFault fault)
    {
        var direct = new NpgsqlConnectionStringBuilder(database);
        (_database, _twin) = (NpgsqlDataSource.Create(database), NpgsqlDataSource.Create(twin));
        (_fault, _relay) = (fault, new StatementRelay(direct.Host!, direct.Port, fault));
        ConnectionString = $"{database};Host=127.0.0.1;Port={_relay.Port};SSL Mode=Disable;GSS Encryption Mode=Disable;Timeout=0;"
            + "No Reset On Close=true;Server Compatibility Mode=NoTypeLoading;Cancellation Timeout=0;"
            + $"Command Timeout={(fault == StatementFault.TimesOut ? 1 : 30)}";
    }

    /// <summary>Leads to the database through the faults.</summary>
    public string ConnectionString { get; }

    public IReadOnlyList<string> Violations => _violations;

    /// <summary>The number of faults so far.</summary>
    public int Faults { get; private set; }

    /// <summary>Repeats a write, with the fault one step later each time, until the write is stored.</summary>
    /// <typeparam name="TFailure">The exception with which the write reports a fault.</typeparam>
    public async Task Run<TFailure>(string name, Func<CancellationToken, Task> write, Func<Task> writeTwin)
        where TFailure : Exception
    {
        var before = await Digest(_twin);
        await writeTwin();
        var after = await Digest(_twin);
        if (before == after) throw new InvalidOperationException($"{name} changes nothing");
        for (var step = 1; ; step++)
        {
            using var caller = new CancellationTokenSource();
            var (struck, writing) = (_relay.Strike(step), write(caller.Token));
            await Task.WhenAny(struck, writing).WaitAsync(Eventually.Limit);
            if (_fault == StatementFault.IsCancelled) await caller.CancelAsync();
            var isAcknowledged = true;
            try
            {
                await writing.WaitAsync(Eventually.Limit);
            }
            catch (Exception failure) when (struck.IsCompleted && failure is TFailure or OperationCanceledException)
            {
                isAcknowledged = false;
            }

            _relay.Disarm();
            if (struck.IsCompleted) Faults++;
            var stored = await Digest(_database);
            if (stored == after && step > 1) return;
            if (isAcknowledged) _violations.Add($"{name} is acknowledged but not stored when step {step} {_fault}");
            if (stored != before || !struck.IsCompleted)
                throw new InvalidOperationException($"{name} leaves other data than on the twin when step {step} {_fault}");
        }
    }

    public void Dispose()
    {
        _relay.Dispose();
        _database.Dispose();
        _twin.Dispose();
    }

    private static async Task<string> Digest(NpgsqlDataSource database)
    {
        await using var select = database.CreateCommand(SelectDigest);
        return (string)(await select.ExecuteScalarAsync())!;
    }
}
