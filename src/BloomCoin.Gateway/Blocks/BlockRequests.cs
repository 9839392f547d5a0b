using System.Collections.Concurrent;
using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay.Blocks;

namespace BloomCoin.Gateway.Blocks;

/// <summary>The GET_BLOCKS of one peer that wait for BLOCK and NOT_FOUND. A block is matched to its request by its hash.</summary>
internal sealed class BlockRequests(PeerSession session, SyncDownloads downloads)
{
    /// <summary>
    /// The maximum duration of a request. It then completes with the blocks that have arrived, and the rest is requested from other peers.
    /// </summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(90);

    private readonly Lock _lock = new();
    private readonly List<PendingBlocks> _pending = [];
    private long _progress;

    /// <summary>The GET_BLOCKS that the peer accepts; further requests wait before they are sent (spec/wire-protocol 5 and 6).</summary>
    private SendRate Rate => SendRate.PerMinute(MessageRates.OfSync(MessageType.GetBlocks, session.OffersFastSync));

    /// <summary>True while a request is pending.</summary>
    public bool Any
    {
        get
        {
            lock (_lock) return _pending.Count > 0;
        }
    }

    /// <summary>The time since the peer last answered for a requested block; null if no request is pending.</summary>
    public TimeSpan? Idle
    {
        get
        {
            lock (_lock) return _pending.Count == 0 ? null : session.Context.Time.GetElapsedTime(_progress);
        }
    }

    /// <summary>
    /// Sends a request. Completes when every hash is answered or the requested number of bytes has arrived, or with the blocks received so
    /// far when the connection ends.
    /// </summary>
    public async Task<BlockBatch> Ask(BlockRequest request)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.block.requested", ActivityKind.Client);
        span?.SetTag("bloom.blocks", request.Count).SetTag("network.peer.address", session.Connection.Remote.Address.ToString());
        await Pace();
        var pending = new PendingBlocks(request, session.Context.Time.GetTimestamp());
        downloads.Add(pending, this);
        try
        {
            lock (_lock) Add(pending);
            Send(request.Hashes);
            return await pending.Answer;
        }
        finally
        {
            downloads.Remove(pending);
        }
    }

    /// <summary>
    /// Requests a block that the peer has announced. Returns false if the peer does not accept a request now, or has left
    /// <see cref="BlockSources{TPeer}.MaxUnanswered"/> of them unanswered.
    /// </summary>
    public bool TryAsk(Hash256 announced, out Task<BlockBatch> answer)
    {
        var hashes = announced.ToArray();
        var pending = new PendingBlocks(new BlockRequest(hashes, MaxBytes: 1), session.Context.Time.GetTimestamp()) { IsAnnounced = true };
        answer = pending.Answer;
        lock (_lock)
        {
            if (_pending.Count(one => one.IsAnnounced) >= BlockSources<BlockPeer>.MaxUnanswered) return false;
            if (!session.SendLimits.TryTake(MessageType.GetBlocks, Rate)) return false;
            Add(pending);
        }

        Send(hashes);
        return true;
    }

    /// <summary>Returns whether the sync has requested a block that has not arrived.</summary>
    public bool Wants(Hash256 hash)
    {
        lock (_lock) return _pending.Exists(pending => !pending.IsAnnounced && pending.Wants(hash));
    }

    /// <summary>Returns whether a block was requested because the peer announced it, and has not arrived.</summary>
    public bool WantsAnnounced(Hash256 hash)
    {
        lock (_lock) return _pending.Exists(pending => pending.IsAnnounced && pending.Wants(hash));
    }

    /// <summary>Adds a block to the request that waits for it. Returns false if none does.</summary>
    public bool Deliver(Hash256 hash, BlockMessage block)
    {
        lock (_lock)
        {
            var index = 0;
            while (index < _pending.Count && !_pending[index].TryDeliver(hash, block.Block)) index++;
            if (index == _pending.Count) return false;
            Progress(index);
            return true;
        }
    }

    /// <summary>Handles the hashes of a NOT_FOUND. Returns false if none of them is requested.</summary>
    public bool Missing(ReadOnlySpan<byte> hashes)
    {
        var any = false;
        lock (_lock)
        {
            for (; hashes.Length >= Hash256.Length; hashes = hashes[Hash256.Length..])
            {
                var hash = new Hash256(hashes);
                var index = _pending.FindIndex(pending => pending.TryMiss(hash));
                if (index < 0) continue;
                any = true;
                Progress(index);
            }
        }

        return any;
    }

    /// <summary>Completes all requests because the connection has ended. Those without any block fail.</summary>
    public void Abandon(CloseCause cause)
    {
        lock (_lock)
        {
            foreach (var pending in _pending) pending.Abandon($"{PeerAddress.Display(session.Key)}: {cause.Reason}, {cause.Detail}");
            _pending.Clear();
        }
    }

    /// <summary>
    /// Completes requests that have taken too long. Called once a second for every peer, so it allocates nothing while none is pending.
    /// </summary>
    public void Expire()
    {
        lock (_lock)
        {
            if (_pending.Count > 0) _pending.RemoveAll(HasExpired);
        }
    }

    private bool HasExpired(PendingBlocks pending)
    {
        if (session.Context.Time.GetElapsedTime(pending.Sent) < Longest) return false;
        pending.Abandon($"{PeerAddress.Display(session.Key)}: no block in {Longest.TotalSeconds:0} s");
        return true;
    }

    /// <summary>Waits until the peer accepts another request.</summary>
    private async Task Pace()
    {
        var wait = session.SendLimits.Reserve(MessageType.GetBlocks, Rate);
        if (wait == TimeSpan.Zero) return;
        try
        {
            await Task.Delay(wait, session.Context.Time, session.Connection.Closing);
        }
        catch (OperationCanceledException exception)
        {
            throw new PeerUnavailableException($"{PeerAddress.Display(session.Key)}: the connection ended", exception);
        }
    }

    private void Add(PendingBlocks pending)
    {
        if (_pending.Count == 0) _progress = pending.Sent;
        _pending.Add(pending);
    }

    private void Send(byte[] hashes)
    {
        session.Send(new GetBlocksMessage(new HashList(hashes)));
        if (session.Connection.Cause is { } cause) Abandon(cause);
    }

    private void Progress(int index)
    {
        _progress = session.Context.Time.GetTimestamp();
        if (_pending[index].IsComplete) _pending.RemoveAt(index);
    }
}

