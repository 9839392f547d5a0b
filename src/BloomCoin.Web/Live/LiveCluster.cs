using BloomCoin.Abstractions;
using BloomCoin.Client;

namespace BloomCoin.Web.Live;

/// <summary>The silos in the live view. Contains no addresses, because everybody may see it.</summary>
/// <param name="Silos">The active silos by name; null if the list could not be read.</param>
internal sealed record LiveCluster(IReadOnlyList<LiveSilo>? Silos)
{
    /// <summary>The names of the silos that were lost, and that no other silo has replaced.</summary>
    public IReadOnlyList<string>? Lost { get; init; }
}

/// <summary>A silo. What it has not reported in time is null.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsGateway">Whether it holds connections of peers.</param>
/// <param name="Grains">The number of its active grains by their kind.</param>
/// <param name="Peers">The number of its connections.</param>
/// <param name="Phases">The PHASE messages that it has received in a second, lately.</param>
internal sealed record LiveSilo(string Name, bool IsGateway, IReadOnlyDictionary<string, int>? Grains, int? Peers, double? Phases)
{
    /// <summary>The bytes that it has sent to peers in a second, lately.</summary>
    public double? Sent { get; init; }

    /// <inheritdoc cref="GatewayLoad.BandwidthLimit"/>
    public long? Bandwidth { get; init; }
}

/// <summary>Reads the silos for the live view. Not thread-safe.</summary>
internal sealed class ClusterPoll(IBloomClient node, TimeProvider time)
{
    /// <summary>The longest wait for an answer. A gateway that hangs would otherwise hold up the picture in which it fails.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The time over which rates are averaged. Miners share their phases only once a second.</summary>
    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(5);

    private readonly Queue<(long Time, IReadOnlyList<GatewayLoad> Loads)> _earlier = new();

    public async Task<LiveCluster> Read(CancellationToken stopping)
    {
        var (listing, loading) = (OrNull(end => node.Silos.List(end), stopping), OrNull(end => node.Silos.ListGateways(end), stopping));
        var (silos, loads, now) = (await listing, await loading ?? [], time.GetTimestamp());
        while (_earlier.TryPeek(out var oldest) && time.GetElapsedTime(oldest.Time, now) > RateWindow) _earlier.Dequeue();
        var cluster = new LiveCluster(silos?.Select(silo => Describe(silo, Find(loads, silo.Name), now)).ToList());
        _earlier.Enqueue((now, loads));
        return cluster;
    }

    private static GatewayLoad? Find(IReadOnlyList<GatewayLoad> loads, string silo) => loads.FirstOrDefault(load => load.Gateway == silo);

    private LiveSilo Describe(SiloView silo, GatewayLoad? load, long now) => new(
        silo.Name, load is not null || silo.Roles is "Gateway" or "All", silo.Grains, load?.Inbound + load?.Outbound,
        RateOf(load, now, one => one?.PhasesReceived))
    {
        Sent = RateOf(load, now, one => one?.BytesSent),
        Bandwidth = load?.BandwidthLimit,
    };

    /// <summary>Compares with the oldest count in the window. A higher one is from before a restart of the gateway.</summary>
    private double? RateOf(GatewayLoad? load, long now, Func<GatewayLoad?, long?> counter)
    {
        if (load is null || counter(load) is not { } count) return null;
        foreach (var (then, loads) in _earlier)
        {
            if (then < now && counter(Find(loads, load.Gateway)) is { } before && before <= count)
                return Math.Round((count - before) / time.GetElapsedTime(then, now).TotalSeconds, 1);
        }

        return null;
    }

    private async Task<T?> OrNull<T>(Func<CancellationToken, Task<T>> read, CancellationToken stopping)
        where T : class
    {
        using var timeout = new CancellationTokenSource(AnswerTimeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping, timeout.Token);
        try
        {
            return await read(limit.Token);
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested && failure is not OutOfMemoryException)
        {
            return null;   // the page shows it as unknown, and the health checks say why
        }
    }
}
