using BloomCoin.Abstractions;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace BloomCoin.Node.Hosting;

/// <summary>Lowers those errors of Orleans to Debug that are no fault of the program. Settings can only hide a whole category.</summary>
/// <remarks>The caller of the grain gets the same exception, and repeats the call or reports it.</remarks>
internal sealed partial class OrleansLog(LoggerFactory loggers, TimeProvider time) : ILoggerFactory
{
    private const string Messaging = "Orleans.Messaging", Activations = "Orleans.Grain";

    private const int NotAddressed = 100071;

    /// <summary>The name of an event that has no fixed number.</summary>
    private const string NoMigration = "LogErrorSelectingMigrationDestination";

    private readonly OncePerMinute _storeFailures = new(time);

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<LoggerFactory>().Replace(ServiceDescriptor.Singleton<ILoggerFactory, OrleansLog>());

    public ILogger CreateLogger(string categoryName) => categoryName is Messaging or Activations
        ? new Filtered(loggers.CreateLogger(categoryName), this)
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
            default:
                return level;
        }
    }

    [LoggerMessage(1080, LogLevel.Warning, "A grain cannot start because of the store, and tries again with its next call: {Reason}. "
        + "Logged once a minute")]
    private static partial void GrainLacksStore(ILogger log, string reason);

    private sealed class Filtered(ILogger log, OrleansLog filter) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => log.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => log.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var level = filter.Judge(logLevel, eventId, exception);
            log.Log(level, eventId, state, exception, formatter);
        }
    }
}
