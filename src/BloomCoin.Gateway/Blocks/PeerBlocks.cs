using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Blocks;

/// <summary>The state of the block exchange with one peer.</summary>
internal sealed class PeerBlocks
{
    private readonly SessionRegistry _sessions;
    private readonly SyncDownloads _downloads;
    private StrongBox<Hash256>? _announced;
    private HeaderRequests? _headerRequests;
    private BlockRequests? _blockRequests;
    private int _valid;

    public PeerBlocks(PeerSession session, SessionRegistry sessions, SyncDownloads downloads)
    {
        (Session, _sessions, _downloads) = (session, sessions, downloads);
        Incoming = new IncomingBlock(this);
    }

    public PeerSession Session { get; }

    /// <summary>GET_HEADERS that the peer has not answered.</summary>
    public HeaderRequests HeaderRequests =>
        _headerRequests ?? Interlocked.CompareExchange(ref _headerRequests, new(Session), null) ?? _headerRequests;

    /// <summary>GET_BLOCKS that the peer has not answered.</summary>
    public BlockRequests BlockRequests =>
        _blockRequests ?? Interlocked.CompareExchange(ref _blockRequests, new(Session, _downloads), null) ?? _blockRequests;

    /// <summary>False until the requests are first used. Most peers are never asked, and have no deadlines for answers.</summary>
    public bool WasAsked => Volatile.Read(ref _headerRequests) is not null || Volatile.Read(ref _blockRequests) is not null;

    /// <summary>Blocks that the peer has.</summary>
    public KnownHashes Known { get; } = new(BlockSpread.MaxKnown);

    public IncomingBlock Incoming { get; }

    /// <summary>The sealer of the last block from a chosen peer that this node's definition of the network does not know; null if there is none.</summary>
    public UnknownSealer? UnknownSealer { get; set; }

    /// <summary>The last block that the peer announced or pushed; null before the first. Written by the receive loop, read by the heartbeat.</summary>
    public Hash256? Announced
    {
        get => Volatile.Read(ref _announced)?.Value;
        set
        {
            Volatile.Write(ref _announced, value is { } hash ? new StrongBox<Hash256>(hash) : null);
            Session.Merits.AnnouncedBlock();
        }
    }

    /// <summary>Credits the peer with a new valid block. Fast blocks are reported in groups, because a report takes two calls.</summary>
    public void NoteValid()
    {
        var together = Session.Context.HasFastBlocks ? Session.Context.Network.Heights(seconds: 10) : 1;
        if (Interlocked.Increment(ref _valid) % together == 0) Session.Note(PeerEvent.ValidBlock, together);
    }

    /// <summary>Records that the peer has a block, and reports it to the sync at once, which requests the block if it is missing here.</summary>
    public void Announce(Hash256 hash)
    {
        Announced = hash;
        _sessions.SignalChange();
    }
}

/// <summary>The sealer of a refused block.</summary>
/// <param name="Key">Its public key.</param>
/// <param name="Height">The height for which it sealed the block.</param>
/// <param name="At">The timestamp of the refusal.</param>
internal sealed record UnknownSealer(Hash256 Key, int Height, long At)
{
    /// <summary>Reads the sealer of a block; null if the block names none.</summary>
    public static UnknownSealer? Of(ReadOnlyMemory<byte> bytes, long now) => Block.TryParse(bytes, out var block, out _) && block.Transactions.Count > 0
        ? new UnknownSealer(block.Sealer, (int)Math.Min(block.Transactions[0].Inputs[0].Spends.Index, int.MaxValue), now)
        : null;
}

/// <summary>The GET_HEADERS that waits for its HEADERS. There is at most one for each peer, because an answer names only its first height.</summary>
internal sealed class HeaderRequests(PeerSession session)
{
    private readonly Lock _lock = new();
    private Pending? _pending;

    /// <summary>The start of a request that an announcement may have answered. The real answer may still arrive, and must not count as a violation then.</summary>
    private uint? _late;

