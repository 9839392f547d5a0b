using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Connections;

/// <summary>
/// The frames that wait to be sent to one peer, encoded once into pooled memory and limited in bytes. Any thread adds frames; one loop sends
/// them.
/// </summary>
/// <remarks>
/// At most 4 MiB wait for a peer over all lanes (spec/wire-protocol 6.4), or a single larger frame. If another frame does not fit, the peer reads too
/// slowly. While less than <see cref="LowWater"/> waits, a frame of any length fits, so a sender that awaits <see cref="WaitForRoom"/> before each
/// frame is never refused.
/// A frame that exceeds the limit raises it until the queue is short again, so that a PONG behind a block of 32 MiB is still accepted.
/// The loop never waits for more frames: a frame that finds it idle wakes it, and frames that arrive during a send go together in the next one.
/// The exception is <see cref="Hold"/>. While received frames are handled, the answers are collected until there are 100, or 100 ms have passed, or all
/// frames are handled. 400 PINGs that arrive together then cost a few system calls instead of up to 400, and the delay is microseconds.
/// </remarks>
internal sealed class SendQueue(TimeProvider time, TrafficCounts? traffic = null, MemoryAccount? memory = null)
{
    /// <summary>The number of unsent bytes below which more of a long answer may be queued.</summary>
    public const int LowWater = 256 * 1024;

    /// <summary>The number of frames at which collected frames are sent.</summary>
    public const int MostHeld = 100;

    /// <summary>The time after which collected frames are sent.</summary>
    public static readonly TimeSpan LongestHeld = TimeSpan.FromMilliseconds(100);

    /// <summary>The number of chain bytes after which a waiting bulk frame is sent, so that a peer that syncs for hours still gets its phases.</summary>
    private const int ChainBeforeBulk = 64 * 1024;

    private readonly FrameLane?[] _lanes = new FrameLane?[SendLanes.Count];
    private readonly Lock _writing = new();
    private TaskCompletionSource? _room;
    private long _queued, _oversize;
    private int _frames;
    private bool _isFinishing, _closed;

    private readonly PoolSignal _signal = new();
    private bool _isWaiting, _isWoken, _isHeld;
    private int _below = SendLanes.Count;
    private int _chainSent;
    private long _heldSince;

    /// <summary>Where the woken loop waits for a thread; null for the thread pool itself.</summary>
    public WakeQueue? WakeQueue { get; set; }

    /// <summary>The number of bytes that the socket has not accepted yet.</summary>
    public long Queued => Interlocked.Read(ref _queued);

    /// <summary>The memory of the frames that wait in the bulk lane, in bytes.</summary>
    public int BulkMemory => _lanes[(int)SendLane.Bulk]?.Rented ?? 0;

    /// <summary>True if <see cref="Finish"/> was called and everything is sent.</summary>
    public bool IsFinished
    {
        get
        {
            lock (_writing) return _isFinishing && Frontmost() is null;
        }
    }

    /// <summary>
    /// Encodes a message into its lane. Returns false if it does not fit. After <see cref="Finish"/> or <see cref="Close"/> the message is
    /// ignored.
    /// </summary>
    public bool TryAdd<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct
    {
        var (lane, length) = (SendLanes.Of(message), FrameWriter.LengthOf(message));
        lock (_writing)
        {
            if (Admit(lane, length) is not { } frames) return IsOver;
            FrameWriter.Write(frames.Room(length), message);
            frames.Added(length);
            Added(lane, length);
            return true;
        }
    }

    /// <summary>Copies a frame into its lane.</summary>
    /// <inheritdoc cref="TryAdd{TMessage}"/>
    public bool TryAdd(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        var (lane, length) = (SendLanes.Of(header.Type), FrameHeader.Size + payload.Length);
        lock (_writing)
        {
            if (Admit(lane, length) is not { } frames) return IsOver;
            var room = frames.Room(length);
            header.Write(room);
            payload.CopyTo(room[FrameHeader.Size..]);
            frames.Added(length);
            Added(lane, length);
            return true;
        }
    }

    /// <summary>Adds a frame whose payload is not copied. It is returned to its owner when it is sent, or here if it is not queued.</summary>
    /// <inheritdoc cref="TryAdd{TMessage}"/>
    public bool TryAdd(SharedFrame frame)
    {
        var lane = SendLanes.Of(frame.Header.Type);
        lock (_writing)
        {
            if (Admit(lane, frame.Length) is not { } frames)
            {
                frame.Return();
                return IsOver;
            }

            frames.Add(frame);
            Added(lane, frame.Length);
            return true;
        }
    }

    /// <summary>Completes when less than <see cref="LowWater"/> waits.</summary>
    public Task WaitForRoom(CancellationToken cancellation)
    {
        lock (_writing)
        {
            if (_queued < LowWater || _closed) return Task.CompletedTask;
            _room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _room.Task.WaitAsync(cancellation);
        }
    }

