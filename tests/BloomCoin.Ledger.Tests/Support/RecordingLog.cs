using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>The log messages of level Information and above.</summary>
internal sealed class RecordingLog<T> : ConcurrentQueue<(LogLevel Level, string Text)>, ILogger<T>
{
    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Enqueue((logLevel, formatter(state, exception)));
}