    /// <summary>How long the request has been pending; null if there is none.</summary>
    public TimeSpan? Age => Volatile.Read(ref _pending) is { } pending ? session.Context.Time.GetElapsedTime(pending.Sent) : null;

    /// <summary>Sends a request and returns its answer. Fails if the connection ends first.</summary>
    public Task<HeaderRange> Ask(int start, int count)
    {
        var pending = new Pending((uint)start, count, session.Context.Time.GetTimestamp());
        lock (_lock)
        {
            if (_pending is not null) throw new PeerUnavailableException($"{PeerAddress.Display(session.Key)} already has a pending request for headers");
            _pending = pending;
        }

        session.Send(new GetHeadersMessage((uint)start, (uint)count));
        if (session.Connection.Cause is { } cause) Abandon(cause);
        return pending.Answer.Task;
    }

    /// <summary>Handles HEADERS. Returns false if the message answers no request and can at best be an announcement.</summary>
    public bool Deliver(HeadersMessage answer)
    {
        Pending? pending;
        lock (_lock)
        {
            var count = answer.Headers.Count;
            var isLate = _late == answer.StartHeight;
            if (_pending?.Start != answer.StartHeight || (isLate && count > _pending.Count))
            {
                if (!isLate) return false;
                _late = null;
                return count is 0 or > HeadersMessage.MaxAnnounced;   // a late answer as short as an announcement is treated as one, because it shows the peer's height
            }

            pending = _pending;
            _pending = null;

            // An announcement that starts at the requested height looks like a short answer and is as useful, so it is taken as the answer.
            if (count is > 0 and <= HeadersMessage.MaxAnnounced && count < pending.Count) _late = pending.Start;
        }

        if (answer.Headers.Count > pending.Count)
        {
            var cause = $"{answer.Headers.Count} headers instead of at most {pending.Count}";
            session.Violate(MessageType.Headers, ViolationKind.TooManyHeaders, cause);
            pending.Answer.TrySetException(new PeerUnavailableException(cause));
            return true;
        }

        pending.Answer.TrySetResult(new HeaderRange((int)pending.Start, answer.Headers.Bytes.ToArray()));
        return true;
    }

    /// <summary>Fails the request because the connection has ended.</summary>
    public void Abandon(CloseCause cause)
    {
        Pending? pending;
        lock (_lock)
        {
            pending = _pending;
            _pending = null;
        }

        pending?.Answer.TrySetException(new PeerUnavailableException($"{PeerAddress.Display(session.Key)}: {cause.Reason}, {cause.Detail}"));
    }

    private sealed record Pending(uint Start, int Count, long Sent)
    {
        public TaskCompletionSource<HeaderRange> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>The GET_BLOCKS of one peer that wait for BLOCK and NOT_FOUND. A block is matched to its request by its hash.</summary>
internal sealed class BlockRequests(PeerSession session, SyncDownloads downloads)
{
    /// <summary>The maximum duration of a request. It then completes with the blocks that have arrived, and the rest is requested from other peers.</summary>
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
    /// Sends a request. Completes when every hash is answered or the requested number of bytes has arrived, or with the blocks received so far
    /// when the connection ends.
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
            if (_pending.Count(one => one.IsAnnounced) >= BlockSources<PeerBlocks>.MaxUnanswered) return false;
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

    /// <summary>Completes requests that have taken too long. Called once a second for every peer, so it allocates nothing while none is pending.</summary>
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

    /// <summary>True for a block that the peer has just announced. Its header is not validated, so its memory is limited like that of a pushed block.</summary>
    public bool IsAnnounced { get; init; }

    /// <summary>The timestamp of the request.</summary>
    public long Sent => sent;

    public Task<BlockBatch> Answer => _answer.Task;

    public bool IsComplete => _answer.Task.IsCompleted;

    /// <summary>
    /// Adds a block. Returns false if this request does not wait for it. The answer is complete once it has the requested number of bytes; the
    /// caller requests the rest again.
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

    /// <summary>Finds a pending hash. Peers answer in order, so the search starts behind the last hash found and nearly always ends there.</summary>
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
