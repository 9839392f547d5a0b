using System.Diagnostics.Metrics;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway;

/// <summary>Reports the number of connections, and for each queue its length, its limit, and how many items were dropped because it was full.</summary>
internal sealed class GatewayMetrics
{
    private readonly GatewayContext _context;
    private readonly SessionRegistry _sessions;
    private readonly TransactionRelay _transactions;
    private readonly PhaseGossip _phases;

    public GatewayMetrics(
        IMeterFactory meters, GatewayContext context, SessionRegistry sessions, Admission admission, TransactionRelay transactions,
        PhaseGossip phases)
    {
        (_context, _sessions, _transactions, _phases) = (context, sessions, transactions, phases);
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge("bloom.gateway.connections", Connections, "{connection}",
            "Established connections. Labels: direction.");
        meter.CreateObservableCounter("bloom.gateway.refusals", () => admission.Refusals.Measure(), "{connection}",
            "Refused inbound connections. Labels: reason.");
        meter.CreateObservableGauge("bloom.gateway.queue", () => Each(Length), "1",
            "Length of a queue that all peers share, in the queue's own unit. Labels: queue.");
        meter.CreateObservableGauge("bloom.gateway.queue_limit", () => Each(Limit), "1",
            "Maximum length of a queue that all peers share. Labels: queue.");
        meter.CreateObservableCounter("bloom.gateway.queue_dropped", () => Each(Dropped), "1",
            "Transactions, phases or connections that were dropped because a queue was full. Labels: queue.");
        meter.CreateObservableGauge("bloom.gateway.unsent", () => Unsent().Sum(), "By", "Unsent bytes of all connections.");
        meter.CreateObservableGauge("bloom.gateway.unsent_largest", () => Unsent().DefaultIfEmpty().Max(), "By", "Unsent bytes of the connection with the most.");
        meter.CreateObservableGauge("bloom.gateway.answers", () => sessions.All.Sum(session => session.WaitingAnswers), "{answer}",
            "Requests of peers that are not answered yet.");
        meter.CreateObservableGauge("bloom.gateway.paced", Paced, "By",
            "Bytes that Bloom:Gateway:BandwidthLimit holds back. Labels: rank.");
        meter.CreateObservableGauge("bloom.gateway.bandwidth_limit", () => context.Capacity.Bandwidth.Limit, "By",
            "Bytes that the gateway may send in a second; 0 without a limit.");
    }

    private static IEnumerable<Measurement<long>> Each(Func<GatewayQueue, long?> valueOf) =>
        from queue in Enum.GetValues<GatewayQueue>()
        let value = valueOf(queue)
        where value is not null
        select new Measurement<long>(value.Value, new KeyValuePair<string, object?>("queue", queue.ToString()));

    private static long? Limit(GatewayQueue queue) => queue switch
    {
        GatewayQueue.Transactions => Bounds.InboxOfStrangers,
        GatewayQueue.TransactionBytes => Bounds.InboxBytes,
        GatewayQueue.PhaseBatches => PhaseGathering.MaxBatches,
        GatewayQueue.UnaskedBlockBytes => Bounds.IncomingBlocks,
        GatewayQueue.LentBlockBytes => Bounds.SharedBlocksOfStrangers,
        GatewayQueue.UnsentBytes => Bounds.Unsent,
        GatewayQueue.ReceivedBytes => Bounds.Received,
        _ => Bounds.Announcements,
    };

    private long? Length(GatewayQueue queue) => queue switch
    {
        GatewayQueue.Transactions => _transactions.Inbox.Waiting.Count,
        GatewayQueue.TransactionBytes => _transactions.Inbox.Waiting.Bytes,
        GatewayQueue.PhaseBatches => _phases.Inboxes.Max(inbox => inbox.Batches),
        GatewayQueue.UnaskedBlockBytes => _context.Capacity.IncomingBlocks.Bytes,
        GatewayQueue.LentBlockBytes => _context.Capacity.SharedBlocks.Bytes,
        GatewayQueue.UnsentBytes => _context.Capacity.Unsent.Bytes,
        GatewayQueue.ReceivedBytes => _context.Capacity.Received.Bytes,
        _ => _transactions.Announcer.Spread.Waiting,
    };

    private long? Dropped(GatewayQueue queue) => queue switch
    {
        GatewayQueue.Transactions => _transactions.Inbox.Dropped,
        GatewayQueue.PhaseBatches => _phases.Inboxes.Sum(inbox => inbox.Dropped),
        GatewayQueue.UnsentBytes => _context.Capacity.Unsent.Evicted,
        GatewayQueue.ReceivedBytes => _context.Capacity.Received.Evicted,
        _ => null,
    };

    private IEnumerable<long> Unsent() => _sessions.All.Select(session => session.Connection.Unsent);

    private IEnumerable<Measurement<int>> Connections()
    {
        var outbound = _sessions.AllEstablished.ToLookup(session => session.Outbound);
        return [Count(true), Count(false)];

        Measurement<int> Count(bool direction) => new(outbound[direction].Count(), SessionMetrics.DirectionLabel(direction));
    }

    private IEnumerable<Measurement<long>> Paced() => Enum.GetValues<BandwidthRank>()
        .Select(rank => new Measurement<long>(
            _context.Capacity.Bandwidth.Waiting(rank), new KeyValuePair<string, object?>("rank", rank.ToString())));
}

/// <summary>The queues that all peers of a gateway share.</summary>
internal enum GatewayQueue
{
    /// <summary>Transactions that wait for the mempool.</summary>
    Transactions,

    /// <summary>The size of the transactions that wait for the mempool, in bytes.</summary>
    TransactionBytes,

    /// <summary>Batches of phases, from the first phase to the end of the merge. Drops are counted in phases, not in batches.</summary>
    PhaseBatches,

    /// <summary>Bytes of blocks that peers send without a request, while they arrive or are validated.</summary>
    UnaskedBlockBytes,

    /// <summary>Bytes of long blocks that are being sent; each block counts once.</summary>
    LentBlockBytes,

    /// <summary>Announcements of transactions that at least one peer has not received.</summary>
    Announcements,

    /// <summary>The memory of all send queues, and of the answers that wait for them. Drops are closed connections.</summary>
    UnsentBytes,

    /// <summary>The memory of partly received frames, and of requests that wait. Drops are closed connections.</summary>
    ReceivedBytes,
}
