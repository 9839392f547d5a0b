using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Web.Api;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Options;

namespace BloomCoin.Web.Live;

/// <summary>Reads the frames of the live view. Not thread-safe.</summary>
/// <remarks>
/// The state is sampled for each frame, and every other part at most once a second. It follows no events, so the number of calls has a
/// limit that does not depend on the rate of blocks or payments.
/// </remarks>
internal sealed class LiveReader(
    IBloomClient node,
    ChainParameters network,
    PendingTransactions mempool,
    LatestPayments payments,
    CoherenceHistory coherence,
    HealthPoll health,
    TimeProvider time,
    IOptions<JsonOptions> json,
    IGrainFactory? grains = null,
    WebSettings? settings = null)
{
    private const int Blocks = 12, Payments = 6, MaxPeers = 1000;

    /// <summary>Listing peers costs a call for each, so a list is used for a second for this many of them.</summary>
    private const int PeersPerSecond = 200;

    /// <summary>How long the state may take before viewers learn that there is no answer yet, and before the node is asked anew.</summary>
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(3), AnswerTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a list of peers is used while their number is the same.</summary>
    private static readonly TimeSpan PeersLifetime = TimeSpan.FromMinutes(1);

    private readonly NodePoll _poll = new(node);
    private readonly ClusterPoll _silos = new(node, time);
    private readonly VitalsPoll? _figures = grains is null ? null : new(grains, time);
    private readonly BackgroundPart _blocks = new(time), _payments = new(time), _peers = new(time);
    private readonly BackgroundPart _health = new(time), _cluster = new(time), _proposals = new(time), _vitals = new(time);

    /// <summary>The reading of the state that has not been used yet, and when it began.</summary>
    private (Task<NodeSnapshot> Task, long Began)? _reading;

    private string? _state, _lost;
    private ChainTip? _tip;
    private IReadOnlyList<BlockSummaryFacts> _knownBlocks = [];
    private (LivePeers List, int? Connections, long At)? _knownPeers;
    private int? _connections;

    /// <summary>Returns the next frame. Waits for the node at most as long as a frame lasts.</summary>
    public async Task<LiveFrame> Read(CancellationToken stopping)
    {
        var (reading, began) = _reading ??= (ReadSnapshot(stopping), time.GetTimestamp());
        await ((Task)reading).WaitAsync(LiveFeed.FrameInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.ThrowIfCancellationRequested();
        if (reading.IsCompleted) await Apply(reading);
        else if (time.GetElapsedTime(began) >= Late) _lost ??= Describe(new TimeoutException());

        return new LiveFrame(
            _state,
            _tip is { } tip ? Poll(_blocks, end => ReadBlocks(tip, end)) : null,
            Poll(_payments, ReadPayments),
            Poll(_peers, ReadPeers),
            Poll(_health, health.Read),
            Poll(_cluster, ReadCluster),
            _lost)
        {
            Proposals = Poll(_proposals, end => ProposalRoutes.ListUnapproved(node, network, end)),
            Vitals = _figures is null ? null : Poll(_vitals, _figures.Read),
        };

        string? Poll<T>(BackgroundPart part, Func<CancellationToken, Task<T>> read) => part.Poll(async () => Write(await read(stopping)));
    }

    private async Task Apply(Task<NodeSnapshot> reading)
    {
        _reading = null;
        try
        {
            var snapshot = await reading;
            var miner = snapshot.Miners is [var first, ..] ? first.Value.Coherence : (double?)null;
            coherence.Add(snapshot.WorkingHeight, snapshot.Merge?.Coherence, miner);
            (_state, _tip, _lost) = (Write(LiveState.Of(snapshot, time.GetUtcNow())), snapshot.Tip, null);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            _lost = Describe(failure);
        }
    }

    /// <summary>Says why there is no state. A node that is slow has not failed, as far as anybody knows.</summary>
    private string Describe(Exception failure) => Write(failure switch
    {
        OperationCanceledException or TimeoutException => new { reason = "no answer", slow = true },
        StoreUnavailableException or { InnerException: StoreUnavailableException } => new { reason = NodeHealth.StoreFails, slow = false },
        _ => new { reason = failure.Message, slow = false },
    });

    /// <remarks>A fast block begins from its parent's merge, which is shown until the same sealers have shared their new phases.</remarks>
    private async Task<NodeSnapshot> ReadSnapshot(CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(AnswerTimeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping, timeout.Token);
        var snapshot = await _poll.Read(limit.Token);
        if (network.MinBlockTime is null || snapshot.End?.BlocksSincePayment != 0) return snapshot;
        var parent = await node.Phases.GetRound(snapshot.Tip.Height, limit.Token);
        return parent?.Merged.Contributors > (snapshot.Merge?.Contributors ?? 0) ? snapshot with { Round = parent } : snapshot;
    }

    /// <remarks>Votes can make the tip final without a new block.</remarks>
    private async Task<IReadOnlyList<BlockSummaryFacts>> ReadBlocks(ChainTip tip, CancellationToken cancellation)
    {
        if (_knownBlocks is [{ Confirmations: not { Final: false } } newest, ..] && newest.Hash == $"{tip.Hash}") return _knownBlocks;
        return _knownBlocks = await BlockSummaryFacts.Read(node, tip.Height, Math.Min(Blocks, tip.Height + 1), cancellation);
    }

    private async Task<LivePayments> ReadPayments(CancellationToken cancellation)
    {
        mempool.Invalidate();
        return new((await mempool.Read(cancellation)).Count, await payments.Read(Payments, cancellation));
    }

    private async Task<LiveCluster> ReadCluster(CancellationToken cancellation)
    {
        var cluster = await _silos.Read(cancellation);
        _connections = cluster.Silos?.Sum(silo => silo.Peers);
        return cluster with { Lost = settings?.ListLostSilos?.Invoke() };
    }

    private async Task<LivePeers> ReadPeers(CancellationToken cancellation)
    {
        var connections = _connections;
        if (_knownPeers is var (known, before, at))
        {
            var hasChanged = connections != before || known.SilentGateways > 0;
            if (time.GetElapsedTime(at) < (hasChanged ? TimeSpan.FromSeconds(known.Counted / PeersPerSecond) : PeersLifetime)) return known;
        }

        var peers = LivePeers.Of(await node.Peers.List(PeerOrder.Age, descending: true, MaxPeers, cancellation));
        _knownPeers = (peers, connections, time.GetTimestamp());
        return peers;
    }

    private string Write<T>(T value) => JsonSerializer.Serialize(value, json.Value.SerializerOptions);
}
