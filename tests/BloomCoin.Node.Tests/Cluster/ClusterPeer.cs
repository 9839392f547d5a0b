using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>A peer that reads all messages, answers PINGs, and lets a test wait for messages.</summary>
internal sealed class ClusterPeer : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Stranger _gateway;
    private readonly ConcurrentDictionary<MessageType, int> _counts = new();
    private readonly ConcurrentDictionary<Hash256, TaskCompletionSource> _blocks = new();

    private ClusterPeer(Stranger gateway)
    {
        _gateway = gateway;
        Closed = Read();
    }

    /// <summary>Completes when either side has closed the connection.</summary>
    public Task Closed { get; }

    /// <summary>Connects from 127.network.0.1 and completes the handshake.</summary>
    /// <exception cref="SocketException">The gateway rejects the connection.</exception>
    public static async Task<ClusterPeer> Join(byte network, int port) => new(
        await Stranger.Establish(port, new IPAddress([127, network, 0, 1]), NodeServices.Phases, ReferenceChain.TipHeight, Patience));

    public Task Send(byte[] frames) => _gateway.Send(frames, CancellationToken.None);

    /// <summary>Completes when a number of messages of a type have been received.</summary>
    public Task Receive(MessageType type, int count = 1) => Eventually.True($"{count} {type} have arrived", () => _counts.GetValueOrDefault(type) >= count);

    /// <summary>Completes when the gateway has sent a block or its header.</summary>
    public Task Hear(Hash256 block) => Block(block).Task.WaitAsync(Patience, TimeProvider.System);

    public void Dispose() => _gateway.Dispose();

    private async Task Read()
    {
        try
        {
            while (await _gateway.Next(CancellationToken.None) is { } message)
            {
                if (message.Type == MessageType.Ping) await Send(Wire.Frame(MessageType.Pong, message.Payload));
                else if (message.Type == MessageType.Block) Block(BlockHeader.HashOf(message.Payload.AsSpan(0, BlockHeader.Length))).TrySetResult();
                else if (message.Type == MessageType.Headers) HearHeaders(message.Payload);
                _counts.AddOrUpdate(message.Type, 1, (_, count) => count + 1);
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The gateway reset the connection, or this peer was disposed.
        }
    }

    private void HearHeaders(byte[] payload)
    {
        if (!HeadersMessage.TryRead(payload, out var headers, out _)) return;
        for (var index = 0; index < headers.Headers.Count; index++) Block(BlockHeader.HashOf(headers.Headers[index])).TrySetResult();
    }

    private TaskCompletionSource Block(Hash256 hash) => _blocks.GetOrAdd(hash, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
}