/// <summary>
/// The pending requests of the sync at all peers of a gateway, so that an announcement need not ask each peer. Thread-safe.
/// </summary>
internal sealed class SyncDownloads
{
    private readonly ConcurrentDictionary<PendingBlocks, BlockRequests> _pending = new();

    public void Add(PendingBlocks request, BlockRequests peer) => _pending[request] = peer;

    public void Remove(PendingBlocks request) => _pending.TryRemove(request, out _);

    /// <inheritdoc cref="BlockRequests.Wants"/>
    public bool Contains(Hash256 block) => _pending.Any(request => request.Value.Wants(block));
}

/// <summary>One GET_BLOCKS and the blocks that have arrived for it. Not thread-safe; <see cref="BlockRequests"/> locks.</summary>
internal sealed class PendingBlocks(BlockRequest request, long sent)
{
    private readonly TaskCompletionSource<BlockBatch> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly BlockBatchBuilder _blocks = new();
    private readonly bool[] _settled = new bool[request.Count];
    private int _next, _open = request.Count;

    /// <summary>
    /// True for a block that the peer has just announced. Its header is not validated, so its memory is limited like that of a pushed
    /// block.
    /// </summary>
    public bool IsAnnounced { get; init; }

    /// <summary>The timestamp of the request.</summary>
    public long Sent => sent;

    public Task<BlockBatch> Answer => _answer.Task;

    public bool IsComplete => _answer.Task.IsCompleted;

    /// <summary>
    /// Adds a block. Returns false if this request does not wait for it. The answer is complete once it has the requested number of bytes;
    /// the caller requests the rest again.
    /// </summary>
    public bool TryDeliver(Hash256 hash, ReadOnlySpan<byte> block)
    {
        if (!TrySettle(hash)) return false;
        _blocks.Add(block);
        if (_open == 0 || _blocks.Length >= request.MaxBytes) _answer.TrySetResult(_blocks.Build());
        return true;
    }

    /// <summary>Records that the peer does not have a block. Returns false if this request does not wait for it.</summary>
    public bool TryMiss(Hash256 hash)
    {
        if (!TrySettle(hash)) return false;
        if (_open == 0) _answer.TrySetResult(_blocks.Build());
        return true;
    }

    /// <summary>Completes the answer with the blocks that have arrived; fails it if there are none.</summary>
    public void Abandon(string why)
    {
        if (_blocks.Count > 0) _answer.TrySetResult(_blocks.Build());
        else _answer.TrySetException(new PeerUnavailableException(why));
    }

    /// <summary>Returns whether a block is requested and has not arrived.</summary>
    public bool Wants(Hash256 hash) => IndexOf(hash) >= 0;

    private bool TrySettle(Hash256 hash)
    {
        if (IndexOf(hash) is not (>= 0 and var index)) return false;
        _settled[index] = true;
        _next = index + 1;
        _open--;
        return true;
    }

    /// <summary>
    /// Finds a pending hash. Peers answer in order, so the search starts behind the last hash found and nearly always ends there.
    /// </summary>
    private int IndexOf(Hash256 hash)
    {
        for (var tried = 0; tried < request.Count; tried++)
        {
            var index = (_next + tried) % request.Count;
            if (!_settled[index] && request[index] == hash) return index;
        }

        return -1;
    }
}
