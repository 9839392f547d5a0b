using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Connections;

/// <summary>One TCP connection, with a receive loop, a send loop, and <see cref="Close(DisconnectReason, string)"/>, where the first reason wins.</summary>
/// <remarks>
/// It reads the socket itself instead of using Kestrel's pipelines, for three reasons: a frame lies contiguous in one buffer, so that messages are
/// read from plain spans; outbound and inbound connections share one class; and an idle connection holds no buffer. A bare socket loop
/// received 1.2 to 1.5 times as many frames on a core.
/// While a frame is handled nothing more is received, which slows the sender down.
/// </remarks>
internal sealed partial class PeerConnection : IMemoryHolder, IDisposable
{
    /// <summary>The time limit of a message for each MiB (message_timeout, spec/wire-protocol 6.2).</summary>
    public static readonly TimeSpan TimePerMiB = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The maximum length of one send. Small enough that a slow reader shows progress in time, and that memory is released while a long block
    /// is sent.
    /// </summary>
    private const int PieceBytes = 64 * 1024;

    /// <summary>The number of bytes over which a peer's reading speed is measured.</summary>
    private const int PaceBytes = 1024 * 1024;

    /// <summary>The length up to which a piece of the chain lane is an announcement, which goes before the blocks of other peers.</summary>
    private const int AnnouncementBytes = 1024;

    /// <summary>The first bytes of a connection, whose control messages never wait: a sealer is a stranger until its handshake.</summary>
    private const int HandshakeBytes = 1024;

    /// <summary>The memory from which on unsent frames are a backlog.</summary>
    private const int BacklogBytes = 32 * 1024;

    private readonly Socket _socket;
    private readonly TimeProvider _time;
    private readonly SendQueue _queue;
    private readonly SharedCapacity _capacity;
    private readonly TrafficCounts _traffic;

    /// <summary>
    /// Never disposed of: a caller of <see cref="Close(DisconnectReason, string)"/> may cancel it after the loops have ended. It has no timer
    /// and no wait handle, so it holds no resources.
    /// </summary>
    private readonly CancellationTokenSource _closing = new();

    private CloseCause? _cause, _finish;
    private volatile IFrameSink? _sink;

    /// <summary>Timestamps; 0 means that no frame is arriving, or that no send waits.</summary>
    private long _lastReceived, _frameStarted, _sendStarted;

    private long _bytesReceived, _bytesSent, _flushes;

    private BandwidthTurn? _turn;

    /// <summary>The ticks for which the send loop has waited for the peer since <see cref="_paceFrom"/> bytes were sent.</summary>
    private long _waited;

    private long _paceFrom;

    /// <param name="socket">The connected socket. The connection disposes of it.</param>
    /// <param name="time">The clock.</param>
    /// <param name="capacity">What all connections of the gateway share; null for a connection that stands alone.</param>
    /// <param name="traffic">Counts messages and bytes; null to count nothing.</param>
    /// <param name="remote">The peer; null for the address of the socket.</param>
    public PeerConnection(
        Socket socket, TimeProvider time, SharedCapacity? capacity = null, TrafficCounts? traffic = null, IPEndPoint? remote = null)
    {
        _socket = socket;
        _time = time;
        _capacity = capacity ?? new SharedCapacity(bandwidth: 0, time);
        _traffic = traffic ?? TrafficCounts.Unseen;
        socket.NoDelay = true;
        socket.Blocking = false;   // for the synchronous calls of both loops
        KernelQueue.Shorten(socket, Rank);
        Remote = remote ?? (IPEndPoint)socket.RemoteEndPoint!;
        Opened = _lastReceived = time.GetTimestamp();
        Closing = _closing.Token;
        (UnsentMemory, ReceivedMemory) = (_capacity.Unsent.Open(this), _capacity.Received.Open(this));
        _queue = new SendQueue(time, _traffic, UnsentMemory) { WakeQueue = _capacity.WakeQueueOf(Rank) };
    }

    /// <summary>Identifies this connection to grains. A peer that reconnects gets another one.</summary>
    public Guid Id { get; } = Guid.NewGuid();

    public IPEndPoint Remote { get; }

    /// <summary>This machine's address in the connection; null after its end.</summary>
    public IPAddress? LocalAddress
    {
        get
        {
            try
            {
                return ((IPEndPoint)_socket.LocalEndPoint!).Address;
            }
            catch (Exception exception) when (IsEndOfSocket(exception))
            {
                return null;
            }
        }
    }

