using System.Net;
using System.Net.Sockets;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>A session on a real socket without a silo, so that the test controls its clock.</summary>
internal sealed class SessionPair : IAsyncDisposable
{
    private static readonly PeerCertificate Certificate = new();

    private readonly TaskCompletionSource _established = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SessionContext _shared;
    private readonly bool _isOwner;
    private readonly Socket _socket;
    private readonly PeerConnection _connection;
    private readonly Task<CloseCause> _ended;

    private SessionPair(Socket gateway, ScriptedPeer peer, SessionContext? shared, bool outbound)
    {
        (Peer, _socket) = (peer, gateway);
        (_shared, _isOwner) = (shared ?? new SessionContext(), shared is null);
        _connection = new PeerConnection(gateway, Time, _shared.Context.Capacity, _shared.Context.Metrics.Traffic);
        Session = new PeerSession(_connection, outbound, _shared.Context, _shared.Messages, _ => _established.TrySetResult());
        _shared.Sessions.Add(Session);
        lock (_shared.Pairs) _shared.Pairs.Add(this);
        peer.Session = Session;
        _ended = Session.Run();
    }

    public StoppedClock Time => _shared.Time;

    public ScriptedPeer Peer { get; }

    public PeerSession Session { get; }

    public PeerConnection Connection => _connection;

    /// <summary>The block relay's state for this peer.</summary>
    public PeerBlocks Blocks => _shared.Blocks.Peers[Session];

    /// <summary>Completes when the connection has ended.</summary>
    public Task<CloseCause> Ended => _ended.WithinLimit();

    /// <param name="shared">The gateway, if several sessions share one; null for a new gateway.</param>
    /// <param name="receiveBuffer">See <see cref="ScriptedPeer.Connect"/>.</param>
    /// <param name="from">The peer's address.</param>
    /// <param name="outbound">True for a session that regards itself as the one that dialled.</param>
    public static async Task<SessionPair> Open(SessionContext? shared = null, int? receiveBuffer = null, string from = "127.0.0.1", bool outbound = false)
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var peer = await ScriptedPeer.Connect((IPEndPoint)listener.LocalEndPoint!, receiveBuffer, from);
        return new SessionPair(await listener.AcceptAsync(TestContext.Current.CancellationToken), peer, shared, outbound);
    }

    public static async Task<SessionPair> Establish(
        SessionContext? shared = null, NodeServices services = NodeServices.None, uint startHeight = 0, int? receiveBuffer = null, string from = "127.0.0.1",
        ulong? nonce = null, DateTimeOffset time = default, bool outbound = false)
    {
        var pair = await Open(shared, receiveBuffer, from, outbound);
        await pair.Peer.Send(Wire.Version(nonce: nonce, services: services, startHeight: startHeight, time: time), Wire.Verack());
        await pair.Peer.Expect(MessageType.Version);
        await pair.Peer.Expect(MessageType.Verack);
        await pair._established.Task.WithinLimit();
        return pair;
    }

    /// <summary>Connects with TLS and proves a key. The gateway must trust the address, so that the handshake needs no time.</summary>
    public static async Task<SessionPair> Prove(SessionContext shared, PrivateKey key, NodeServices services, int? receiveBuffer = null)
    {
        var (pair, genesis) = (await Open(shared, receiveBuffer), shared.Context.Network.GenesisHash);
        await pair.Peer.Encrypt(Certificate);
        var credential = Certificate.Certify(key, genesis, time: shared.Time);
        await pair.Peer.Send(Wire.Version(services: services, genesisHash: genesis.ToArray(), credential: credential), Wire.Verack());
        await pair.Peer.Expect(MessageType.Version);
        await pair.Peer.Expect(MessageType.Verack);
        await pair._established.Task.WithinLimit();
        shared.Sessions.Add(pair.Session);
        return pair;
    }

    /// <summary>
    /// Connects an honest peer to a shared gateway. It must get all its answers during the test (docs/internals/scenarios.md). Its session never times out,
    /// because the test checks only the deadlines of the other sessions.
    /// </summary>
    public static async Task<HonestWitness> Witness(SessionContext shared)
    {
        var pair = await Establish(shared);
        var nonce = 0UL;
        return new HonestWitness(() => pair.Peer.ExpectAnswerAmongOthers(++nonce), pair, shared.Time);
    }

    /// <summary>Waits until the gateway has sent all queued frames.</summary>
    public Task Settled() => Eventually.True("the peer has read everything", () => !Connection.IsOpen || Connection.Unsent == 0);

    /// <summary>Waits until the gateway can send nothing more before the peer reads. The peer needs a small receive buffer.</summary>
    public Task Blocked() =>
        Eventually.True("the send queue is blocked", () => !_socket.Poll(0, SelectMode.SelectWrite) && Connection.SendAge is not null);

    /// <summary>Advances the clock and checks the session's deadlines once, as the gateway's timer does.</summary>
    public void Pass(double seconds)
    {
        Time.Advance(TimeSpan.FromSeconds(seconds));
        Session.CheckDeadlines();
    }

    public async ValueTask DisposeAsync()
    {
        _connection.Dispose();
        await Ended;
        Peer.Dispose();
        _shared.Sessions.Remove(Session);
        lock (_shared.Pairs) _shared.Pairs.Remove(this);
        if (_isOwner) _shared.Dispose();
    }
}
