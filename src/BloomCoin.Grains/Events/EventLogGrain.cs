using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Hosting;
using Microsoft.Extensions.Hosting;
using Orleans.Concurrency;
using Orleans.Dashboard;

namespace BloomCoin.Grains.Events;

/// <inheritdoc cref="IEventLogGrain"/>
[OnCompute, KeepAlive, Reentrant]
internal sealed class EventLogGrain(ChainParameters network, EventPublisher publisher, IHostApplicationLifetime silo, TimeProvider time)
    : Grain, IEventLogGrain, IDisposable
{
    private readonly EventLog _log =
        new(Guid.NewGuid(), time, network.Heights(IEventLogGrain.Capacity)) { Stopping = silo.ApplicationStopping };

    private IDisposable? _shared;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _shared = publisher.Here.Show(() => _log);
        return Task.CompletedTask;
    }

    public void Dispose() => _shared?.Dispose();

    public Task Publish(NodeEvent[] events)
    {
        _log.Publish(events);
        return Task.CompletedTask;
    }

    [NoProfiling]   // the dashboard would show the wait as the duration of a call
    public Task<EventPage> Read(EventPosition? after, int max) => _log.Read(after, max);
}
