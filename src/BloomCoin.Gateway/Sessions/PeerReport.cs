using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;

namespace BloomCoin.Gateway.Sessions;

/// <summary>
/// Reports a connection to the peer's grain: a dialled peer at once, any other with its first event, the first request to it, or when
/// somebody asks for its state. A peer that only stays connected therefore needs no grain.
/// </summary>
/// <param name="context">What all sessions share.</param>
/// <param name="key">The key of the peer's grain.</param>
/// <param name="connection">The id of the connection.</param>
/// <param name="describe">Returns the current figures of the connection.</param>
internal sealed class PeerReport(GatewayContext context, string key, Guid connection, Func<PeerConnected> describe)
{
    private readonly Lock _lock = new();

    /// <summary>The last report; null before the first.</summary>
    private Task? _last;

    private bool _isEnded;

    /// <summary>The peer's grain. Orleans takes as long to create a reference as to send a call.</summary>
    public IPeerGrain Grain => field ??= context.Grains.GetGrain<IPeerGrain>(key);

    /// <summary>Reports the connection unless that was done before.</summary>
    public Task Begin()
    {
        lock (_lock) return _last ?? Repeat();
    }

    /// <summary>Reports the current figures of the connection. Completes when the grain knows them. Does not fail.</summary>
    public Task Repeat()
    {
        lock (_lock) return _isEnded ? Task.CompletedTask : _last = Send(_last ?? Task.CompletedTask);
    }

    /// <summary>Reports the end of the connection if the grain knows it. There are no reports after this one.</summary>
    public async Task End(CloseCause cause)
    {
        lock (_lock) _isEnded = true;
        if (_last is null) return;
        await _last;
        await Call(grain => grain.Disconnected(connection, $"{cause.Reason}: {cause.Detail}"));
    }

    /// <summary>
    /// Waits for the earlier report, because a grain that gets the last one after the end would regard the connection as open.
    /// </summary>
    private async Task Send(Task earlier)
    {
        await earlier;
        await Call(grain => grain.Connected(describe()));
    }

    /// <summary>Calls the peer's grain. If the call fails, only this report is lost.</summary>
    private async Task Call(Func<IPeerGrain, Task> report)
    {
        try
        {
            await report(Grain);
        }
        catch (Exception exception)
        {
            context.Log.ReportFailed(exception, key);
        }
    }
}
