using System.Runtime.CompilerServices;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Web.Api;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace BloomCoin.Web.Live;

/// <summary>Reads the node once for all viewers of the live view, and not at all while there are none.</summary>
/// <remarks>
/// The oscillators move all the time and have no events, so they are sampled four times a second, with the progress of the sync. Blocks,
/// payments and peers are read when an event says that they have changed. A viewer that is ready for a frame gets the newest one: a slow
/// viewer skips frames, and no queue grows.
/// </remarks>
internal sealed class LiveFeed(
    IBloomClient node,
    ChainParameters network,
    PendingTransactions mempool,
    LatestPayments payments,
    CoherenceHistory coherence,
    HealthCheckService checks,
    TimeProvider time,
    IOptions<JsonOptions> json,
    IGrainFactory? grains = null) : BackgroundService
{
    private const int Blocks = 12, Payments = 6, MaxPeers = 1000;

    /// <summary>Payments are read in at most every fourth frame, because that lists the mempool.</summary>
    private const int PaymentsEvery = 4;

    /// <summary>Listing peers costs a call for each, so it is left out for one frame for this many listed peers: at most for 5 s.</summary>
    private const int PeersPerFrame = 50;

    private static readonly TimeSpan FrameInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a node may take to answer before the view reports it as lost.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    private static readonly LiveFrame Nothing = new(null, null, null, null, null, null, null);

    private readonly NodePoll _poll = new(node);
    private readonly Lock _lock = new();

    private TaskCompletionSource _watched = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<LiveFrame> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LiveFrame _latest = Nothing;
    private int _viewers, _frames, _framesUntilPeers;

    /// <summary>The parts that must be read again.</summary>
    private Parts _changed;

    /// <summary>The tip at which the blocks were read.</summary>
    private Hash256 _tip;

    /// <summary>The health checks, the silos, the proposals and the vitals; null until the first frame after a pause.</summary>
    private BackgroundPart? _health, _cluster, _proposals, _vitals;

    [Flags]
    private enum Parts
    {
        None = 0,
        Blocks = 1,
        Payments = 2,
        Peers = 4,
        All = Blocks | Payments | Peers,
    }

    /// <summary>Returns frames until cancelled, always the newest one. The node is read while somebody enumerates them.</summary>
    public async IAsyncEnumerable<LiveFrame> Watch([EnumeratorCancellation] CancellationToken cancellation)
    {
        lock (_lock)
        {
            // What is from before a pause is outdated.
            if (_viewers++ == 0) (_latest, _health, _cluster, _proposals, _vitals, _changed) = (Nothing, null, null, null, null, Parts.All);
            _watched.TrySetResult();
        }

        try
        {
            for (LiveFrame? seen = null; ;)
            {
                var next = _next.Task;
                if (_latest is var latest && ReferenceEquals(latest, seen)) latest = await next.WaitAsync(cancellation);
                yield return seen = latest;
            }
        }
        finally
        {
            lock (_lock)
            {
                if (--_viewers == 0) _watched = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                await _watched.Task.WaitAsync(stoppingToken);
                using var viewing = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
                for (var events = Task.CompletedTask; _watched.Task.IsCompleted; await Task.Delay(FrameInterval, time, stoppingToken))
                {
                    if (events.IsCompleted) events = ReadEvents(viewing.Token);
                    Publish(await Look(stoppingToken));
                }

                await viewing.CancelAsync();
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping, which also closes the connections of the viewers.
        }
    }

    /// <summary>Marks the parts that events change, until reading them fails.</summary>
    private async Task ReadEvents(CancellationToken end)
    {
        try
        {
            var position = await node.Events.GetPosition(end);
            MarkChanged(Parts.All);
            await foreach (var what in node.Events.Read(position, end))
            {
                MarkChanged(what switch
                {
                    CoherenceReached or AddressBanned or AddressUnbanned => Parts.None,
                    TransactionsAccepted => Parts.Payments,
                    ConnectionsChanged => Parts.Peers,
                    EventsMissed => Parts.All,
                    _ => Parts.Blocks | Parts.Payments,   // a new tip, or a block that has become final
                });
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            MarkChanged(Parts.All);   // the next frame reads everything, says so if that fails too, and starts a new reader
        }
    }

    private void MarkChanged(Parts parts)
    {
        lock (_lock) _changed |= parts;
    }

    /// <summary>Returns whether a part has changed since the last call.</summary>
    private bool ClearChanged(Parts part)
    {
        lock (_lock)
        {
            var isChanged = _changed.HasFlag(part);
            _changed &= ~part;
            return isChanged;
        }
    }

    private void Publish(LiveFrame frame)
    {
        var shown = _next;
        _latest = frame;
        _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        shown.SetResult(frame);
    }

    private async Task<LiveFrame> Look(CancellationToken stopping) => await ReadNode(stopping) with
    {
        Health = (_health ??= InBackground(cancellation => checks.Read(cancellation))).Poll(stopping),
        Cluster = (_cluster ??= InBackground(new ClusterPoll(node, time).Read)).Poll(stopping),
        Proposals = (_proposals ??= InBackground(end => ProposalRoutes.ListUnapproved(node, network, end))).Poll(stopping),
        Vitals = grains is null ? null : (_vitals ??= InBackground(new VitalsPoll(grains, time).Read)).Poll(stopping),
    };

    private BackgroundPart InBackground<T>(Func<CancellationToken, Task<T>> read) => new(async end => Write(await read(end)), time);

    private async Task<LiveFrame> ReadNode(CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(AnswerTimeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping, timeout.Token);
        try
        {
            var snapshot = await ReadSnapshot(limit.Token);
            var miner = snapshot.Miners is [var first, ..] ? first.Value.Coherence : (double?)null;
            coherence.Add(snapshot.WorkingHeight, snapshot.Merge?.Coherence, miner);
            return new LiveFrame(
                Write(LiveState.Of(snapshot, time.GetUtcNow())),
                await ReadBlocks(snapshot.Tip, limit.Token),
                await ReadPayments(limit.Token),
                await ReadPeers(limit.Token),
                Health: null,
                Cluster: null,
                Lost: null);
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested && failure is not OutOfMemoryException)
        {
            MarkChanged(Parts.All);
            var reason = failure switch
            {
                OperationCanceledException => "no answer",
                StoreUnavailableException or { InnerException: StoreUnavailableException } => NodeHealth.StoreFails,
                _ => failure.Message,
            };
            return _latest with { Lost = Write(new { reason }) };
        }
    }

    /// <remarks>A fast block begins from its parent's merge, which is shown until the same sealers have shared their new phases.</remarks>
    private async Task<NodeSnapshot> ReadSnapshot(CancellationToken cancellation)
    {
        var snapshot = await _poll.Read(cancellation);
        if (network.MinBlockTime is null || snapshot.End?.BlocksSincePayment != 0) return snapshot;
        var parent = await node.Phases.GetRound(snapshot.Tip.Height, cancellation);
        return parent?.Merged.Contributors > (snapshot.Merge?.Contributors ?? 0) ? snapshot with { Round = parent } : snapshot;
    }

    private async Task<string> ReadBlocks(ChainTip tip, CancellationToken cancellation)
    {
        if (!ClearChanged(Parts.Blocks) && tip.Hash == _tip && _latest.Blocks is { } known) return known;
        _tip = tip.Hash;
        return Write(await BlockSummaryFacts.Read(node, tip.Height, Math.Min(Blocks, tip.Height + 1), cancellation));
    }

    private async Task<string> ReadPayments(CancellationToken cancellation)
    {
        if (_latest.Payments is { } known && (++_frames % PaymentsEvery != 0 || !ClearChanged(Parts.Payments))) return known;
        mempool.Invalidate();
        var pending = (await mempool.Read(cancellation)).Count;
        if (pending > 0) MarkChanged(Parts.Payments);   // no event says that one is contested or has expired
        return Write(new LivePayments(pending, await payments.Read(Payments, cancellation)));
    }

    private async Task<string> ReadPeers(CancellationToken cancellation)
    {
        if (_latest.Peers is { } known && (--_framesUntilPeers > 0 || !ClearChanged(Parts.Peers))) return known;
        var list = await node.Peers.List(PeerOrder.Age, descending: true, MaxPeers, cancellation);
        _framesUntilPeers = list.Peers.Length / PeersPerFrame;
        if (list.SilentGateways > 0) MarkChanged(Parts.Peers);   // no event says that a gateway answers again
        return Write(LivePeers.Of(list));
    }

    private string Write<T>(T value) => JsonSerializer.Serialize(value, json.Value.SerializerOptions);
}
