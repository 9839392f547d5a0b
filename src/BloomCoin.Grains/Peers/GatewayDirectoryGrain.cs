using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Events;
using BloomCoin.Grains.Hosting;

namespace BloomCoin.Grains.Peers;

/// <inheritdoc cref="IGatewayDirectoryGrain"/>
[OnCompute]
internal sealed class GatewayDirectoryGrain(
    GatewayClient gateways, EventPublisher events, ISiloStatusOracle silos, ChainParameters network, TimeProvider time)
    : Grain, IGatewayDirectoryGrain
{
    private readonly LiveGateways _live =
        new(silo => silos.GetApproximateSiloStatus(silo) == SiloStatus.Dead, time, isSealed: network.Definition is not null);

    private readonly ConnectionCounts _counts = new(silo => silos.TryGetSiloName(silo, out var name) ? name : silo.ToString(), time);

    public Task<ClusterView> Report(GatewayReport report)
    {
        // Gateways recognise each other by their nonces. If this push is late and a new gateway connects to an older one, the new gateway already
        // knows the older one's nonce from this answer.
        if (_live.Take(report)) TellAllBut(report.Gateway);
        TellFollowers();
        return Task.FromResult(_live.ViewFor(report.Gateway, isAnswer: true));
    }

    public Task Leave(SiloAddress gateway)
    {
        if (_live.Drop(gateway)) TellAllBut(gateway);
        TellFollowers();
        return Task.CompletedTask;
    }

    public Task<bool> Trusts(string account) => Task.FromResult(_live.Trust(account));

    private void TellFollowers()
    {
        if (_counts.Change(_live.Reports) is { } change) events.Publish(change);
    }

    /// <summary>Sends the current view to all other gateways. One-way: a gateway that misses it gets the view as the answer to its next report.</summary>
    private void TellAllBut(SiloAddress gateway)
    {
        foreach (var other in _live.Members.Where(silo => !silo.Equals(gateway)))
            gateways.At(other).OnCluster(_live.ViewFor(other, isAnswer: false)).Ignore();
    }
}

/// <summary>Detects that the numbers of connections differ from those in the last event. Not thread-safe.</summary>
/// <remarks>Needs no timer, because every gateway reports every two seconds.</remarks>
/// <param name="nameOf">Returns the name of a silo.</param>
/// <param name="time">The clock.</param>
internal sealed class ConnectionCounts(Func<SiloAddress, string> nameOf, TimeProvider time)
{
    /// <summary>The shortest time between two events, so that a flood of connections does not cause a flood of events.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private GatewayConnections[] _told = [];
    private long? _at;

    /// <summary>Returns the event to publish; null if nothing has changed or the last event is too recent.</summary>
    public ConnectionsChanged? Change(IEnumerable<GatewayReport> reports)
    {
        if (_at is { } last && time.GetElapsedTime(last) < Pause) return null;
        GatewayConnections[] now =
        [
            .. reports.Select(report => new GatewayConnections(nameOf(report.Gateway), report.Connections))
                .OrderBy(gateway => gateway.Gateway, StringComparer.Ordinal),
        ];
        if (now.SequenceEqual(_told)) return null;
        (_told, _at) = (now, time.GetTimestamp());
        return new ConnectionsChanged(now);
    }
}