    /// <summary>The peer's rank. Set it during the handshake, before a frame can wait for bandwidth.</summary>
    public PeerRank Rank
    {
        get;
        set
        {
            if (field != value) KernelQueue.Shorten(_socket, field = value);
            _queue.WakeQueue = _capacity.WakeQueueOf(value);
        }
    } = PeerRank.Stranger;

    /// <summary>What the connections of the peer's key share; null unless the peer has proved a key of the network.</summary>
    public KeyShare? Share { get; private set; }

    /// <summary>This connection's part of <see cref="SharedCapacity.Unsent"/>.</summary>
    public MemoryAccount UnsentMemory { get; }

    /// <summary>This connection's part of <see cref="SharedCapacity.Received"/>.</summary>
    public MemoryAccount ReceivedMemory { get; }

    /// <summary>True while an announcement of transactions would only wait in the queue, and become stale there.</summary>
    public bool IsCongested => _queue.BulkMemory > BacklogBytes || _capacity.IsShortFor(Rank, Share);

    /// <summary>The timestamp at which the connection was opened.</summary>
    public long Opened { get; }

    public long BytesReceived => Interlocked.Read(ref _bytesReceived);

    public long BytesSent => Interlocked.Read(ref _bytesSent);

    /// <summary>The number of bytes that wait to be sent (spec/wire-protocol 6).</summary>
    public long Unsent => _queue.Queued;

    /// <summary>Why the connection ended; null while it is open.</summary>
    public CloseCause? Cause => Volatile.Read(ref _cause);

    public bool IsOpen => Cause is null;

    /// <summary>Cancelled when the connection ends.</summary>
    public CancellationToken Closing { get; }

    /// <summary>True after <see cref="Finish"/>: queued messages are still sent, and received ones are ignored.</summary>
    public bool IsFinishing => Volatile.Read(ref _finish) is not null;

    /// <summary>The time since the last bytes were received.</summary>
    public TimeSpan Silence => _time.GetElapsedTime(Interlocked.Read(ref _lastReceived));

    /// <summary>How long the current frame has been arriving; null between frames.</summary>
    public TimeSpan? FrameAge => Interlocked.Read(ref _frameStarted) is var started and not 0 ? _time.GetElapsedTime(started) : null;

    /// <summary>How long the current send has waited for the peer to read; null while no send waits.</summary>
    public TimeSpan? SendAge => Interlocked.Read(ref _sendStarted) is var started and not 0 ? _time.GetElapsedTime(started) : null;

    /// <summary>
    /// The time limit of the current frame and of the answer that it belongs to: <see cref="TimePerMiB"/> for each MiB or part of it. It ends a frame that arrives drop by drop, but not a large block on a slow link.
    /// </summary>
    public TimeSpan FrameAllowance => TimePerMiB * (1 + (Volatile.Read(ref _needed) >> 20));

    /// <summary>The messages that wait to be sent.</summary>
    internal SendQueue Queue => _queue;

    /// <summary>The number of successful calls to send.</summary>
    internal long Flushes => Interlocked.Read(ref _flushes);

    private BandwidthPacer Pacer => _capacity.Bandwidth.PacerOf(Rank);

    /// <summary>Counts the connection against the share of a key. Call it at most once.</summary>
    public void Join(KeyShare key)
    {
        Share = key;
        UnsentMemory.Join(key.Unsent);
        ReceivedMemory.Join(key.Received);
    }

    /// <summary>Runs both loops until the connection ends, and returns why it ended.</summary>
    public async Task<CloseCause> Run(IFrameSink sink)
    {
        _sink = sink;
        var sending = SendAll();
        try
        {
            await (_tls is null ? Receive(sink) : ReceiveEncrypted(sink, _tls));
        }
        catch (Exception exception)
        {
            Close(new CloseCause(DisconnectReason.InternalError, exception.Message, exception));   // a bug in a message handler ends this connection only
        }

        await sending;
        _tls?.Stream.Dispose();
        return Cause!;
    }

    /// <summary>Queues a message. If the queue is full, the peer reads too slowly and is disconnected (spec/wire-protocol 6.4).</summary>
    public void Send<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct
    {
        if (_sink?.MaySend(TMessage.Type) == false) return;
        if (!_queue.TryAdd(message)) CloseAsSlowReader();
    }

    /// <summary>Queues a copy of a frame whose checksum is known.</summary>
    public void Send(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (_sink?.MaySend(header.Type) == false) return;
        if (!_queue.TryAdd(header, payload)) CloseAsSlowReader();
    }

    /// <inheritdoc cref="Send{TMessage}"/>
    public void Send(SharedFrame frame)
    {
        if (_sink?.MaySend(frame.Header.Type) == false) frame.Return();
        else if (!_queue.TryAdd(frame)) CloseAsSlowReader();
    }

