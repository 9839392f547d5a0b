using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Node.Tests.Processes;

/// <summary>Collects the log of a <see cref="HostedNode"/>.</summary>
internal sealed class NodeLines : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    /// <summary>The warnings and errors that have a stack trace.</summary>
    public ConcurrentQueue<string> Traces { get; } = new();

    public void AddTo(IServiceCollection services) => services.AddSingleton<ILoggerProvider>(this);

    public bool Says(string text) => _lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    public int Count(string text) => _lines.Count(line => line.Contains(text, StringComparison.Ordinal));

    public Task Await(string text) => Eventually.True($"the log says \"{text}\"", () => Says(text));

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        _lines.Enqueue($"[{eventId.Id}] {formatter(state, exception)} {exception?.Message}");
        if (logLevel >= LogLevel.Warning && exception is not null) Traces.Enqueue($"[{eventId}] {formatter(state, exception)} {exception}");
    }

    public void Dispose()
    {
    }
}