    /// <summary>Removes bytes that the socket has accepted, from the front of the last piece.</summary>
    public void Sent(SendLane lane, int bytes)
    {
        lock (_writing)
        {
            _frames -= _lanes[(int)lane]!.Sent(bytes, traffic ?? TrafficCounts.Unseen);
            CountShare(lane, bytes);
            if (Interlocked.Add(ref _queued, -bytes) >= LowWater) return;
            _oversize = 0;
            ReleaseWaiters();
        }
    }

    /// <summary>Accepts no more frames. Those that wait are still sent.</summary>
    public void Finish()
    {
        lock (_writing)
        {
            _isFinishing = true;
            Wake();
        }
    }

    /// <summary>Accepts no more frames and wakes the loop, which then ends.</summary>
    public void Close()
    {
        lock (_writing)
        {
            if (_closed) return;
            _closed = true;
            ReleaseWaiters();
            Wake();
        }
    }

    /// <summary>Closes the queue and releases its memory. Only the loop may call it, at its end, because a send could still read the memory.</summary>
    public void Clear()
    {
        lock (_writing)
        {
            Close();
            foreach (var lane in _lanes) lane?.Clear();
        }
    }

    private bool IsOver => _closed || _isFinishing;

    /// <summary>Returns the lane for a new frame; null if the queue accepts no more frames, or if the frame does not fit.</summary>
    private FrameLane? Admit(SendLane lane, int length) => !IsOver && Fits(length) ? _lanes[(int)lane] ??= new FrameLane(memory) : null;

    private bool Fits(int length)
    {
        if (_queued + length <= Bounds.UnsentPerPeer + _oversize) return true;
        if (_queued >= LowWater) return false;
        _oversize = length;
        return true;
    }

    private void Added(SendLane lane, int length)
    {
        _frames++;
        Interlocked.Add(ref _queued, length);
        WakeIfDue(lane);
    }

    private void ReleaseWaiters()
    {
        _room?.TrySetResult();
        _room = null;
    }

    private bool IsDue => !_isHeld || _frames >= MostHeld || time.GetElapsedTime(_heldSince) >= LongestHeld;

    /// <summary>Returns the next bytes to send, at most <paramref name="most"/>, without removing them. Returns false if there are none.</summary>
    public bool TryPeek(int most, out SendPiece piece)
    {
        lock (_writing)
        {
            if (!_closed && IsDue && Next() is { } lane)
            {
                piece = Front(lane, most);
                return true;
            }

            piece = default;
            return false;
        }
    }

    /// <summary>
    /// Returns the next bytes after bandwidth was granted for a piece of <see cref="TryPeek"/>. They may belong to another lane, whose frames
    /// arrived since.
    /// </summary>
    public SendPiece Peek(int most)
    {
        lock (_writing) return Front(Next()!.Value, most);
    }

    /// <summary>Completes when there is something to send, or if <see cref="Wake"/> was called since the last wait.</summary>
    /// <param name="before">Ignores frames of this lane and those after it. A loop that waits for bandwidth is woken by more urgent frames only.</param>
    public ValueTask Wait(int before = SendLanes.Count)
    {
        lock (_writing)
        {
            if (_isWoken || _closed || (IsDue && (int?)Frontmost() < before))
            {
                _isWoken = false;
                return ValueTask.CompletedTask;
            }

            (_isWaiting, _below) = (true, before);
            return _signal.Wait();
        }
    }

    /// <summary>Ends the loop's current wait, or the next one if it is not waiting.</summary>
    public void Wake()
    {
        lock (_writing)
        {
            if (_isWaiting) _signal.Set(WakeQueue);
            else _isWoken = true;
            _isWaiting = false;
        }
    }

    /// <summary>Starts to collect frames until <see cref="Release"/>.</summary>
    public void Hold()
    {
        lock (_writing) (_isHeld, _heldSince) = (true, time.GetTimestamp());
    }

    /// <summary>Sends the collected frames.</summary>
    public void Release()
    {
        lock (_writing)
        {
            _isHeld = false;
            if (Frontmost() is { } lane) WakeIfDue(lane);
        }
    }

    private void WakeIfDue(SendLane lane)
    {
        if (_isWaiting && (int)lane < _below && IsDue) Wake();
    }

    private SendPiece Front(SendLane lane, int most) => new(lane, Frontmost()!.Value, _lanes[(int)lane]!.Front(most));

    /// <summary>Returns the lane to send from: the one with a partly sent frame, or the first that is not empty, except that bulk gets its share.</summary>
    private SendLane? Next()
    {
        for (var lane = 0; lane < SendLanes.Count; lane++)
        {
            if (_lanes[lane] is { IsInsideFrame: true }) return (SendLane)lane;
        }

        var first = Frontmost();
        return first == SendLane.Chain && _chainSent >= ChainBeforeBulk && Waits(SendLane.Bulk) ? SendLane.Bulk : first;
    }

    private SendLane? Frontmost()
    {
        for (var lane = SendLane.Control; lane <= SendLane.Bulk; lane++)
        {
            if (Waits(lane)) return lane;
        }

        return null;
    }

    private bool Waits(SendLane lane) => _lanes[(int)lane] is { IsEmpty: false };