    /// <summary>Completes when the peer has read most of what is queued. Await it before each message of a long answer.</summary>
    public Task WaitForRoom() => _queue.WaitForRoom(Closing);

    /// <summary>Closes the connection if the peer reads below the least rate, which rises while others wait for its memory.</summary>
    public void CheckReadRate()
    {
        var (waited, allowed) =
            _capacity.IsShortFor(Rank, Share) && UnsentMemory.Bytes >= BacklogBytes / 2 ? (Waited, Bounds.BacklogTimeout)
            : _capacity.SharedBlocks.AreAwaited && Unsent > SharedBlocks.MinLength ? (Waited, TimePerMiB)
            : (SendAge ?? TimeSpan.Zero, Bounds.StallTimeout);
        if (waited >= allowed) Close(DisconnectReason.SlowReader, $"less than 1 MiB read in {allowed.TotalSeconds:0} s");
    }

    /// <summary>Closes the connection at once. Calls after the first have no effect.</summary>
    public void Close(DisconnectReason reason, string detail) => Close(new CloseCause(reason, detail));

    /// <summary>
    /// Closes the connection after everything queued is sent and the peer has closed its side. Closing earlier could discard sent bytes that the
    /// peer has not read. The handshake or keepalive deadline limits the wait; <paramref name="reason"/> is reported however the connection ends.
    /// </summary>
    public void Finish(DisconnectReason reason, string detail)
    {
        if (Interlocked.CompareExchange(ref _finish, new CloseCause(reason, detail), null) is null) _queue.Finish();
    }

    public void Dispose() => Close(DisconnectReason.ShuttingDown, "the connection was disposed of");

    void IMemoryHolder.Evict(MemoryAccount account) => Close(
        account == UnsentMemory ? DisconnectReason.SlowReader : DisconnectReason.Evicted,
        $"it holds {account.Bytes} bytes, and the memory for connections is used up");

    /// <summary>
    /// Returns whether an exception only means that the socket was reset by the peer or closed here, or that the peer broke TLS.
    /// </summary>
    private bool IsEndOfSocket(Exception exception) => exception is SocketException or ObjectDisposedException or OperationCanceledException
        || (IsEncrypted && exception is IOException or AuthenticationException);

    private void CloseAsSlowReader() => Close(DisconnectReason.SlowReader, $"{_queue.Queued} bytes are unsent");

    private void Close(CloseCause cause)
    {
        if (Interlocked.CompareExchange(ref _cause, Volatile.Read(ref _finish) ?? cause, null) is not null) return;
        _queue.Close();
        UnsentMemory.Close();
        ReceivedMemory.Close();
        _closing.Cancel();
        _socket.Dispose();
    }

    /// <summary>How long this node has waited for the peer to read the current MiB. Waiting for bandwidth does not count.</summary>
    private TimeSpan Waited => TimeSpan.FromTicks(Interlocked.Read(ref _waited)) + (SendAge ?? TimeSpan.Zero);

    /// <summary>Sends queued messages until the connection ends. After <see cref="Finish"/>, closes this side when everything is sent.</summary>
    private async Task SendAll()
    {
        try
        {
            while (IsOpen)
            {
                if (!_queue.TryPeek(PieceBytes, out var piece))
                {
                    if (_queue.IsFinished)
                    {
                        // TLS ends in the same way. SslStream.ShutdownAsync would use OpenSSL's connection without the lock that the
                        // receive loop takes, and is the one call that does not report its failures as IOException.
                        _socket.Shutdown(SocketShutdown.Send);
                        return;
                    }

                    await _queue.Wait();
                    continue;
                }

                if (Pacer.IsLimited && !TryGetBandwidth(ref piece))
                {
                    await _queue.Wait(before: (int)piece.Rank);
                    continue;
                }

                int sent;
                if (_tls is not null) sent = await SendEncrypted(_tls, piece.Bytes);
                else if (!TrySend(piece.Bytes.Span, out sent)) sent = await WaitForReader(SendAndRelease(piece.Bytes));
                Interlocked.Add(ref _bytesSent, sent);
                _traffic.BytesWent(sent);
                _capacity.Bandwidth.ChargeLaterRanks(Rank, sent);
                Interlocked.Increment(ref _flushes);
                _queue.Sent(piece.Lane, sent);
            }
        }
        catch (Exception exception) when (IsEndOfSocket(exception))
        {
            Close(DisconnectReason.RemoteClosed, exception.Message);
        }
        catch (Exception exception)
        {
            Close(new CloseCause(DisconnectReason.InternalError, exception.Message, exception));
        }
        finally
        {
            if (_turn is not null) Pacer.Leave(_turn);
            _queue.Clear();
        }
    }

