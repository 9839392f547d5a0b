using System.Net.Sockets;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Connections;

internal sealed partial class PeerConnection
{
    /// <summary>The result of a receive that <see cref="AskAgain"/> interrupted.</summary>
    private const int Interrupted = -1;

    /// <summary>
    /// The number of bytes after which the loop lets other work run, even if more have arrived. Otherwise a few peers that send without a pause would
    /// occupy all threads of the pool, and nothing would be sent.
    /// </summary>
    private const int TurnBytes = 64 * 1024;

    private const int ShortBytes = 1024;

    private readonly ReceiveBuffer _buffer = new();

    /// <summary>
    /// Interrupts the wait for the rest of a long frame. Created with the first such frame; never disposed of, because it has no timer and no
    /// wait handle.
    /// </summary>
    private CancellationTokenSource? _askAgain;

    /// <summary>The length of the frame at the front of the buffer.</summary>
    private int _needed = FrameHeader.Size;

    /// <summary>The bytes of a skipped frame that have not arrived.</summary>
    private int _toSkip;

    /// <summary>
    /// The type and number of the last frames of one type in a row, which are not counted yet. Counting runs instead of frames saves access to
    /// counters that all connections share.
    /// </summary>
    private MessageType _runOf;
    private int _run;

    /// <summary>The size of the receive buffer in bytes; 0 while the connection is idle.</summary>
    internal int BufferedCapacity => _buffer.Capacity;

    /// <summary>
    /// Makes the receive loop ask the sink again whether to buffer the long frame that is arriving, even if no more of its bytes arrive.
    /// Thread-safe.
    /// </summary>
    public void AskAgain() => _ = Volatile.Read(ref _askAgain)?.CancelAsync();

    private async Task Receive(IFrameSink sink)
    {
        using var buffer = _buffer;
        PoolSignal? nextTurn = null;   // not Task.Yield, which goes on before the work of others
        var (inTurn, isDrained) = (0, false);
        try
        {
            while (IsOpen)
            {
                if (inTurn >= TurnBytes)
                {
                    inTurn = 0;
                    var turn = (nextTurn ??= new PoolSignal()).Wait();
                    nextTurn.Set();
                    await turn;
                }

                var received = 0;
                if (isDrained || !TryReceive(buffer, out received))
                {
                    (inTurn, isDrained) = (0, false);
                    if (buffer.IsEmpty)
                    {
                        // Waits with an empty buffer, so that an idle connection holds no array. It can also complete for bytes that were read already.
                        buffer.Dispose();
                        await _socket.ReceiveAsync(Memory<byte>.Empty, Closing);
                        continue;
                    }

                    using var held = LeasePartialFrame(buffer);
                    received = _needed > ReceiveBuffer.Ahead
                        ? await ReceiveUnlessAskedAgain(buffer)
                        : await _socket.ReceiveAsync(buffer.Room(_needed), Closing);
                }

                if (!Accept(buffer, received)) return;
                if (received > 0) inTurn += received;
                while (!Handle(sink, buffer)) await WaitForSink(sink, buffer);

                // A short message after a wait is usually alone. The next wait finds further bytes too, so a system call is saved.
                isDrained = inTurn == received && received < ShortBytes && buffer.IsEmpty;
            }
        }
        catch (Exception exception) when (IsEndOfSocket(exception))
        {
            Close(DisconnectReason.RemoteClosed, exception.Message);
        }
    }

    /// <summary>
    /// Counts the buffer while the loop waits for the rest of a frame. The bytes of long blocks have a bound of their own.
    /// </summary>
    private MemoryLease LeasePartialFrame(ReceiveBuffer buffer)
    {
        buffer.ShrinkTo(buffer.Received.Length + ReceiveBuffer.Ahead);
        buffer.Room(_needed);
        return ReceivedMemory.Lease(Math.Min(buffer.Capacity, ReceiveBuffer.Counted));
    }

    /// <summary>Waits with a buffer that just fits, because thousands of peers that reconnect can wait at once.</summary>
    private async Task WaitForSink(IFrameSink sink, ReceiveBuffer buffer)
    {
        buffer.ShrinkTo(buffer.Received.Length);
        using var held = ReceivedMemory.Lease(Math.Min(buffer.Capacity, ReceiveBuffer.Counted));
        await sink.Ready;
    }

    /// <summary>Adds the result of a receive to the buffer and counts it. Returns false if the peer has closed the connection.</summary>
    private bool Accept(ReceiveBuffer buffer, int received)
    {
        if (received == 0) Close(DisconnectReason.RemoteClosed, "the peer closed the connection");
        if (received <= 0) return received == Interrupted;
        buffer.Filled(received);
        Interlocked.Exchange(ref _lastReceived, _time.GetTimestamp());
        Interlocked.Add(ref _bytesReceived, received);
        _traffic.BytesCame(received);
        return true;
    }

