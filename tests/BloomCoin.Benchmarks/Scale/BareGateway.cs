using System.Net.Sockets;
using BloomCoin.Benchmarks.Sockets;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;
using BloomCoin.Testing.Peers;
using static BloomCoin.Crowd.LightPeer;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>
/// The baseline of <see cref="PeersBenchmark"/>: the simplest server that makes a gateway's exchange with an ordinary peer. It completes
/// the handshake, announces each header, answers GET_HEADERS, and acknowledges each PHASE. It sends inventories within the same budget.
/// It has no limits, deadlines, scores or queues.
/// </summary>
internal sealed class BareGateway(SealedHeaders chain)
{
    public const string Verb = "bare-gateway";

    private static readonly byte[] Coherence = Encode(new CoherenceMessage(
        ItemList.Encode<CoherencePair, CoherencePair>([new CoherencePair(1, 0)], new byte[CoherencePair.Size])));

    private readonly Lock _lock = new();
    private readonly HashSet<Socket> _peers = [];

    /// <summary>The number of payments since the last block.</summary>
    private int _pending;

    /// <summary>Prints the port and serves peers. This is the entry point of its process.</summary>
    public static void Serve()
    {
        var chain = ScaledCluster.ReadChain();
        var server = new BareGateway(chain);
        using var listener = new LoopbackServer(server.Hold);
        Console.WriteLine(listener.Port);
        _ = server.AnnouncePayments();
        foreach (var _ in ScaledCluster.ReadCommands(chain)) server.Announce();
    }

    private void Announce()
    {
        var tip = HeadersFrom(chain.Height, 1);
        Interlocked.Exchange(ref _pending, 0);
        lock (_lock)
        {
            foreach (var peer in _peers) peer.Send(tip, SocketFlags.None, out _);
        }
    }

    /// <summary>Sends the peers in turn as many txids as are pending.</summary>
    private async Task AnnouncePayments()
    {
        var (budget, turns) = (new AnnouncementBudget(bandwidth: 0, TimeProvider.System), new Queue<Socket>());
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await timer.WaitForNextTickAsync())
        {
            var count = Math.Min(MempoolMessage.MaxCount, Interlocked.Add(ref _pending, ScaledCluster.UsualPaymentsPerSecond / 10));
            var inventory = Encode(new MempoolMessage(new(new byte[count * HashLayout.Size])));
            lock (_lock)
            {
                if (turns.Count == 0) turns = new(_peers);
                for (; !budget.IsHalfSpent && turns.TryDequeue(out var peer); budget.Spend(inventory.Length))
                {
                    if (_peers.Contains(peer)) peer.Send(inventory, SocketFlags.None, out _);
                }
            }
        }
    }

    private async Task Hold(Socket socket)
    {
        var buffer = new byte[1024];
        socket.NoDelay = true;
        try
        {
            for (var count = 0; await socket.ReceiveAsync(buffer.AsMemory(count)) is > 0 and var read;)
                count = Answer(socket, buffer.AsSpan(0, count + read));
        }
        finally
        {
            lock (_lock) _peers.Remove(socket);
        }
    }

    /// <summary>Answers all complete frames, moves the rest to the start of the buffer and returns its length.</summary>
    private int Answer(Socket socket, Span<byte> received)
    {
        var rest = received;
        for (; FrameReader.TryRead(rest, out var frame, out _) == FrameStatus.Complete; rest = rest[frame.Length..])
        {
            socket.Send(frame.Type switch
            {
                MessageType.Version => PeerSockets.Greeting,
                MessageType.Verack => HeadersFrom(chain.Height, 1),
                MessageType.GetHeaders when GetHeadersMessage.TryRead(frame.Payload, out var asked, out _) =>
                    HeadersFrom(asked.StartHeight, asked.Count),
                _ => Coherence,
            });
            if (frame.Type != MessageType.Verack) continue;
            lock (_lock) _peers.Add(socket);
        }

        rest.CopyTo(received);
        return rest.Length;
    }

    private byte[] HeadersFrom(uint start, uint count) => Encode(new HeadersMessage(start, new(chain.From(start, count))));
}
