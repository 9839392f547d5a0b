using BloomCoin.Peering.Outbound;

namespace BloomCoin.Gateway.Outbound;

/// <summary>
/// Intervals of the search for outbound peers. They are not configurable, because they affect other people's nodes; tests change them.
/// </summary>
internal sealed record OutboundSettings
{
    /// <summary>The interval at which missing connections are looked for.</summary>
    public TimeSpan Beat { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The intervals of the policy; null for those of the network.</summary>
    public OutboundPace? Pace { get; init; }

    /// <summary>The duration after which a connection makes its peer an anchor.</summary>
    public TimeSpan WorthKeepingAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The interval at which a connection is reported to the address book again.</summary>
    public TimeSpan ReportEvery { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The interval at which seeds are resolved while the address book is nearly empty.</summary>
    public TimeSpan SeedsEvery { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The time without a peer after which seeds are dialled, whatever the address book has.</summary>
    public TimeSpan SeedsAfter { get; init; } = TimeSpan.FromSeconds(5);
}