    /// <summary>
    /// Receives more of a long frame. Returns <see cref="Interrupted"/> after <see cref="AskAgain"/>. It allocates, which does not matter for a
    /// frame of over 256 KiB.
    /// </summary>
    private async ValueTask<int> ReceiveUnlessAskedAgain(ReceiveBuffer buffer)
    {
        var askAgain = _askAgain!;
        try
        {
            var room = buffer.Room(_needed);
            return await (_tls is null ? _socket.ReceiveAsync(room, askAgain.Token) : _tls.Stream.ReadAsync(room, askAgain.Token));
        }
        catch (OperationCanceledException) when (IsOpen)
        {
            _askAgain = null;
            return Interrupted;
        }
    }

    /// <summary>Receives synchronously. Returns false if no bytes have arrived; true with 0 bytes if the peer has closed the connection.</summary>
    private bool TryReceive(ReceiveBuffer buffer, out int received)
    {
        received = _socket.Receive(buffer.Room(_needed).Span, SocketFlags.None, out var error);
        if (error is not (SocketError.Success or SocketError.WouldBlock)) throw new SocketException((int)error);
        return error == SocketError.Success;
    }

    /// <summary>Handles the received frames, and sends the answers to them together. Returns false if <see cref="Dispatch"/> stopped early.</summary>
    private bool Handle(IFrameSink sink, ReceiveBuffer buffer)
    {
        _queue.Hold();
        var isThrough = Dispatch(sink, buffer);
        EndRun();   // before the answers are sent, so that a peer that has an answer finds its request counted
        _queue.Release();
        return isThrough;
    }

    /// <summary>
    /// Passes every complete frame to the sink. Returns false if the sink was not ready for one. The caller must use this result and not
    /// <see cref="IFrameSink.Ready"/>, which may have completed since: frames would then stay in the buffer until more bytes arrive.
    /// </summary>
    private bool Dispatch(IFrameSink sink, ReceiveBuffer buffer)
    {
        while (IsOpen)
        {
            if (!sink.Ready.IsCompleted) return false;
            if (buffer.IsEmpty) return true;
            if (_toSkip > 0)
            {
                Drop(buffer);
                continue;
            }

            switch (FrameReader.TryRead(buffer.Received, out var frame, out var violation))
            {
                case FrameStatus.Complete when Admits(sink, frame, frame.Payload):
                    Count(frame.Type);
                    sink.OnFrame(frame);
                    buffer.Consume(frame.Length);
                    EndFrame();
                    break;
                case FrameStatus.Skip:
                    sink.OnSkipped(frame.Type);
                    Skip(frame);
                    break;
                case FrameStatus.Incomplete when frame.Type == MessageType.None || Admits(sink, frame, buffer.Received[FrameHeader.Size..]):
                    AwaitRest(frame.Length);
                    return true;
                case FrameStatus.Violation:
                    sink.OnViolation(frame.Type, violation);
                    return true;
            }
        }

        return true;
    }

    /// <summary>Asks the sink whether to take a frame. Returns false if the frame is skipped or must wait, or if the connection was closed.</summary>
    private bool Admits(IFrameSink sink, in Frame frame, ReadOnlySpan<byte> payload)
    {
        // Created before the sink is asked, because another thread may call AskAgain from then on.
        if (frame.Length > ReceiveBuffer.Ahead) _askAgain ??= new CancellationTokenSource();
        var admission = sink.Admit(frame.Type, frame.Length, payload);
        if (admission == FrameAdmission.Skip) Skip(frame);
        return admission == FrameAdmission.Take;
    }

    /// <summary>Skips a frame. It has the same deadline as any other, or a peer could hold the connection by sending a skipped frame very slowly.</summary>
    private void Skip(in Frame frame)
    {
        Count(frame.Type);
        _toSkip = frame.Length;
        AwaitRest(frame.Length);
    }

    private void Count(MessageType type)
    {
        if (type != _runOf)
        {
            EndRun();
            _runOf = type;
        }

        _run++;
    }

    private void EndRun()
    {
        if (_run == 0) return;
        _traffic.Received(_runOf, _run);
        _run = 0;
    }

    private void Drop(ReceiveBuffer buffer)
    {
        var dropped = Math.Min(_toSkip, buffer.Received.Length);
        buffer.Consume(dropped);
        _toSkip -= dropped;
        if (_toSkip == 0) EndFrame();
    }

    private void AwaitRest(int frameLength)
    {
        _needed = frameLength;
        Interlocked.CompareExchange(ref _frameStarted, _time.GetTimestamp(), 0);
    }

