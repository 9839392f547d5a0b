using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Testing.Peers;

/// <summary>A peer that connects to a node over TCP from its own address and serves a chain according to its script.</summary>
public sealed class ChainPeer : IAsyncDisposable
{
    private readonly Stranger _node;
    private readonly ConcurrentDictionary<TaskCompletionSource, Predicate<NodeMessage>> _expected = new();
    private readonly ConcurrentDictionary<MessageType, int> _counts = new();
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
        try
        {
            await peer.Ask(Wire.Version(services: script.Services, startHeight: script.Claims), one => one.Type == MessageType.Verack);
            return peer;
        }
        catch
        {
            await peer.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the number of received messages of a type.</summary>
    public int CountOf(MessageType type) => _counts.GetValueOrDefault(type);

    public Task Send(byte[] frames) => _node.Send(frames, CancellationToken.None);

    /// <summary>Completes when a certain message arrives after this call.</summary>
    /// <exception cref="SocketException">The connection has ended first.</exception>
    public async Task Expect(Predicate<NodeMessage> isWanted)
    {
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _expected[arrived] = isWanted;
        await Task.WhenAny(arrived.Task, _receiving).WaitAsync(Eventually.Limit, TimeProvider.System);
        if (!arrived.Task.IsCompleted) throw new SocketException((int)SocketError.ConnectionReset);
    }

    /// <summary>Sends a request and returns the time until the answer.</summary>
    public async Task<TimeSpan> Ask(byte[] request, Predicate<NodeMessage> isAnswer)
    {
        var sent = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(Expect(isAnswer), Send(request));
        return TimeProvider.System.GetElapsedTime(sent);
    }

    public Task<TimeSpan> Ping()
    {
        var ping = Wire.Ping(Wire.NewNonce());
        return Ask(ping, one => one.Type == MessageType.Pong && one.Payload.SequenceEqual(ping.AsSpan(FrameHeader.Size)));
    }

    public Task<TimeSpan> AskHeaders(int start, int count) => Ask(Wire.GetHeaders((uint)start, (uint)count), one =>
        one.Type == MessageType.Headers && HeadersMessage.TryRead(one.Payload, out var headers, out _) && headers.StartHeight == start);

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
        }

        _counts.AddOrUpdate(message.Type, 1, (_, count) => count + 1);
        foreach (var (arrived, isWanted) in _expected)
        {
            if (isWanted(message) && _expected.TryRemove(arrived, out _)) arrived.SetResult();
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

    /// <summary>Waits for an answer to be sent. Errors are ignored, because the node may have closed the connection.</summary>
    private static async void Answer(Task sending) =>
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
