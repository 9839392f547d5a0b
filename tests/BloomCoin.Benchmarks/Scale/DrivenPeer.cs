using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Threading.Channels;
using BloomCoin.Chain;
using BloomCoin.Crowd;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>A light peer with a single connection, which sends a PHASE only on request. Its methods throw once that has ended.</summary>
internal sealed class DrivenPeer : LightPeer, IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly ConcurrentDictionary<Hash256, long> _heard = new(concurrencyLevel: 1, capacity: 7);
    private readonly Channel<uint> _acknowledged = Channel.CreateUnbounded<uint>();
    private readonly TaskCompletionSource _greeted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int _port;
    private volatile Exception? _loss;

    public DrivenPeer(int number, int port)
        : base(number, () => port) => _port = port;

    /// <summary>The height after the tip that its gateway has announced. The gateway would ignore a PHASE of a later one.</summary>
    public uint NextHeight => Height + 1;

    /// <summary>Connects, and waits until the gateway has announced its tip.</summary>
    public async Task Start()
    {
        await Connect(_socket, _port, CancellationToken.None);
        _ = ReceiveAll();
        await _greeted.Task;
    }

    /// <summary>Sends the frame of a PHASE, and returns the height that the gateway acknowledges.</summary>
    public async Task<uint> SendPhase(byte[] frame)
    {
        if (_acknowledged.Reader.Count > 0) throw new InvalidOperationException("the gateway has acknowledged more PHASEs than it got");
        await _socket.SendAsync(frame.AsMemory());
        return await _acknowledged.Reader.ReadAsync();
    }

    /// <summary>Returns the timestamp at which the header of a block arrived; null if it has not.</summary>
    public long? HeardAt(Hash256 block) => _loss is { } loss ? throw loss : _heard.TryGetValue(block, out var time) ? time : null;

    public void Dispose() => _socket.Dispose();

    protected override byte[]? AnswerTo(Frame frame)
    {
        var reply = base.AnswerTo(frame);
        switch (frame.Type)
        {
            case MessageType.Coherence when CoherenceMessage.TryRead(frame.Payload, out var answer, out _):
                _acknowledged.Writer.TryWrite(answer.Pairs[0].Height);
                break;
            case MessageType.Block when BlockMessage.TryRead(frame.Payload, out var block, out _):
                Record(block.Header);
                break;
            case MessageType.Headers when HeadersMessage.TryRead(frame.Payload, out var news, out _):
                for (var index = 0; index < news.Headers.Count; index++) Record(news.Headers[index]);
                _greeted.TrySetResult();
                break;
        }

        return reply;
    }

    private void Record(ReadOnlySpan<byte> header) => _heard.TryAdd(BlockHeader.HashOf(header), Stopwatch.GetTimestamp());

    private async Task ReceiveAll()
    {
        var receiving = Receive(_socket, _port, CancellationToken.None);
        await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _loss = new InvalidOperationException($"a peer has lost its connection to port {_port}", receiving.Exception);
        _greeted.TrySetException(_loss);
        _acknowledged.Writer.Complete(_loss);
    }
}
