using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Ledger;
using BloomCoin.Peering;

namespace BloomCoin.Grains.Peers;

/// <summary>The metrics of scores and bans. No label contains an address, because remote peers can use any number of addresses.</summary>
internal sealed class ReputationMetrics
{
    private readonly KindCounts<BanKind> _bans = new("kind");
    private readonly KindCounts<PeerEvent> _events = new("event");
    private readonly HeldHere<StandingBans> _standing = new();

    public ReputationMetrics(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableCounter("bloom.bans", () => _bans.Measure(), "{ban}",
            "Bans that began, automatically (Score) or by an operator (Manual). Labels: kind.");
        meter.CreateObservableGauge("bloom.standing_bans", () => _standing.Measure(bans => bans.Count), "{ban}",
            "Bans in the list. Expired ones are removed when the next ban begins.");
        meter.CreateObservableCounter("bloom.peer.events", () => _events.Measure(), "{event}",
            "Events that raised or lowered the score of a peer. Labels: event.");
    }

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable Show(StandingBans bans) => _standing.Show(() => bans);

    public void Banned(bool isManual) => _bans.Add(isManual ? BanKind.Manual : BanKind.Score);

    public void Noted(PeerEvent what, int count) => _events.Add(what, count);
}

/// <summary>The reasons for bans.</summary>
internal enum BanKind
{
    /// <summary>The score of the address was too low.</summary>
    Score,

    /// <summary>An operator requested the ban.</summary>
    Manual,
}
