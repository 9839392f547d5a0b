using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Waiting;

/// <summary>Reads each final block once while somebody waits on this silo, and ends the waits for its transactions.</summary>
/// <remarks>
/// Events only wake the reader, because they can be lost. It continues from the hash of its newest block. If a repair, a failover or a
/// reorganisation has taken that block away, it begins again at the final block, and every wait looks for its transaction again.
/// It uses the connections of the chain, so it waits behind no other reader.
/// </remarks>
internal sealed class FinalBlockReader(
    BlockQueries queries, IChainStore chain, IVoteStore votes, ChainParameters parameters, IGrainFactory grains, TimeProvider time,
    ILogger<FinalBlockReader> log) : BackgroundService
{
    /// <summary>How long a lost event or a failure delays the reader.</summary>
    public static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>How long the reader goes on after the last wait. A wallet may still ask for its receipt, or pay again.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromSeconds(5);

    /// <summary>How long a step may take. A silent connection to the database would hold it for half a minute.</summary>
    public static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(5);

    /// <summary>The most blocks of one step. A reader that is further behind, as during a sync, begins again at the final block.</summary>
    public const int MaxBehind = 100;

    private const int MaxStepBytes = 2 << 20, MaxEvents = 256;
    private const string NoAnswer = "the store has not answered in time";

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, Awaited> _awaited = [];
    private readonly Signal _news = new(), _reading = new();
    private readonly OncePerMinute _logged = new(time);

    /// <summary>Null while the reader rests, and until it has found the final block.</summary>
    private volatile RecentBlocks? _recent;

    private bool _isResting = true;

    /// <summary>The number of steps that have begun, and the time at which the last wait has ended.</summary>
    private long _steps, _lastWait;

    /// <summary>Every later block is read when it is final; null if the reader has not begun.</summary>
    public int? Height => _recent?.Newest?.Height;

    public (RecentBlock Block, int Index)? Find(Hash256 txid) => _recent?.Find(txid);

    /// <summary>Makes the reader look for new final blocks now.</summary>
    public void Wake() => _news.Set();

    /// <summary>Forgets the branch of a block that the store no longer calls final.</summary>
    public void Drop(RecentBlocks branch)
    {
        Interlocked.CompareExchange(ref _recent, null, branch);
        Wake();
    }

    /// <summary>Begins a wait, which sees all blocks that are read from now on. The caller must dispose of it.</summary>
    public Wait Begin(Hash256 txid)
    {
        using var locked = _lock.EnterScope();
        if (!_awaited.TryGetValue(txid, out var awaited)) _awaited.Add(txid, awaited = new());
        (awaited.Waits, awaited.Step) = (awaited.Waits + 1, _steps);
        if (_isResting) Wake();
        return new Wait(this, txid, awaited);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Loops.Join([ReadBlocks(stoppingToken), FollowEvents(stoppingToken)], stoppingToken);

    private async Task ReadBlocks(CancellationToken stopping)
    {
        while (true)
        {
            if (TryRest())
            {
                await _news.Wait(stopping);
                continue;
            }

            _reading.Set();
            using var late = new CancellationTokenSource(LongestStep, time);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping, late.Token);
            try
            {
                _news.Reset();
                if (!await Step(end.Token)) await _news.Wait(Poll, time, stopping);
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                if (_logged.TryTake()) log.FinalBlocksNotRead(late.IsCancellationRequested ? NoAnswer : failure.Message);
                await Task.Delay(Poll, time, stopping);
            }

            stopping.ThrowIfCancellationRequested();
        }
    }

    private bool TryRest()
    {
        using var locked = _lock.EnterScope();
        _isResting = _awaited.Count == 0 && (_isResting || time.GetElapsedTime(_lastWait) >= Linger);
        if (_isResting) _recent = null;
        return _isResting;
    }

    /// <summary>Reads the next final blocks, and returns whether to go on at once.</summary>
    private async Task<bool> Step(CancellationToken cancellation)
    {
        long step;
        lock (_lock) step = ++_steps;
        var known = _recent;
        var start = known?.Newest!.Height
            ?? Math.Max(await votes.ReadFinalHeight(cancellation), ((await chain.ReadTip(cancellation))?.Height ?? 0) - MaxBehind);
        var listed = await queries.ListBlocks(start, MaxBehind + 1).WaitAsync(cancellation);
        var final = listed.TakeWhile(FinalityRule.CountsAsFinal).ToList();
        if (known is not null && (final.Count > MaxBehind || ConfirmedBlock.Of(known.Newest!, final.FirstOrDefault(), queries) is null))
        {
            Drop(known);
            return true;
        }

        var next = (known is null ? final.TakeLast(1) : final.Skip(1)).ToList();
        if (next.Count == 0) return false;
        var recent = known ?? new RecentBlocks();
        var bodies = await chain.ReadBlocks(next.ConvertAll(block => BlockHeader.HashOf(block.Header)), MaxStepBytes, cancellation);
        foreach (var (summary, bytes) in next.Zip(bodies))
        {
            if (bytes is null) return false;   // a failover has lost the block, which the next step notices
            var block = recent.Add(summary.Height, StoredRows.BlockOf(bytes));
            if (known is null) _recent = recent;
            End(block, ConfirmedBlock.Of(block, summary, queries), step);
        }

        if (known is null) EndAll();
        return bodies.Count < next.Count;
    }

    private void End(RecentBlock block, ConfirmedBlock? confirmed, long step)
    {
        using var locked = _lock.EnterScope();
        foreach (var (index, txid) in block.Txids.Index())
        {
            // A wait that has come during this step needs a later word of the store.
            if (_awaited.Remove(txid, out var awaited)) awaited.End.SetResult(awaited.Step < step ? (confirmed!, index) : null);
        }
    }

    /// <summary>Lets all waits look again, because their transactions may be in blocks that the reader has left out.</summary>
    private void EndAll()
    {
        using var locked = _lock.EnterScope();
        foreach (var awaited in _awaited.Values) awaited.End.SetResult(null);
        _awaited.Clear();
        _lastWait = time.GetTimestamp();
    }

    private async Task FollowEvents(CancellationToken stopping)
    {
        var events = grains.GetGrain<IEventLogGrain>(IEventLogGrain.Key);
        while (await _reading.Wait(stopping))
        {
            try
            {
                for (EventPosition? position = null; !Volatile.Read(ref _isResting);)
                {
                    var page = await events.Read(position, MaxEvents).WaitAsync(stopping);
                    if (position is null || page.Events.Any(MayMakeFinal)) Wake();
                    position = page.End;
                    if (page.IsCrowded) await Task.Delay(Poll, time, stopping);
                }
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                log.EventsNotFollowed(failure);
                await Task.Delay(Poll, time, stopping);
            }
        }
    }

    private bool MayMakeFinal(NodeEvent news) => news is EventsMissed
        || (news is TipMoved tip && (tip.FinalHeight is not null || parameters.Definition?.QuorumAt(tip.Height) is null));

    private void Leave(Hash256 txid, Awaited awaited)
    {
        using var locked = _lock.EnterScope();
        if (--awaited.Waits == 0 && !awaited.End.Task.IsCompleted) _awaited.Remove(txid);
        _lastWait = time.GetTimestamp();
    }

    /// <summary>One caller's wait for a transaction.</summary>
    internal sealed class Wait(FinalBlockReader reader, Hash256 txid, Awaited awaited) : IDisposable
    {
        /// <summary>Completes with the final block and the position in it; with null if the caller must look again.</summary>
        public Task<(ConfirmedBlock Block, int Index)?> Ended => awaited.End.Task;

        public void Dispose() => reader.Leave(txid, awaited);
    }

    /// <summary>All waits for one transaction.</summary>
    internal sealed class Awaited
    {
        public TaskCompletionSource<(ConfirmedBlock Block, int Index)?> End { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Waits { get; set; }

        /// <summary>The last step that had begun when the newest of them came.</summary>
        public long Step { get; set; }
    }
}
