using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Sync;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Sync;

/// <summary>
/// Downloads the blocks of checked headers from many peers in parallel, and appends them to the chain in order.
/// </summary>
internal sealed class BranchDownload(
    HashQueue hashes, IChainLink chain, BlockRequestSize size, AppendSize appendSize, PeerVerdicts verdicts, TimeProvider time, ILogger log)
{
    /// <summary>
    /// The size at which an answer ends, in bytes. Requests are sized by the length of earlier blocks, so an answer reaches twice the target only
    /// when the blocks become much larger.
    /// </summary>
    private const int MaxAnswerBytes = 2 * BlockRequestSize.TargetBytes;

    /// <summary>The most appends in flight. The chain judges the second while it stores the first.</summary>
    private const int MaxAppends = 2;

    private readonly BlockWindow _window = new(hashes.Start, time);
    private readonly List<Request> _requests = [];
    private readonly Dictionary<PeerLoad, RemotePeer> _used = [];
    private readonly RequestTraces _traces = new();

    /// <summary>The appends in flight: those of the first ranges of the window.</summary>
    private readonly Queue<(Task<AppendReport> Report, int Ranges)> _appends = [];

    /// <summary>Since when delivered blocks have waited for more although no append is in flight; null if none do.</summary>
    private long? _idleSince;

    /// <summary>The number of requests in flight.</summary>
    public int Requests => _requests.Count;

    /// <summary>Whether the chain has blocks of this download to judge or to store.</summary>
    public bool IsAppending => _appends.Count > 0;

    /// <summary>Whether it has an append of several ranges, which can take many seconds.</summary>
    public bool IsAppendingGathered => _appends.Any(append => append.Ranges > 1);

    /// <summary>The number of blocks that can be gathered or appended at once, beyond those of the window.</summary>
    public int MostGathered => (MaxAppends + 1) * BlocksAt(_window.Appended);

    /// <summary>The peers that were asked for blocks.</summary>
    public IReadOnlyCollection<PeerLoad> Used => _used.Keys;

    /// <summary>The tip after the last append; null before the first.</summary>
    public ChainTip? Tip { get; private set; }

    /// <summary>The time of the last appended block, as a timestamp of the clock; null before the first.</summary>
    public long? LastAppend { get; private set; }

    /// <summary>The number of appended blocks that were not stored before.</summary>
    public int NewBlocks { get; private set; }

    /// <summary>True if every block with a known header is stored.</summary>
    public bool IsDone => _window.Appended == hashes.End;

    public IEnumerable<Task> InFlight =>
        _requests.Select(request => (Task)request.Answer).Concat(_appends.Take(1).Select(append => append.Report));

    /// <summary>Sends the requests that the window assigns to peers, and appends the next ranges if they are complete.</summary>
    public void Assign(IReadOnlyCollection<SyncCandidate> candidates)
    {
        var remotes = candidates.ToDictionary(candidate => candidate.Load, candidate => candidate.Remote);
        IReadOnlyCollection<PeerLoad> peers = size.IsKnown ? remotes.Keys : [.. remotes.Keys.Where(peer => peer.Asks.Count == 0)];
        StartAppends();
        var gathered = _appends.Sum(append => append.Ranges - 1) + Gather().Ranges.Count - 1;
        var assignment = _window.Assign(peers, hashes.End, size.Next, Math.Max(0, gathered));
        foreach (var silent in assignment.Silent) verdicts.Slow(_used[silent], "blocks", time.GetElapsedTime(silent.Asks[0].AskedAt));
        foreach (var ask in assignment.Asks)
        {
            var remote = _used[ask.Peer] = remotes[ask.Peer];
            var wanted = BlockRequest.For(hashes.Slice(ask.Start, ask.Count), MaxAnswerBytes);
            var trace = new RequestTrace();
            _requests.Add(new Request(ask, remote, trace, trace.Ask(remote, wanted)));
        }
    }

    /// <summary>Processes the answers and the append that have completed. Returns the chain's refusal if it ends this download.</summary>
    /// <exception cref="Exception">The append failed: the chain's grain or its store is unavailable.</exception>
    public BlockRefusal? Settle()
    {
        foreach (var request in _requests.Where(request => request.Answer.IsCompleted).ToList())
        {
            _requests.Remove(request);
            Complete(request);
        }

        while (_appends.Count > 0 && _appends.Peek().Report.IsCompleted)
        {
            var report = _appends.Dequeue().Report.GetAwaiter().GetResult();
            if (report.Refusal is not null) _appends.Clear();   // the next range follows a block that was refused, so it is appended again
            if (Complete(report) is { } refusal) return refusal;
        }

        return null;
    }

    /// <inheritdoc cref="BlockWindow.CanGoOn"/>
    public bool CanGoOn(IReadOnlyCollection<SyncCandidate> candidates, bool evenSilent) =>
        _appends.Count > 0 || _window.CanGoOn([.. candidates.Select(candidate => candidate.Load)], hashes.End, evenSilent);

    /// <summary>Ends the download. Requests in flight still count towards the limits of their peers until they are answered.</summary>
    public void Abandon()
    {
        foreach (var request in _requests) Release(request);
        _requests.Clear();
    }

    private void StartAppends()
    {
        while (_appends.Count < MaxAppends && Gather() is ([var first, ..] ranges, var isFull))
        {
            if (!isFull && (_appends.Count > 0 || time.GetElapsedTime(_idleSince ??= time.GetTimestamp()) < AppendSize.LongestWait)) return;
            _idleSince = null;
            var append = _traces.Append(first.Start, () => ranges.Count == 1 ? chain.Append(new(first.Blocks!)) : AppendTogether(ranges));
            _appends.Enqueue((append, ranges.Count));
        }
    }

    /// <summary>Returns the delivered ranges for the next append, and whether no further one can join them.</summary>
    private (List<BlockRange> Ranges, bool IsFull) Gather()
    {
        var (ranges, bytes, appending) = (new List<BlockRange>(), 0L, _appends.Sum(append => append.Ranges));
        while (_window.ReadyAfter(appending + ranges.Count) is { } next)
        {
            bytes += next.Blocks!.Length;
            if (ranges.Count > 0 && bytes > appendSize.Bytes) return (ranges, true);
            ranges.Add(next);

            // The next range is probably as long as this one.
            var (start, end) = (ranges[0].Start, (long)next.End + next.Count);
            var isFull = end - start > BlocksAt(start) || bytes + next.Blocks.Length > appendSize.Bytes;
            if (isFull || end > hashes.End - AppendSize.NearTip || next.Blocks.Length >= AppendSize.LongAnswer) return (ranges, true);
        }

        return (ranges, false);
    }

    /// <summary>The first blocks are not gathered: only stored ones show that the node is behind, and that the branch is real.</summary>
    private int BlocksAt(int height) => NewBlocks < GetBlocksMessage.MaxCount ? 0 : appendSize.BlocksAt(height);

    private async Task<AppendReport> AppendTogether(List<BlockRange> ranges)
    {
        var (blob, started) = (GC.AllocateUninitializedArray<byte>(ranges.Sum(range => range.Blocks!.Length)), time.GetTimestamp());
        var length = 0;
        foreach (var blocks in ranges.Select(range => range.Blocks!))
        {
            blocks.CopyTo(blob, length);
            length += blocks.Length;
        }

        try
        {
            var report = await chain.AppendGathered(new BlockBatch(blob));
            appendSize.Record(length, time.GetElapsedTime(started));
            return report;
        }
        catch
        {
            appendSize.RecordFailure(length);
            throw;
        }
    }

    private void Complete(Request request)
    {
        var (ask, remote) = (request.Ask, request.Peer);
        if (!request.Answer.IsCompletedSuccessfully)
        {
            log.BlocksLost(request.Answer.Exception?.InnerException, remote.Address, ask.Count, ask.Start);
            _window.Lose(ask);
            return;
        }

        var answer = request.Answer.GetAwaiter().GetResult();
        var (count, blocks) = InOrder(answer.Blob, ask);
        if (count > 0) size.Delivered(count, blocks.Length);
        if (count > 0) _traces.Delivered(ask.Start, request.Trace);
        if (count < ask.Count) log.BlocksMissing(remote.Address, count, ask.Count, ask.Start);
        if (_window.Deliver(ask, count, blocks, isCut: answer.Blob.Length >= MaxAnswerBytes))
            verdicts.Note(remote, PeerEvent.FastResponse);
    }

    private BlockRefusal? Complete(AppendReport report)
    {
        Tip = report.Tip;
        NewBlocks += report.New;
        if (report.Accepted > 0) LastAppend = time.GetTimestamp();

        // Blocks that were stored before are the first ones.
        var (accepted, old) = (report.Accepted, report.Accepted - report.New);
        while (accepted > 0 && _window.Ready is { Count: var count } range && count <= accepted)
        {
            if (count > old) verdicts.Note(_used[range.Deliverer!], PeerEvent.ValidBlock, count - old);
            (accepted, old) = (accepted - count, Math.Max(0, old - count));
            _window.Append(count);
        }

        var deliverer = report.Refusal is null ? null : _used[_window.Ready!.Deliverer!];
        if (deliverer is not null) _window.Append(accepted);
        hashes.DropBelow(_window.Appended);
        _traces.DropBelow(_window.Appended);
        if (deliverer is null || report.Refusal is not { } refusal) return null;

        var isBad = refusal.Kind == RefusalKind.Invalid || (refusal.Kind == RefusalKind.UnknownSealer && !deliverer.IsChosen);
        if (isBad || refusal.Kind == RefusalKind.Condemned) verdicts.Disconnect(deliverer, PeerFault.InvalidBlock, refusal.ToString());
        return isBad ? null : refusal;
    }

    /// <summary>Returns the leading blocks of an answer that are the requested ones, up to the first that is missing.</summary>
    private (int Count, byte[] Blocks) InOrder(byte[] answer, BlockAsk ask)
    {
        ReadOnlyMemory<byte> rest = answer;
        var (count, length) = (0, 0);
        while (count < ask.Count
            && BlockBatch.TryTake(ref rest, out var block)
            && block.Length >= BlockHeader.Length
            && ask.Start + count >= hashes.Start
            && BlockHeader.HashOf(block.Span) == hashes[ask.Start + count])
        {
            count++;
            length += BlockBatch.PrefixLength + block.Length;
        }

        return (count, length == answer.Length ? answer : answer[..length]);
    }

    private static async void Release(Request request)
    {
        await ((Task)request.Answer)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        BlockWindow.Forget(request.Ask);
    }

    private sealed record Request(BlockAsk Ask, RemotePeer Peer, RequestTrace Trace, Task<BlockBatch> Answer);
}

