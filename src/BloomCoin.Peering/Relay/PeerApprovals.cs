using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Sends approvals to one peer, within its limit and as far as its queue has room. Thread-safe.</summary>
/// <remarks>
/// A sealer that lies can approve new amendments without end. So relays and repetitions have a share each, and neither can disconnect an
/// honest peer.
/// </remarks>
internal sealed class PeerApprovals(RelayPeer session)
{
    private readonly Lock _lock = new();
    private readonly TokenBucket _relays = ShareOf(session, percent: 20), _repeats = ShareOf(session, percent: 70);

    public RelayPeer Session => session;

    /// <summary>The timestamp at which the peer was last sent all open proposals; null if it never was.</summary>
    public long? Repeated { get; private set; }

    public void Relay(SharedMessage approvals) => TrySend(approvals, _relays);

    public void Repeat(IEnumerable<SharedMessage> open)
    {
        Repeated = session.Context.Time.GetTimestamp();
        foreach (var approvals in open)
        {
            if (!TrySend(approvals, _repeats)) return;
        }
    }

    private static TokenBucket ShareOf(RelayPeer session, int percent) =>
        new(session.Context.PeerRates.PerMinute(MessageType.Approvals) * percent / 100, session.Context.Time);

    private bool TrySend(SharedMessage approvals, TokenBucket allowed)
    {
        lock (_lock)
        {
            if (session.GetQueueLoad(0) >= 0.25 || !allowed.TryTake()) return false;
        }

        session.Send(approvals);
        return true;
    }
}
