using BloomCoin.Gateway.Connections;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Sessions;

/// <summary>The handler of each message type. The session's own messages are registered here, all others by the gateway's features.</summary>
/// <remarks>Complete when the constructor returns. Dispatching a frame costs an array access and allocates nothing.</remarks>
internal sealed class MessageTable
{
    private readonly PayloadHandler?[] _handlers = new PayloadHandler?[byte.MaxValue + 1];
    private readonly FrameFilter?[] _filters = new FrameFilter?[byte.MaxValue + 1];
    private readonly NotFoundHandler?[] _notFound = new NotFoundHandler?[byte.MaxValue + 1];

    public MessageTable(IEnumerable<IPeerFeature> features)
    {
        On<VersionMessage>((peer, version) => peer.OnVersion(version));
        On<VerackMessage>((peer, _) => peer.OnVerack());
        OnRequest<PingMessage>((peer, ping) => peer.Send(new PongMessage(ping.Nonce)));
        On<PongMessage>((peer, pong) => _ = peer.Keepalive.Answered(pong.Nonce) || peer.Limits.Admits(MessageType.Pong));
        On<NotFoundMessage>(OnNotFound);
        Features = [.. features];
        foreach (var feature in Features) feature.Register(this);
    }

    /// <summary>Handles a payload that has not been decoded.</summary>
    public delegate void PayloadHandler(PeerSession peer, ReadOnlySpan<byte> payload);

    /// <summary>Handles a message.</summary>
    public delegate void MessageHandler<TMessage>(PeerSession peer, TMessage message)
        where TMessage : allows ref struct;

    /// <summary>Returns whether to buffer a frame or to skip its bytes. Called again as the payload arrives.</summary>
    /// <param name="peer">The sender.</param>
    /// <param name="length">The length of the whole frame in bytes.</param>
    /// <param name="payload">The part of the payload that has arrived.</param>
    public delegate bool FrameFilter(PeerSession peer, int length, ReadOnlySpan<byte> payload);

    /// <summary>Handles the hashes of a NOT_FOUND. Returns false if none of them was requested from the peer.</summary>
    public delegate bool NotFoundHandler(PeerSession peer, HashList hashes);

    /// <summary>The features, in the order in which sessions call them.</summary>
    public IPeerFeature[] Features { get; }

    /// <summary>The number of <see cref="PeerState{T}"/> slots in a session.</summary>
    public int StateCount { get; private set; }

    /// <summary>Returns the handler of a type of spec/wire-protocol 2. Frames of other types are skipped and never dispatched.</summary>
    public PayloadHandler HandlerOf(MessageType type) => _handlers[(byte)type] ?? throw new InvalidOperationException($"{type} has no handler");

    /// <summary>Returns whether to buffer a frame; see <see cref="FrameFilter"/>.</summary>
    public bool Buffers(PeerSession peer, MessageType type, int length, ReadOnlySpan<byte> payload) =>
        _filters[(byte)type] is not { } filter || filter(peer, length, payload);

    /// <summary>Registers a handler. A payload that does not decode closes the connection.</summary>
    public void On<TMessage>(MessageHandler<TMessage> handler)
        where TMessage : IMessage<TMessage>, allows ref struct => Add(TMessage.Type, (peer, payload) => Decode(peer, payload, handler));

    /// <summary>Registers the handler of a request. Requests count against the peer's limit before they are decoded (spec/wire-protocol 6).</summary>
    public void OnRequest<TMessage>(MessageHandler<TMessage> handler)
        where TMessage : IMessage<TMessage>, allows ref struct => Add(TMessage.Type, (peer, payload) =>
        {
            if (peer.Limits.Admits(TMessage.Type)) Decode(peer, payload, handler);
        });

    /// <summary>Registers the handler of NOT_FOUND for a type of requested data.</summary>
    public void OnNotFound(MessageType requested, NotFoundHandler handler) => _notFound[(byte)requested] = handler;

    /// <summary>Registers a filter, which may skip frames of a type before they are buffered.</summary>
    public void Filter(MessageType type, FrameFilter filter) => _filters[(byte)type] = filter;

    /// <summary>Reserves a slot for a feature's state in every session.</summary>
    public void Add<T>(PeerState<T> state)
        where T : class => state.Slot = StateCount++;

    private static void Decode<TMessage>(PeerSession peer, ReadOnlySpan<byte> payload, MessageHandler<TMessage> handler)
        where TMessage : IMessage<TMessage>, allows ref struct
    {
        if (TMessage.TryRead(payload, out var message, out var violation)) handler(peer, message);
        else peer.Violate(TMessage.Type, violation);
    }

    private void Add(MessageType type, PayloadHandler handler)
    {
        if (_handlers[(byte)type] is not null) throw new InvalidOperationException($"{type} has two handlers");
        _handlers[(byte)type] = handler;
    }

    /// <summary>A NOT_FOUND that answers no request counts against the peer's limit.</summary>
    private void OnNotFound(PeerSession peer, NotFoundMessage answer) =>
        _ = _notFound[(byte)answer.Asked]?.Invoke(peer, answer.Hashes) == true || peer.Limits.Admits(MessageType.NotFound);
}

/// <summary>A part of the protocol that sessions serve, such as blocks or transactions. Sessions call features through this interface only.</summary>
internal interface IPeerFeature
{
    /// <summary>Registers the feature's message handlers and its state per peer. Called once, before the first session.</summary>
    void Register(MessageTable messages);

    /// <summary>Called by the receive loop when a peer's handshake is complete.</summary>
    void OnEstablished(PeerSession peer)
    {
    }

    /// <summary>Called when a connection has ended, also if its handshake was never complete.</summary>
    void OnEnded(PeerSession peer, CloseCause cause)
    {
    }

    /// <summary>Returns false while this gateway waits for an answer of the peer, so that a planned disconnect waits too.</summary>
    bool IsSettled(PeerSession peer) => true;

    /// <summary>Does what is due for a peer, such as to close its connection. Called once a second for every established session.</summary>
    void CheckDeadlines(PeerSession peer)
    {
    }

    /// <summary>Called when a file or an amendment has changed the definition of the network.</summary>
    void OnRedefined()
    {
    }

    /// <summary>Does work that is due once a second.</summary>
    void Beat()
    {
    }

    /// <summary>Runs the feature's background loops until the gateway stops.</summary>
    Task Run(CancellationToken stopping) => Task.CompletedTask;

    /// <summary>Prepares for the gateway's stop, before its connections are closed. Must not throw.</summary>
    Task Drain() => Task.CompletedTask;
}

/// <summary>The state that a feature keeps for each peer. It lives in the session, in a slot that <see cref="MessageTable.Add"/> assigns.</summary>
/// <remarks>Reading it costs an array access. It is created on first use, so an idle connection pays 8 bytes for it.</remarks>
/// <param name="create">Creates the state of a peer. Threads may race to create it; one instance wins.</param>
internal sealed class PeerState<T>(Func<PeerSession, T> create)
    where T : class
{
    /// <summary>The index in <see cref="PeerSession.States"/>.</summary>
    public int Slot { get; set; } = -1;

    /// <summary>The state of a peer, created if necessary.</summary>
    public T this[PeerSession peer] => Find(peer) ?? Create(peer);

    /// <summary>Returns the state of a peer; null if it was never used.</summary>
    public T? Find(PeerSession peer) => (T?)Volatile.Read(ref peer.States[Slot]);

    private T Create(PeerSession peer)
    {
        var created = create(peer);
        return (T?)Interlocked.CompareExchange(ref peer.States[Slot], created, null) ?? created;
    }
}