/// <summary>The trace of one request for blocks: from the request to the peer to the append of its blocks to the chain.</summary>
internal sealed class RequestTrace
{
    private ActivityContext _context;

    /// <summary>Sends the request and starts the trace.</summary>
    public async Task<BlockBatch> Ask(RemotePeer peer, BlockRequest wanted)
    {
        using var span = Instrumentation.StartTrace("bloom.sync.request", ActivityKind.Client);
        span?.SetTag("bloom.blocks", wanted.Count);
        _context = span?.Context ?? default;
        try
        {
            return await peer.RequestBlocks(wanted);
        }
        catch (Exception exception)
        {
            span.Fail(exception);
            throw;
        }
    }

    /// <summary>Appends the delivered blocks to the chain, in the same trace.</summary>
    public async Task<AppendReport> Append(Func<Task<AppendReport>> append)
    {
        using var span = _context == default ? null : Instrumentation.Source.StartActivity("bloom.sync.append", ActivityKind.Internal, _context);
        return await append();
    }
}

/// <summary>The traces of the ranges of blocks that wait to be appended, by the height of their first block.</summary>
internal sealed class RequestTraces
{
    private readonly SortedList<int, RequestTrace> _traces = [];

    public void Delivered(int start, RequestTrace trace) => _traces[start] = trace;

    public Task<AppendReport> Append(int start, Func<Task<AppendReport>> append) =>
        _traces.TryGetValue(start, out var trace) ? trace.Append(append) : append();

    public void DropBelow(int height)
    {
        while (_traces.Count > 0 && _traces.GetKeyAtIndex(0) < height) _traces.RemoveAt(0);
    }
}
