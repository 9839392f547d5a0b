using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using System.Globalization;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace BloomCoin.Node.Hosting;

/// <summary>Writes the log to the console, and never lets the node wait for its reader. Counts and reports dropped lines.</summary>
/// <remarks>
/// The framework's provider can drop lines too. But it offers no count, and reports the loss as plain text on standard error, where a
/// collector of JSON misses it. This provider uses the framework's formatters.
/// </remarks>
[ProviderAlias("Console")]
internal sealed class ConsoleLog : ILoggerProvider, ISupportExternalScope
{
    /// <summary>The most lines that wait for the reader, unless Logging:Console:MaxQueueLength allows more.</summary>
    // Memory: about 10 MB. Tests: ConsoleLogTests.
    public const int MaxLines = 10_000;

    /// <summary>The time for which a process that ends waits for the reader.</summary>
    private static readonly TimeSpan LastWait = TimeSpan.FromSeconds(2);

    [SuppressMessage("Usage", "CA2213", Justification = "The writer can outlast Dispose, and the queue has no handle.")]
    private readonly BlockingCollection<(LogLevel Level, string Text)> _lines;

    private readonly Lock _lock = new();
    private readonly ConsoleFormatter _formatter;
    private readonly Action<LogLevel, string> _write;
    private readonly Thread _writer;
    private IExternalScopeProvider? _scopes;
    private long _lost;

    public ConsoleLog(IOptions<ConsoleLoggerOptions> options, IEnumerable<ConsoleFormatter> formatters, IMeterFactory meters)
        : this(
            formatters.First(formatter => formatter.Name == options.Value.FormatterName),
            (level, line) => StandardStreams.Write(line, isError: level >= options.Value.LogToStandardErrorThreshold),
            Math.Max(MaxLines, options.Value.MaxQueueLength)) =>
        meters.CreateBloomMeter().CreateObservableCounter("bloom.process.log_lost", () => Lost, "{line}",
            "Lines of the log that were dropped, because standard output did not take them.");

    internal ConsoleLog(ConsoleFormatter formatter, Action<LogLevel, string> write, int maxLines = MaxLines)
    {
        (_formatter, _write, _lines) = (formatter, write, new(maxLines));
        _writer = new Thread(WriteLines) { Name = "Console log", IsBackground = true };
        _writer.Start();
    }

    /// <summary>The number of lines that were dropped since the start.</summary>
    public long Lost => Interlocked.Read(ref _lost);

    /// <summary>Says on standard error why the process ends. .NET lets such a write wait for a blocked standard output too.</summary>
    public static void WriteLastLine(string line)
    {
        var writer = new Thread(() => Console.Error.WriteLine(line)) { IsBackground = true };
        writer.Start();
        writer.Join(LastWait);
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName, Enqueue);

    public void SetScopeProvider(IExternalScopeProvider scopeProvider) => _scopes = scopeProvider;

    /// <summary>Writes the lines that are still queued, if the reader takes them soon.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            if (_lines.IsAddingCompleted) return;
            _lines.CompleteAdding();
        }

        _writer.Join(LastWait);
    }

    private void Enqueue(LogLevel level, string line)
    {
        lock (_lock)
        {
            if (_lines.IsAddingCompleted || !_lines.TryAdd((level, line))) Interlocked.Increment(ref _lost);
        }
    }

    /// <summary>Reports a loss when the reader has caught up. A reader that never does gets a report after each queue's length.</summary>
    private void WriteLines()
    {
        var direct = new Logger(this, typeof(ConsoleLog).FullName!, _write);   // neither a filter nor the full queue can drop the report
        var (written, reported) = (0L, 0L);
        foreach (var (level, line) in _lines.GetConsumingEnumerable())
        {
            if (!Succeeds(() => _write(level, line))) Interlocked.Increment(ref _lost);
            var (isDue, unreported) = (++written % _lines.BoundedCapacity == 0 || _lines.Count == 0, Lost - reported);
            if (isDue && unreported > 0 && Succeeds(() => direct.LogLinesLost(unreported))) reported += unreported;
        }
    }

    private static bool Succeeds(Action write)
    {
        try
        {
            write();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            return false;   // a full disk, an ended reader, a closed output, or a file at its limit of size
        }
    }

    private sealed class Logger(ConsoleLog log, string category, Action<LogLevel, string> write) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => log._scopes?.Push(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel)) return;
            using var line = new StringWriter(CultureInfo.InvariantCulture);
            log._formatter.Write(new LogEntry<TState>(logLevel, category, eventId, state, exception, formatter), log._scopes, line);
            write(logLevel, line.ToString());
        }
    }
}
