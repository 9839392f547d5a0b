using System.Collections.Concurrent;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>Reads the gateway's log events about connections. A peer only sees that its connection closed; the reason is in the log.</summary>
internal sealed class GatewayEvents : ILoggerProvider, ILogger
{
    private const int Disconnected = 3003;
    private const int Unexpected = 3009;
    private const int Itself = 3072;
    private const int NotCurrent = 3232;

    private readonly ConcurrentDictionary<string, TaskCompletionSource<DisconnectReason>> _ends = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<DisconnectReason, TaskCompletionSource<string>> _reasons = new();

    /// <summary>Unexpected exceptions in the gateway. Every test requires that there are none.</summary>
    public ConcurrentQueue<Exception?> Faults { get; } = new();

    /// <summary>Every connection that ended, with its direction and reason.</summary>
    public ConcurrentQueue<(string Peer, string Direction, DisconnectReason Reason)> Ends { get; } = new();

    /// <summary>The log lines of these ends.</summary>
    public ConcurrentQueue<string> Lines { get; } = new();

    /// <summary>The log lines about credentials that have ended, or end too late.</summary>
    public ConcurrentQueue<string> Clocks { get; } = new();

    /// <summary>True when a gateway stopped dialling an address because the address belongs to its own cluster.</summary>
    public bool HasDialledItself { get; private set; }

    /// <summary>Returns the reason for which the connection of a peer ended, and waits for it.</summary>
    public Task<DisconnectReason> EndOf(string peer) => End(peer).Task.WithinLimit();

    /// <summary>Returns the first peer whose connection ended for the given reason, and waits for it.</summary>
    public Task<string> FirstToEnd(DisconnectReason reason) => First(reason).Task.WithinLimit();

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Id == Unexpected) Faults.Enqueue(exception);
        if (eventId.Id == NotCurrent) Clocks.Enqueue(formatter(state, exception));
        if (eventId.Id == Itself) HasDialledItself = true;
        if (eventId.Id != Disconnected || state is not IReadOnlyList<KeyValuePair<string, object?>> values) return;
        var fields = values.ToDictionary(StringComparer.Ordinal);
        if (fields.GetValueOrDefault("Reason") is not DisconnectReason reason || fields["Peer"] is not string peer) return;
        Lines.Enqueue(formatter(state, exception));
        Ends.Enqueue((peer, (string)fields["Direction"]!, reason));
        End(peer).TrySetResult(reason);
        First(reason).TrySetResult(peer);
    }

    public void Dispose()
    {
    }

    private TaskCompletionSource<DisconnectReason> End(string peer) =>
        _ends.GetOrAdd(peer, _ => new TaskCompletionSource<DisconnectReason>(TaskCreationOptions.RunContinuationsAsynchronously));

    private TaskCompletionSource<string> First(DisconnectReason reason) =>
        _reasons.GetOrAdd(reason, _ => new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously));
}
