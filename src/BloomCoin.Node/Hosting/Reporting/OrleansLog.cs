using System.Collections.Concurrent;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace BloomCoin.Node.Hosting;

/// <summary>Keeps the stack traces of failures that are no fault of the program out of the log.</summary>
/// <remarks>
/// Such errors of Orleans are lowered to Debug, because the caller of the grain gets the same exception. A timeout or a failure of the
/// database in the node's own work is logged with its reason, once a minute. So are failed connections and handshakes, which any stranger
/// can cause, and Orleans' warnings about delays, of which a slow processor causes one for each call. Settings could only hide a whole
/// category.
/// </remarks>
internal sealed partial class OrleansLog(LoggerFactory loggers, TimeProvider time) : ILoggerFactory
{
    private const string Messaging = "Orleans.Messaging", Activations = "Orleans.Grain";

    private const string RequestTimeouts = "Microsoft.AspNetCore.Http.Timeouts.RequestTimeoutsMiddleware";

    private const string Turns = "Orleans.Runtime.Scheduler.WorkItemGroup", Calls = "Orleans.Runtime.CallbackData";

    private const string Dials = "Orleans.Runtime.Messaging.ConnectionManager", Handshakes = "Orleans.Connections.Security.";

    private const string Connections = "Orleans.Runtime.Messaging.Connection";

    private const int NotAddressed = 100071, LongTurn = 101215, LateAnswer = 100157, Expired = 101038;

    /// <summary>The name of an event that has no fixed number.</summary>
    private const string NoMigration = "LogErrorSelectingMigrationDestination";

    private readonly OncePerMinute _storeFailures = new(time);

    private readonly ConcurrentDictionary<int, OncePerMinute> _delays = new();

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<LoggerFactory>().Replace(ServiceDescriptor.Singleton<ILoggerFactory, OrleansLog>());

    public ILogger CreateLogger(string categoryName) =>
        categoryName is Messaging or Activations or Turns or Calls
            ? new Filtered(loggers.CreateLogger(categoryName), this, hasOneLine: null)
        : categoryName is Dials || categoryName.StartsWith(Handshakes, StringComparison.Ordinal)
            ? new Filtered(loggers.CreateLogger(categoryName), this, hasOneLine: _ => true)
        : categoryName is Connections
            ? new Filtered(loggers.CreateLogger(categoryName), this, hasOneLine: failure => failure is IOException or SocketException)
        : categoryName is RequestTimeouts || categoryName.Split('.') is ["BloomCoin", "Grains" or "Gateway", ..]
            ? new Filtered(loggers.CreateLogger(categoryName), this, hasOneLine: IsDelay)
        : loggers.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose() => loggers.Dispose();

    /// <summary>Returns the level for an event of Orleans, and logs a line instead if an operator must know of the event.</summary>
    private LogLevel Judge(LogLevel level, EventId eventId, Exception? exception)
    {
        switch (exception)
        {
            // A gateway waits for the first compute silo.
            case OrleansException when eventId.Id == NotAddressed:

            // A silo that stops hands over grains with waiting calls, but the last silo has no successor.
            case OrleansException or OperationCanceledException when eventId.Name == NoMigration:
                return LogLevel.Debug;

            // Each address of a peer has a grain, and Orleans logs two stack traces for each one that cannot start.
            case StoreUnavailableException:
                if (_storeFailures.TryTake()) GrainLacksStore(loggers.CreateLogger<OrleansLog>(), exception.Message);
                return LogLevel.Debug;
            case null when eventId.Id is LongTurn or LateAnswer or Expired:
                return IsDue(eventId) ? level : LogLevel.Debug;
            default:
                return level;
        }
    }

    private bool IsDue(EventId eventId) => _delays.GetOrAdd(eventId.Id, new OncePerMinute(time)).TryTake();

    private static bool IsDelay(Exception failure) =>
        failure is TimeoutException or OperationCanceledException or StoreUnavailableException or ChainStoreException { IsTransient: true };

    [LoggerMessage(1080, LogLevel.Warning, "A grain cannot start because of the store, and tries again with its next call: {Reason}. "
        + "Logged once a minute")]
    private static partial void GrainLacksStore(ILogger log, string reason);

    /// <param name="log">The logger of a category.</param>
    /// <param name="filter">Remembers what was logged in the last minute.</param>
    /// <param name="hasOneLine">Selects the failures that get one line a minute; null to let <see cref="Judge"/> decide.</param>
    private sealed class Filtered(ILogger log, OrleansLog filter, Func<Exception, bool>? hasOneLine) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => log.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => log.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (hasOneLine is null)
            {
                logLevel = filter.Judge(logLevel, eventId, exception);
            }
            else if (logLevel >= LogLevel.Warning && exception is not null && hasOneLine(exception))
            {
                var line = $"{formatter(state, exception)} ({exception.Message})";
                (logLevel, exception, formatter) = (filter.IsDue(eventId) ? logLevel : LogLevel.Debug, null, (_, _) => line);
            }

            log.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
