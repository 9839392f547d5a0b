using Microsoft.Extensions.DependencyInjection.Extensions;

namespace BloomCoin.Node.Hosting;

/// <summary>Lowers Orleans' error about a call that no silo can take to Debug. Settings can only hide a whole category.</summary>
/// <remarks>
/// Such calls are normal while a gateway waits for the first compute silo. The caller gets the same exception, and repeats the call or
/// reports it.
/// </remarks>
internal sealed class OrleansLog(LoggerFactory loggers) : ILoggerFactory
{
    private const string Category = "Orleans.Messaging";

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<LoggerFactory>().Replace(ServiceDescriptor.Singleton<ILoggerFactory, OrleansLog>());

    public ILogger CreateLogger(string categoryName) =>
        categoryName == Category ? new Messaging(loggers.CreateLogger(categoryName)) : loggers.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose() => loggers.Dispose();

    private sealed class Messaging(ILogger log) : ILogger
    {
        private const int NotAddressed = 100071;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => log.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => log.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log.Log(eventId.Id == NotAddressed && exception is OrleansException ? LogLevel.Debug : logLevel,
                eventId, state, exception, formatter);
    }
}