    private void EndFrame()
    {
        _needed = FrameHeader.Size;
        if (_frameStarted != 0) Volatile.Write(ref _frameStarted, 0);
    }
}

/// <summary>Receives the frames of a connection. The receive loop makes all calls, one at a time.</summary>
internal interface IFrameSink
{
    /// <summary>While this task is not complete, no further frame is passed on and nothing is received. It must not fail.</summary>
    Task Ready { get; }

    /// <summary>Returns whether a message is sent or dropped. Unlike the other members, it is called on any thread.</summary>
    bool MaySend(MessageType type) => true;

    /// <summary>Decides whether to take a frame. Called when its header has arrived, and again while its payload arrives.</summary>
    /// <param name="type">A known type.</param>
    /// <param name="length">The length of the whole frame in bytes.</param>
    /// <param name="payload">The part of the payload that has arrived. Its checksum is verified only when it is complete.</param>
    FrameAdmission Admit(MessageType type, int length, ReadOnlySpan<byte> payload);

    /// <summary>Handles a complete frame. Its payload is valid only during the call.</summary>
    void OnFrame(in Frame frame);

    /// <summary>Reports a frame of an unknown type, which is skipped and counted (spec/wire-protocol 2).</summary>
    void OnSkipped(MessageType type);

    /// <summary>Reports bytes that break a rule of the frame format. The sink must close the connection.</summary>
    void OnViolation(MessageType type, ProtocolViolation violation);
}

/// <summary>The decision on a frame whose header has arrived.</summary>
internal enum FrameAdmission
{
    /// <summary>Buffer and dispatch the frame.</summary>
    Take,

    /// <summary>Ask again when <see cref="IFrameSink.Ready"/> is complete.</summary>
    Wait,

    /// <summary>Discard its bytes as they arrive.</summary>
    Skip,

    /// <summary>Stop receiving, because the sink has closed the connection.</summary>
    Refuse,
}

/// <summary>The received bytes of one connection that are not handled yet, in one contiguous array, so that frames are read in place.</summary>
/// <remarks>
/// The array is rented while it contains bytes; an idle connection holds none. It grows with the bytes of a frame, at most 256 KiB ahead of
/// them, so that announcing a large length costs no memory.
/// </remarks>
internal sealed class ReceiveBuffer : IDisposable
{
    /// <summary>The minimum space for one receive: 400 PHASE frames.</summary>
    public const int Least = 64 * 1024;

    /// <summary>The maximum number of bytes rented beyond those that have arrived.</summary>
    // Memory: 33 MiB for the longest block, because the buffer is rounded up to a power of two. Tests: ReceiveBufferTests, FramingTests.
    public const int Ahead = 256 * 1024;

    /// <summary>The most bytes of the array that count for the connection. The rest counts for the block that arrives in it.</summary>
    public const int Counted = 2 * Ahead;

    private byte[] _bytes = [];
    private int _start, _end;

    public bool IsEmpty => _start == _end;

    public ReadOnlySpan<byte> Received => _bytes.AsSpan(_start, _end - _start);

    /// <summary>The length of the rented array; 0 while idle.</summary>
    public int Capacity => _bytes.Length;

    /// <summary>Returns the space for the next bytes of a frame with <paramref name="frameLength"/> bytes. It is never empty.</summary>
    public Memory<byte> Room(int frameLength)
    {
        var received = _end - _start;
        var wanted = Math.Max(Least, Math.Min(frameLength, received + Ahead));
        if (_bytes.Length < wanted || received == _bytes.Length) MoveTo(FrameMemory.Rent(Math.Max(wanted, received + Least)));
        else if (_bytes.Length - _start < wanted) MoveTo(_bytes);
        return _bytes.AsMemory(_end);
    }

    /// <summary>Moves to a smaller array if the present one has over twice <paramref name="length"/> bytes.</summary>
    public void ShrinkTo(int length)
    {
        if (_bytes.Length > 2 * length) MoveTo(FrameMemory.Rent(length));
    }

    /// <summary>Adds bytes that were received into <see cref="Room"/>.</summary>
    public void Filled(int count) => _end += count;

    /// <summary>Removes bytes from the front.</summary>
    public void Consume(int count)
    {
        _start += count;
        if (_start == _end) _start = _end = 0;
    }

    /// <summary>Returns the array to the pool. The buffer can be used again.</summary>
    public void Dispose()
    {
        FrameMemory.Return(_bytes);
        _bytes = [];
        _start = _end = 0;
    }

    private void MoveTo(byte[] target)
    {
        Received.CopyTo(target);
        _end -= _start;
        _start = 0;
        if (ReferenceEquals(target, _bytes)) return;
        FrameMemory.Return(_bytes);
        _bytes = target;
    }
}
