using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Testing.Peers;

/// <summary>A peer that connects to a node over TCP from its own address and serves a chain according to its script.</summary>
public sealed class ChainPeer : IAsyncDisposable
{
    /// <summary>The time limit for an answer. It is long enough for a machine that is busy with other tests.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Stranger _node;
    private readonly ConcurrentDictionary<ulong, TaskCompletionSource> _pings = new();
    private readonly ConcurrentDictionary<uint, TaskCompletionSource> _headers = new();
    private readonly TaskCompletionSource _established = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerScript _script;
    private readonly Task _receiving;

    private ChainPeer(PeerScript script, int port)
    {
        _script = script;
        var socket = OwnPort.Bind(script.Address);
        socket.Connect(new IPEndPoint(script.Node, port));
        (_node, EndPoint) = (new Stranger(socket), (IPEndPoint)socket.LocalEndPoint!);
        _receiving = Receive();
    }

    /// <summary>The number of blocks sent.</summary>
    public int Delivered { get; private set; }

    /// <summary>The heights of the blocks of its chain that the node requested.</summary>
    public ConcurrentQueue<int> BlocksAsked { get; } = new();

    /// <summary>The first heights of the node's requests for headers.</summary>
    public ConcurrentQueue<int> HeadersAsked { get; } = new();

    /// <summary>The local address and port of the connection.</summary>
    public IPEndPoint EndPoint { get; }

    /// <summary>Completes when the node closes the connection.</summary>
    public Task Ended => _receiving;

    /// <summary>Connects to the node and completes the handshake.</summary>
    /// <exception cref="SocketException">The node refused the connection, or closed it during the handshake.</exception>
    public static async Task<ChainPeer> Connect(PeerScript script, int port)
    {
        var peer = new ChainPeer(script, port);
        await peer.Send(Wire.Version(services: script.Services, startHeight: script.Claims));
        await Task.WhenAny(peer._established.Task, peer._receiving).WaitAsync(Patience, TimeProvider.System);
        if (peer._established.Task.IsCompleted) return peer;
        await peer.DisposeAsync();
        throw new SocketException((int)SocketError.ConnectionReset);
    }

    /// <summary>Sends a PING and returns the time until the answer.</summary>
    public async Task<TimeSpan> Ping()
    {
        var nonce = Wire.NewNonce();
        var answered = _pings[nonce] = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sent = TimeProvider.System.GetTimestamp();
        await Send(Wire.Ping(nonce));
        await Task.WhenAny(answered.Task, _receiving).WaitAsync(Patience, TimeProvider.System);
        return answered.Task.IsCompleted ? TimeProvider.System.GetElapsedTime(sent) : throw new SocketException((int)SocketError.ConnectionReset);
    }

    /// <summary>Requests headers of the node's chain and waits for them.</summary>
    public async Task AskHeaders(int start, int count)
    {
        var answered = _headers[(uint)start] = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Send(Wire.GetHeaders((uint)start, (uint)count));
        await Task.WhenAny(answered.Task, _receiving).WaitAsync(Patience, TimeProvider.System);
        if (!answered.Task.IsCompleted) throw new SocketException((int)SocketError.ConnectionReset);
    }

    /// <summary>Sends an unrequested header of its chain, as a peer with a new block does.</summary>
    public Task Announce(int height) => Send(Wire.Headers((uint)height, _script.Headers(height, 1)));

    public async ValueTask DisposeAsync()
    {
        _node.Dispose();
        await _receiving;
    }

    private async Task Receive()
    {
        try
        {
            while (await _node.Next(CancellationToken.None) is { } message) Handle(message);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The node or the test closed the connection.
        }
    }

    private void Handle(NodeMessage message)
    {
        switch (message.Type)
        {
            case MessageType.Version:
                Answer(Send(Wire.Verack()));
                break;
            case MessageType.Verack:
                _established.TrySetResult();
                break;
            case MessageType.Headers when HeadersMessage.TryRead(message.Payload, out var headers, out _):
                if (_headers.TryRemove(headers.StartHeight, out var came)) came.TrySetResult();
                break;
            case MessageType.GetHeaders when GetHeadersMessage.TryRead(message.Payload, out var asked, out _):
                HeadersAsked.Enqueue((int)asked.StartHeight);
                Answer(SendHeaders(asked.StartHeight, (int)asked.Count));
                break;
            case MessageType.GetBlocks when GetBlocksMessage.TryRead(message.Payload, out var asked, out _):
                Answer(SendBlocks(asked.Hashes.Bytes.ToArray()));
                break;
            case MessageType.Ping when PingMessage.TryRead(message.Payload, out var ping, out _):
                Answer(Send(Wire.Pong(ping.Nonce)));
                break;
            case MessageType.Pong when PongMessage.TryRead(message.Payload, out var pong, out _):
                if (_pings.TryRemove(pong.Nonce, out var answered)) answered.TrySetResult();
                break;
        }
    }

    private async Task SendHeaders(uint start, int count)
    {
        await _script.BeforeHeaders();
        await Send(Wire.Headers(start, _script.Headers((int)start, count)));
    }

    private async Task SendBlocks(byte[] hashes)
    {
        var missing = new List<byte>();
        for (var at = 0; at < hashes.Length; at += Hash256.Length)
        {
            if (_script.Chain.HeightOf(new Hash256(hashes.AsSpan(at))) is >= 0 and var height) BlocksAsked.Enqueue(height);
        }

        for (var at = 0; at < hashes.Length; at += Hash256.Length)
        {
            var hash = new Hash256(hashes.AsSpan(at));
            var height = _script.Chain.HeightOf(hash);
            await _script.BeforeBlock(height);
            if (_script.Block(height) is { } block)
            {
                await Send(Wire.Block(block));
                Delivered++;
            }
            else
            {
                missing.AddRange(hash.ToArray());
            }
        }

        if (missing.Count > 0) await Send(Wire.NotFound(missing.ToArray()));
    }

    private Task Send(byte[] frame) => _node.Send(frame, CancellationToken.None);

    /// <summary>Waits for an answer to be sent. Errors are ignored, because the node may have closed the connection.</summary>
    private static async void Answer(Task sending) =>
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
