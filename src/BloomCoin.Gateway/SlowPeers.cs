using BloomCoin.Abstractions;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;

namespace BloomCoin.Gateway;

/// <summary>Measures the round trip to the configured peers and to other sealers, and names those that are slow.</summary>
/// <remarks>Without <paramref name="limits"/>, it sends and reports nothing.</remarks>
internal sealed class SlowPeers(
    GatewayContext context, SessionRegistry sessions, ConfiguredPeers configured, SiloConditions conditions, SlowLimits? limits = null)
{
    private const int MostNamed = 5;

    /// <summary>The time between two PINGs, and that after a slow answer. A peer accepts 100 in a minute.</summary>
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(15), Suspected = TimeSpan.FromSeconds(2);

    private Dictionary<PeerSession, Measured> _peers = [];

    /// <summary>Updates the condition. Called once a second.</summary>
    public void Beat()
    {
        if (limits is null || context.Network.Definition is null) return;
        var watched = configured.Peers.Select(peer => peer.Session).OfType<PeerSession>().Where(session => session.IsEstablished)
            .Union(sessions.KnownEstablished.Where(session => session.IsBetweenSealers));
        _peers = watched.ToDictionary(session => session, session => _peers.GetValueOrDefault(session) ?? Begin(limits));
        foreach (var (session, peer) in _peers) Measure(session.Keepalive, peer);

        var slow = _peers.Where(peer => peer.Value.Delay.Usual is not null).DistinctBy(peer => peer.Key.Node).Take(MostNamed)
            .Select(peer => $"{PeerAddress.Display(peer.Key.Key)} in {SustainedDelay.InWords(peer.Value.Delay.Usual!.Value)}").ToList();
        conditions.Report(ConditionKind.PeerSlow, slow.Count == 0 ? null
            : $"the link to a peer is slow, or that peer's machine: a PING is answered by {string.Join(", by ", slow)}");
    }

    private Measured Begin(SlowLimits slow) =>
        new(new SustainedDelay(slow.RoundTrip, SustainedDelay.Indirect, context.Time)) { PingedAt = context.Time.GetTimestamp() };

    private void Measure(Keepalive keepalive, Measured peer)
    {
        if (peer.IsWaiting && !keepalive.IsWaiting && keepalive.RoundTrip is { } roundTrip) peer.Delay.Add(roundTrip);
        if (conditions.IsNodeSlow) peer.Delay.Reset();
        peer.IsWaiting = keepalive.IsWaiting;
        if (peer.IsWaiting || context.Time.GetElapsedTime(peer.PingedAt) < (peer.Delay.IsSuspected ? Suspected : Usual)) return;
        (peer.IsWaiting, peer.PingedAt) = (true, context.Time.GetTimestamp());
        keepalive.Ping();
    }

    private sealed class Measured(SustainedDelay delay)
    {
        public SustainedDelay Delay => delay;

        public long PingedAt { get; set; }

        /// <summary>Whether a PING was unanswered at the last beat.</summary>
        public bool IsWaiting { get; set; }
    }
}
