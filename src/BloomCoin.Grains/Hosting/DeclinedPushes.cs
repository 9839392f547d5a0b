using System.Collections.Concurrent;
using BloomCoin.Abstractions;

namespace BloomCoin.Grains.Hosting;

/// <summary>The pushes that gateways have declined at this silo. A gateway that has said nothing gets every push. Thread-safe.</summary>
internal sealed class DeclinedPushes(TimeProvider time)
{
    /// <summary>
    /// How long a report counts, which is more than two regular ones. When the Sync grain moves, the reports go to another silo.
    /// </summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<SiloAddress, (OptionalPushes Declined, long Heard)> _gateways = new();

    /// <summary>Stores the report of a gateway, and forgets the gateways that have stopped reporting.</summary>
    public void Record(SiloAddress gateway, OptionalPushes declined)
    {
        _gateways[gateway] = (declined, time.GetTimestamp());
        foreach (var expired in _gateways.Where(other => !IsCurrent(other.Value.Heard))) _gateways.TryRemove(expired);
    }

    /// <summary>Returns whether a gateway has declined a kind of push.</summary>
    public bool Contains(SiloAddress gateway, OptionalPushes kind) =>
        _gateways.TryGetValue(gateway, out var report) && (report.Declined & kind) != OptionalPushes.None && IsCurrent(report.Heard);

    private bool IsCurrent(long heard) => time.GetElapsedTime(heard) < Lifetime;
}
