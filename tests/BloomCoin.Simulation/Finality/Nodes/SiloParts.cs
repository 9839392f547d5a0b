using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Storage;
using BloomCoin.Simulation.Finality.Stores;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>A process's connection to its database. Calls take time and can fail; one that is under way outlives the process.</summary>
internal sealed class StoreConnection(Database database, VirtualProcess process) : MemoryStore(database)
{
    private readonly Database _database = database;
    private readonly World _world = process.World;

    /// <summary>Runs when this connection has stored a step of finality, whether or not the process learns of that.</summary>
    public Action? OnSaved { get; set; }

    public CommitTimes Commits { get; } = new(process.Time);

    protected override Task<T> Call<T>(Func<T> transaction, [CallerMemberName] string method = "")
    {
        var (answer, (trips, commits)) = (new TaskCompletionSource<T>(), CostOf(method));
        var timing = method == nameof(Save) ? Commits.Begin() : (CommitTimes.Timing?)null;
        _world.Time.Schedule(NextDelay() + (trips * _database.AnswerDelay) + (commits * _database.CommitDelay), () =>
        {
            timing?.Dispose();
            try
            {
                if (_world.Time.Elapsed < _database.DownUntil || _world.Chance(_database.FailureRate)) throw Failure("the database fails");
                var (before, result) = (_database.State.Finality, transaction());
                if (before != _database.State.Finality) OnSaved?.Invoke();
                if (_world.Chance(_database.FailureRate)) throw Failure("the answer of the database is lost");
                process.After(NextDelay(), () => answer.SetResult(result));
            }
            catch (Exception failure)
            {
                process.After(NextDelay(), () => answer.SetException(failure));
            }
        });
        return answer.Task;
    }

    /// <summary>Returns the round trips and the commits of a call on PostgreSQL. StatementCountTests counts the frequent ones.</summary>
    private static (int Trips, int Commits) CostOf(string method) => method switch
    {
        nameof(Append) => (2, 1),
        nameof(Save) or nameof(Change) or nameof(AddEvidence) or nameof(AddProposal) => (1, 1),
        nameof(StoreBranch) or nameof(TakeOver) => (4, 1),
        nameof(Reorganise) => (25, 1),
        nameof(ReadState) => (3, 0),
        _ => (1, 0),
    };

    private static ChainStoreException Failure(string message) => new(message, isTransient: true, inner: null);

    private TimeSpan NextDelay() => _world.Chance(_database.FailureRate / 4) ? _world.Between(0, 3) : _world.Between(0.0001, 0.003);
}

/// <summary>Runs computations as steps of a process. They take a little time, so that other calls can come between.</summary>
internal sealed class VirtualCores(VirtualProcess process) : Cores, ISignatureChecks
{
    public override Task<T> Run<T>(Func<T> work) => Run(() => Task.FromResult(work()));

    public override async Task<T> Run<T>(Func<Task<T>> work)
    {
        await process.Delay(process.World.Between(0, 0.005));
        return await work();
    }

    public override void For(int count, Action<int> work)
    {
        for (var index = 0; index < count; index++) work(index);
    }

    public override Task<int> FindInvalid(IReadOnlyList<InputSignature> signatures) => Run(() => Verify(signatures));

    public Task<int[]> FindInvalid(IReadOnlyList<IReadOnlyList<InputSignature>> transactions) =>
        Run(() => transactions.Select(Verify).ToArray());

    private static int Verify(IReadOnlyList<InputSignature> signatures) =>
        signatures.ToList().FindIndex(one => !SignatureCheck.Verifies(one));
}

/// <summary>Passes the log of a process to the story. An exception that no fault explains fails the schedule.</summary>
internal sealed class StoryLog(VirtualProcess process, Database database) : ILogger<ChainWatch>
{
    private readonly int _setbacks = database.Setbacks;

    /// <inheritdoc cref="Links.OnWarning"/>
    public Action<string>? OnWarning { get; init; }

    /// <summary>Handles an exception that ends a call.</summary>
    public void Note(Exception exception)
    {
        process.World.Story?.Tell(process.Name, $"a call fails: {exception.Message}");
        Judge(exception);
    }

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning || process.World.Story is not null;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        process.World.Story?.Tell(process.Name, formatter(state, exception));
        if (logLevel >= LogLevel.Warning) OnWarning?.Invoke(formatter(state, exception));
        if (exception is not null) Judge(exception);
    }

    /// <summary>Any exception can end a call under which the database has gone back.</summary>
    private void Judge(Exception exception)
    {
        if (exception is StorageException or StoreUnavailableException or LimitExceededException or TimeoutException) return;
        if (exception is PeerUnavailableException) return;
        if (database.Setbacks == _setbacks) process.World.Fail($"{process.Name} has thrown {exception}");
    }
}

/// <summary>Passes on the exceptions that the relays log, whatever their level.</summary>
internal sealed class FailureLog(Action<Exception> note) : ILogger
{
    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (exception is not null) note(exception);
    }
}

/// <summary>A meter that nobody reads. It is disposed at once, so that it keeps no node in memory.</summary>
internal sealed class NoMeters : IMeterFactory
{
    public static readonly NoMeters Instance = new();

    private readonly Meter _meter = new(nameof(NoMeters));

    private NoMeters() => Dispose();

    public Meter Create(MeterOptions options) => _meter;

    public void Dispose() => _meter.Dispose();
}
