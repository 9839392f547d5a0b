using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway;

/// <summary>Reports that peers want more than this gateway can send. One peer that syncs at full speed is not enough for that.</summary>
internal sealed class SaturationWatch(GatewayContext context, TransactionRelay transactions, SiloConditions conditions)
{
    /// <summary>The bytes that wait for bandwidth when at least 64 peers do, because each asks for one piece at a time.</summary>
    private const int CrowdedBytes = 4 << 20;

    /// <summary>
    /// The condition begins when the saturated seconds outnumber the others by this many, and ends when they have evened out, or
    /// when the whole backlog is sent.
    /// </summary>
    private const int Seconds = 3;

    private int _level;
    private bool _hadBacklog;

    /// <summary>Updates the condition. Called once a second.</summary>
    public void Beat()
    {
        var waiting = context.Capacity.Bandwidth.AllWaiting;
        var cause = DescribeCause(waiting);
        var hasDrained = cause is null && _hadBacklog && waiting == 0;
        _hadBacklog = waiting > 0;
        _level = hasDrained ? 0 : Math.Clamp(_level + (cause is null ? -1 : 1), 0, Seconds);
        if (_level is 0 or Seconds) conditions.Report(ConditionKind.GatewaySaturated, cause);
    }

    private string? DescribeCause(long waiting)
    {
        const string Remedy = "Sealers and outbound peers go first. Add a gateway, or raise Bloom:Gateway:BandwidthLimit";
        var bandwidth = context.Capacity.Bandwidth;
        var isShort = context.Capacity.IsShortFor(PeerRank.Stranger);
        if (waiting >= CrowdedBytes || (isShort && waiting > 0))
            return $"the gateway's bandwidth of {bandwidth.Limit / 1e6:0.###} MB/s is saturated, so strangers wait. {Remedy}";
        if (isShort) return "the gateway's memory for unsent messages is saturated, so strangers wait: its link or its peers are too slow";
        return transactions.Announcer.Spread.IsSaturated
            ? $"the gateway's budget for announcements is saturated, so strangers get some payments only with their blocks. {Remedy}"
            : null;
    }
}
