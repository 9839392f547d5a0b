using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>A network of three sealers, its nodes, and scripted peers with its keys. No address is trusted.</summary>
internal sealed class KeyedNetwork : IAsyncDisposable
{
    public static readonly PrivateKey[] Sealers = [PrivateKey.Generate(), PrivateKey.Generate(), PrivateKey.Generate()];

    /// <summary>A member while the network is private, and a key that the definition does not name.</summary>
    public static readonly PrivateKey Member = PrivateKey.Generate(), Outsider = PrivateKey.Generate();

    public static readonly PeerCertificate TestCertificate = new();

    public static readonly NetworkDefinition Open =
        new("keyed", 1_735_689_600, BlockTime: 2, [.. Sealers.Select(key => key.Address)], [], []);

    public static readonly NetworkDefinition Private = Open with { Members = [Member.Address] };

    public static readonly Hash256 GenesisHash = ChainParameters.Sealed(Open).GenesisHash;

    private static readonly TimeSpan HandshakeInterval = TimeSpan.FromSeconds(1.0 / HandshakeLimiter.PerSecond);

    private readonly List<GatewayCluster> _nodes = [];
    private readonly List<ScriptedPeer> _peers = [];

    /// <summary>The clock of all nodes.</summary>
    public StoppedClock Time { get; } = new();

    /// <summary>Returns the VERSION of a new node that knows TLS.</summary>
    public static byte[] Version(byte[]? credential = null, ulong? nonce = null, Hash256? genesis = null) => Wire.Version(
        nonce: nonce, services: NodeServices.Tls | NodeServices.Phases, genesisHash: (genesis ?? GenesisHash).ToArray(),
        credential: credential);

    /// <summary>Waits until a node reports a condition, and returns its text.</summary>
    public static async Task<string> AwaitCondition(GatewayCluster node, ConditionKind kind)
    {
        string? text = null;
        await node.Time.RunUntil($"the node reports {kind}", () => (text = ConditionOf(node, kind)) is not null);
        return text!;
    }

    public static string? ConditionOf(GatewayCluster node, ConditionKind kind) =>
        node.Gateways[0].Conditions.Active.SingleOrDefault(condition => condition.Kind == kind)?.Text;

    /// <summary>Waits until a node has a peer with a key, and returns its session.</summary>
    public static async Task<PeerSession> AwaitPeer(GatewayCluster node, PrivateKey key)
    {
        PeerSession? found = null;
        await node.Time.RunUntil(
            "the key is connected",
            () => (found = node.Sessions.AllEstablished.FirstOrDefault(peer => peer.Trust.Key == key.Address)) is not null);
        return found!;
    }

    /// <summary>Starts a node that dials only the given addresses.</summary>
    public async Task<GatewayCluster> Start(
        NetworkDefinition definition, PrivateKey? key, string[]? connect = null, int maxConnections = 125, string trusted = "")
    {
        var options = new GatewayOptions
        {
            Listen = "127.0.0.1:0",
            Trusted = trusted,
            MaxPeers = 0,
            Connect = connect ?? [],
            MaxConnections = maxConnections,
        };
        var gossip = new GossipOptions { Interval = TimeSpan.FromMilliseconds(100) };
        _nodes.Add(await GatewayCluster.Start(ChainParameters.Sealed(definition), options, gossip, key: key, time: Time));
        return _nodes[^1];
    }

    /// <summary>Connects a peer that has sent nothing yet.</summary>
    public async Task<ScriptedPeer> Connect(GatewayCluster node, string? from = null)
    {
        _peers.Add(await ScriptedPeer.Connect(node.EndPoint, from: from));
        return _peers[^1];
    }

    /// <summary>Advances the clock so far that a node allows one more TLS handshake.</summary>
    public void AllowHandshake() => Time.Advance(HandshakeInterval);

    /// <summary>Advances the clock only while TLS handshakes wait for their turn, until a task has ended.</summary>
    public Task AllowHandshakesUntil(Task task) => Time.StepWhile(() => Time.HasDelay(HandshakeInterval), 5 * HandshakeInterval, task);

    /// <summary>Connects with TLS and sends a VERSION.</summary>
    public async Task<ScriptedPeer> Greet(GatewayCluster node, byte[] version, string? from = null, PeerCertificate? certificate = null)
    {
        AllowHandshake();
        var peer = await Connect(node, from);
        await peer.Encrypt(certificate ?? TestCertificate);
        await peer.SendInVain(version);
        return peer;
    }

    /// <summary>Connects with TLS, proves a key unless it is null, and waits until the node regards the peer as established.</summary>
    public async Task<ScriptedPeer> Establish(GatewayCluster node, PrivateKey? key, string? from = null, ulong? nonce = null) =>
        await Complete(await Greet(node, Version(key is null ? null : TestCertificate.Certify(key, GenesisHash), nonce), from));

    /// <summary>Completes the handshake of a peer that has sent its VERSION.</summary>
    public static async Task<ScriptedPeer> Complete(ScriptedPeer peer)
    {
        await peer.Expect(MessageType.Version);
        await peer.Expect(MessageType.Verack);
        await peer.Send(Wire.Verack());
        await peer.ExpectAnswerAmongOthers();
        return peer;
    }

    public async ValueTask DisposeAsync()
    {
        _peers.ForEach(peer => peer.Dispose());
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
    }
}