    private void CountShare(SendLane lane, int bytes)
    {
        if (lane == SendLane.Bulk || !Waits(SendLane.Bulk)) _chainSent = 0;
        else if (lane == SendLane.Chain) _chainSent = Math.Min(_chainSent + bytes, ChainBeforeBulk);
    }
}

/// <summary>The lanes of frames that wait for a peer. Lanes let small urgent messages overtake large ones; within a lane the order is kept.</summary>
internal enum SendLane
{
    /// <summary>Handshake, keepalive and requests: small messages that the peer waits for. Never delayed by the bandwidth limit.</summary>
    Control,

    /// <summary>Blocks, headers, and the proofs of amendments, which must not arrive after the blocks of new sealers.</summary>
    Chain,

    /// <summary>All other messages, which may arrive a second later.</summary>
    Bulk,
}

/// <summary>Maps message types to lanes.</summary>
internal static class SendLanes
{
    public const int Count = 3;

    public static SendLane Of<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct => Of(TMessage.Type == MessageType.NotFound ? AskedBy(message) : TMessage.Type);

    /// <summary>Returns the lane of a type. For NOT_FOUND, pass the type of the requested data.</summary>
    public static SendLane Of(MessageType type) => type switch
    {
        MessageType.Version or MessageType.Verack or MessageType.Ping or MessageType.Pong => SendLane.Control,
        MessageType.GetHeaders or MessageType.GetBlocks or MessageType.GetTx or MessageType.GetPhase or MessageType.GetAddr => SendLane.Control,
        MessageType.Votes or MessageType.GetVotes => SendLane.Control,   // a vote must not wait for the next block
        MessageType.GetAmendment or MessageType.NeedBlock or MessageType.Links => SendLane.Control,
        MessageType.NodeId or MessageType.GetNodeId => SendLane.Control,
        MessageType.Block or MessageType.Headers or MessageType.Amendment => SendLane.Chain,
        MessageType.Approvals => SendLane.Bulk,
        MessageType.Tx or MessageType.Mempool or MessageType.Phase or MessageType.Coherence or MessageType.Addr => SendLane.Bulk,
        _ => throw new ArgumentOutOfRangeException(nameof(type), type, "is in no lane"),
    };

    /// <summary>Returns the type that a NOT_FOUND refers to. NOT_FOUND uses the lane of this type, so that it cannot overtake the found items.</summary>
    private static MessageType AskedBy<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct => Unsafe.As<TMessage, NotFoundMessage>(ref message).Asked;
}

/// <summary>A frame whose payload several connections send from the same memory. Each connection that receives it returns it once.</summary>
internal class SharedFrame
{
    /// <param name="header">The header of the payload.</param>
    /// <param name="payload">Array memory that is not written to any more.</param>
    public SharedFrame(FrameHeader header, ReadOnlyMemory<byte> payload)
    {
        Header = header;
        if (!MemoryMarshal.TryGetArray(payload, out var bytes)) throw new ArgumentException("the payload is not backed by an array", nameof(payload));
        Payload = bytes;
    }

    public FrameHeader Header { get; }

    public ArraySegment<byte> Payload { get; }

    /// <summary>The length of the whole frame in bytes.</summary>
    public int Length => FrameHeader.Size + Payload.Count;

    /// <summary>The bytes that the frame adds to <see cref="SharedCapacity.Unsent"/> for each receiver.</summary>
    /// <remarks>A shared block costs no memory, but bandwidth, and its receiver hears of no later block until it is sent.</remarks>
    public int Weight => Header.Type == MessageType.Block ? Math.Min(Length, SharedCapacity.LargePiece) : 0;

    /// <summary>Ends a connection's use of the payload, sent or not.</summary>
    public virtual void Return()
    {
    }
}

/// <summary>The bytes that the socket gets next.</summary>
/// <param name="Lane">The lane that contains them.</param>
/// <param name="Rank">The most urgent lane that waits. It differs from <paramref name="Lane"/> while a partly sent frame must end first.</param>
/// <param name="Bytes">Whole frames, or a part of a long one.</param>
internal readonly record struct SendPiece(SendLane Lane, SendLane Rank, ReadOnlyMemory<byte> Bytes);

/// <summary>Continues a waiting loop on a thread of the pool, behind all work that waits for one. Allocates nothing.</summary>
/// <remarks>Each <see cref="Wait"/> must be followed by one <see cref="Set"/> before the next; <see cref="SendQueue"/> ensures this under its lock.</remarks>
internal sealed class PoolSignal : IValueTaskSource, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<bool> _core;

    public ValueTask Wait() => new(this, _core.Version);

    public void Set(WakeQueue? queue = null)
    {
        if (queue is null) WakeQueue.ScheduleInPool(this);
        else queue.Add(this);
    }

    void IThreadPoolWorkItem.Execute() => _core.SetResult(true);

    void IValueTaskSource.GetResult(short token)
    {
        _core.GetResult(token);
        _core.Reset();
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    /// <summary>Ignores the scheduler of the waiting code, because <see cref="Set"/> has already chosen the thread.</summary>
    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags & ~ValueTaskSourceOnCompletedFlags.UseSchedulingContext);
}