    /// <summary>Sends synchronously, which nearly always succeeds. Returns false if the kernel's buffer is full.</summary>
    /// <remarks>An asynchronous send would keep a reference to its buffer until the next one: 16 KB for each connection that is idle after its handshake.</remarks>
    private bool TrySend(ReadOnlySpan<byte> bytes, out int sent)
    {
        sent = _socket.Send(bytes, SocketFlags.None, out var error);
        if (error is not (SocketError.Success or SocketError.WouldBlock)) throw new SocketException((int)error);
        return sent > 0;
    }

    /// <summary>Sends asynchronously. The empty send ends the socket's reference to the bytes, which can be part of a block.</summary>
    private async ValueTask<int> SendAndRelease(ReadOnlyMemory<byte> bytes)
    {
        var sent = await _socket.SendAsync(bytes, Closing);
        await _socket.SendAsync(ReadOnlyMemory<byte>.Empty, Closing);
        return sent;
    }

    /// <summary>Awaits a send that the kernel could not accept at once, and measures how long the peer takes to read.</summary>
    private async ValueTask<int> WaitForReader(ValueTask<int> sending)
    {
        if (_queue.Queued < SendQueue.LowWater || _bytesSent - _paceFrom >= PaceBytes)
        {
            _paceFrom = _bytesSent;
            Interlocked.Exchange(ref _waited, 0);
        }

        Interlocked.Exchange(ref _sendStarted, _time.GetTimestamp());
        var sent = await sending;
        if (_queue.Queued >= SendQueue.LowWater) Interlocked.Add(ref _waited, SendAge!.Value.Ticks);   // a delay among small messages does not predict how fast a block is read
        Interlocked.Exchange(ref _sendStarted, 0);
        return sent;
    }

    /// <summary>Requests bandwidth for a piece (spec/wire-protocol 6.4), and returns false if it must wait.</summary>
    /// <remarks>Control messages are counted. They wait only when strangers ask for more of them than the limit allows.</remarks>
    /// <param name="piece">The piece. It may be replaced by a shorter one, or by one of a lane with precedence.</param>
    private bool TryGetBandwidth(ref SendPiece piece)
    {
        if (piece.Lane == SendLane.Control && (Rank != PeerRank.Stranger || _bytesSent < HandshakeBytes || !Pacer.IsOverdrawn))
        {
            Pacer.Owe(piece.Bytes.Length);
            return true;
        }

        var rank = piece is { Lane: SendLane.Chain, Bytes.Length: <= AnnouncementBytes } ? BandwidthRank.Urgent : (BandwidthRank)piece.Rank;
        var allowed = Pacer.Ask(_turn ??= new BandwidthTurn(_queue.Wake), rank, piece.Bytes.Length);
        if (allowed == 0) return false;
        piece = _queue.Peek(allowed);
        if (piece.Bytes.Length < allowed) Pacer.Return(allowed - piece.Bytes.Length);
        return true;
    }
}

/// <summary>Why a connection ended.</summary>
/// <param name="Reason">The reason that metrics and scores use.</param>
/// <param name="Detail">The explanation for the log.</param>
/// <param name="Fault">The exception behind an internal error; otherwise null.</param>
internal sealed record CloseCause(DisconnectReason Reason, string Detail, Exception? Fault = null);

/// <summary>Limits the unsent bytes in the kernel. A PONG cannot overtake bytes that the kernel has accepted, which would otherwise be megabytes.</summary>
internal static class KernelQueue
{
    /// <summary>The maximum number of bytes that the kernel accepts beyond those in flight: enough for the time in which the send loop is woken.</summary>
    public const int MaxUnsent = 128 * 1024;

    /// <summary>The same for strangers, who are thousands. A container's limit of memory includes the kernel's buffers.</summary>
    // Tests: OvertakingTests.
    public const int MaxUnsentOfStranger = 16 * 1024;

    private const int Tcp = 6, LinuxNotSentLowWater = 25;   // IPPROTO_TCP and TCP_NOTSENT_LOWAT of linux/tcp.h

    /// <summary>Applies the limit on Linux. On other systems a PONG waits for the bytes that the kernel holds.</summary>
    public static void Shorten(Socket socket, PeerRank rank)
    {
        var most = rank == PeerRank.Stranger ? MaxUnsentOfStranger : MaxUnsent;
        if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(Tcp, LinuxNotSentLowWater, BitConverter.GetBytes(most));
    }
}
