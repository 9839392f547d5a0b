using System.Runtime.CompilerServices;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Web.Api;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace BloomCoin.Web.Live;

/// <summary>Polls the node four times per second for all viewers of the live view, and not at all while there are none.</summary>
/// <remarks>
/// A viewer that is ready for a frame gets the newest one. A slow viewer therefore skips frames, and no queue grows. There are at most
/// <see cref="MaxWatchers"/> viewers, and at most <see cref="MaxPerAddress"/> per address, so that one client cannot exclude all others.
/// </remarks>
internal sealed class LiveFeed(
    IBloomClient node, PendingTransactions mempool, LatestPayments payments, HealthCheckService checks, TimeProvider time, IOptions<JsonOptions> json) : BackgroundService
{
    /// <summary>The maximum number of viewers of one silo.</summary>
    public const int MaxWatchers = 200;

    /// <summary>The maximum number of viewers from one address.</summary>
    public const int MaxPerAddress = 20;

    private const int Blocks = 12, Payments = 6, MaxPeers = 1000;

    /// <summary>The list of peers is read in every eighth poll, because it changes slowly and queries every gateway.</summary>
    private const int PeersEvery = 8;

    /// <summary>Payments are read in every fourth poll, because the mempool is queried at most once a second.</summary>
    private const int PaymentsEvery = 4;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The shortest time between two runs of the health checks.</summary>
    private static readonly TimeSpan HealthInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long a node may take to answer before the view reports it as lost.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    private static readonly LiveFrame Nothing = new(null, null, null, null, null, null);

    private readonly NodePoll _poll = new(node);
    private readonly Lock _lock = new();

    /// <summary>The number of viewers by client, without zeros.</summary>
    private readonly Dictionary<CallerAccount, int> _viewers = [];
    private IReadOnlyList<BlockSummaryFacts> _blocks = [];
    private TaskCompletionSource _watched = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<LiveFrame> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LiveFrame _latest = Nothing;
    private int _watchers, _polls;

    /// <summary>The last run of the health checks. No frame waits for it, because a fault that viewers should see can make it slow.</summary>
    private Task<HealthFacts>? _checking;

    private long _checked;

    /// <summary>The number of viewers.</summary>
    public int Watchers => Volatile.Read(ref _watchers);

    /// <summary>Adds a viewer. Returns false if a limit is reached. After success, call <see cref="Leave"/> when the viewer disconnects.</summary>
    public bool TryEnter(CallerAccount caller)
    {
        lock (_lock)
        {
            var share = _viewers.GetValueOrDefault(caller);
            if (_watchers == MaxWatchers || share == MaxPerAddress) return false;
            _viewers[caller] = share + 1;
            if (_watchers++ > 0) return true;
            (_latest, _checking) = (Nothing, null);   // what is from before the pause is outdated
            _watched.TrySetResult();
            return true;
        }
    }

    public void Leave(CallerAccount caller)
    {
        lock (_lock)
        {
            if (--_viewers[caller] == 0) _viewers.Remove(caller);
            if (--_watchers == 0) _watched = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Returns frames until cancelled, always the newest one.</summary>
    public async IAsyncEnumerable<LiveFrame> Watch([EnumeratorCancellation] CancellationToken cancellation)
    {
        LiveFrame? seen = null;
        while (true)
        {
            var next = _next.Task;
            if (_latest is var latest && ReferenceEquals(latest, seen)) latest = await next.WaitAsync(cancellation);
            yield return seen = latest;
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                await _watched.Task.WaitAsync(stoppingToken);
                Show(await Look(stoppingToken));
                await Task.Delay(PollInterval, time, stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping, which also closes the connections of the viewers.
        }
    }

    private void Show(LiveFrame frame)
    {
        var shown = _next;
        _latest = frame;
        _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        shown.SetResult(frame);
    }

    private async Task<LiveFrame> Look(CancellationToken stopping) => await ReadNode(stopping) with { Health = ReadHealth(stopping) };

    private string? ReadHealth(CancellationToken stopping)
    {
        var health = _checking is { IsCompletedSuccessfully: true } run ? Write(run.Result) : _latest.Health;
        if (_checking is { IsCompleted: false } || (_checking is not null && time.GetElapsedTime(_checked) < HealthInterval)) return health;
        (_checking, _checked) = (checks.Read(stopping), time.GetTimestamp());
        return health;
    }

    private async Task<LiveFrame> ReadNode(CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(AnswerTimeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping, timeout.Token);
        try
        {
            var snapshot = await _poll.Read(limit.Token);
            var blocks = await ReadBlocks(snapshot, limit.Token);
            var peers = _polls % PeersEvery == 0 || _latest.Peers is null
                ? Write(LivePeers.Of(await node.Peers.List(PeerOrder.Age, descending: true, MaxPeers, limit.Token)))
                : _latest.Peers;
            var latestPayments = _polls % PaymentsEvery == 0 || _latest.Payments is null
                ? Write(new LivePayments((await mempool.Read(limit.Token)).Count, await payments.Read(Payments, limit.Token)))
                : _latest.Payments;
            _polls++;
            return new LiveFrame(
                Write(LiveState.Of(snapshot, time.GetUtcNow())),
                ReferenceEquals(blocks, _blocks) && _latest.Blocks is { } known ? known : Write(_blocks = blocks),
                latestPayments,
                peers,
                Health: null,
                Lost: null);
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested && failure is not OutOfMemoryException)
        {
            return _latest with { Lost = Write(new { reason = failure is OperationCanceledException ? "no answer" : failure.Message }) };
        }
    }

    private async Task<IReadOnlyList<BlockSummaryFacts>> ReadBlocks(NodeSnapshot snapshot, CancellationToken cancellation)
    {
        if (_blocks.Count > 0 && _blocks[0].Hash == snapshot.Tip.Hash.ToString()) return _blocks;
        return await BlockSummaryFacts.Read(node, snapshot.Tip.Height, Math.Min(Blocks, snapshot.Tip.Height + 1), cancellation);
    }

    private string Write<T>(T value) => JsonSerializer.Serialize(value, json.Value.SerializerOptions);
}
