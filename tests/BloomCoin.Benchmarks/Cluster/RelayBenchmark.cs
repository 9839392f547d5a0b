using System.Diagnostics;
using BloomCoin.Benchmarks.Sockets;
using BloomCoin.Chain;
using BloomCoin.Crowd;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Cluster;

/// <summary>
/// Measures the time from sending a block until the last peer of every other gateway has received it or its header, and until the last one has the block
/// itself: peers that get the header request it at once. Blocks are sent one at a time and pass the rules and the durable store. The silos are separate
/// processes; the peers run in this one. The baseline is the store alone, one append a block.
/// </summary>
internal static class RelayBenchmark
{
    /// <summary>The target: the 99th percentile in milliseconds.</summary>
    private const int Mark = 20;

    private const int PeersOfEach = 8;

    private static readonly int Warmup = Sizes.Runs(500), Measured = Sizes.Runs(1_000);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20), Patience = TimeSpan.FromSeconds(30);

    public static async Task Run()
    {
        Console.WriteLine($"| blocks, one at a time | p50, ms | p99, ms (target {Mark}) | maximum, ms |");
        Console.WriteLine("|---|---|---|---|");
        var chain = BenchChain.Reference();
        await using var server = PostgreSqlServer.Durable();
        await Store("store alone, SQLite", chain, null);
        Print("one silo on SQLite, its other peers", await Relay(chain, null, 1));
        await Store("store alone, PostgreSQL", chain, server);
        foreach (var gateways in Sizes.Series(2, 4))
            Print($"{gateways} gateways and PostgreSQL, the peers of the other gateways", await Relay(chain, server, gateways));
    }

    private static async Task Store(string way, BenchChain chain, PostgreSqlServer? server)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        await using (var storage = await ChainWriter.Open(folder, server is null ? null : await server.CreateDatabase()))
        {
            var times = new Latencies(Measured);
            ChainTip? tip = null;
            foreach (var block in ChainWriter.Stored(chain.Blocks.Take(1 + Warmup + Measured)))
            {
                var began = Stopwatch.GetTimestamp();
                if (!await storage.Chain.Append(tip, [block])) throw new InvalidOperationException("the store refuses the chain");
                if (block.Height > Warmup) times.Add(began, Stopwatch.GetTimestamp());
                tip = new ChainTip(block.Block.Hash, block.Height, block.Work);
                await Task.Delay(Pause, TimeProvider.System);
            }

            Print(way, times);
        }

        folder.Delete(recursive: true);
    }

    private static async Task<(Latencies Heard, Latencies Held)> Relay(BenchChain chain, PostgreSqlServer? server, int gateways)
    {
        using var silos = await BenchSilos.Start(
            server, gateways, "--Bloom:Gateway:RateLimits:BLOCK=0", "--Bloom:Gateway:RateLimits:GET_BLOCKS=0");
        using var heard = new LastToHear();
        var senders = await HearingPeer.Connect(silos.Gateways[0].PeerPort, 1, (_, _, _) => { });
        var others = new List<HearingPeer>();
        foreach (var gateway in silos.Gateways.Skip(gateways > 1 ? 1 : 0)) others.AddRange(await HearingPeer.Connect(gateway.PeerPort, PeersOfEach, heard.Hear));

        var (heardAfter, heldAfter) = (new Latencies(Measured), new Latencies(Measured));
        foreach (var (block, height) in chain.Blocks.Select((block, height) => (block, height)).Skip(1).Take(Warmup + Measured))
        {
            var frame = LightPeer.Encode(new BlockMessage(block.Bytes.Span));
            heard.Await(block.Hash, others.Count);
            senders[0].Send(frame);
            var (lastHeard, lastHeld) = await heard.Last(Patience);
            if (height > Warmup) heardAfter.Add(senders[0].SentAt, lastHeard);
            if (height > Warmup) heldAfter.Add(senders[0].SentAt, lastHeld);
            await Task.Delay(Pause, TimeProvider.System);
        }

        foreach (var peer in others.Concat(senders)) peer.Dispose();
        return (heardAfter, heldAfter);
    }

    private static void Print(string way, (Latencies Heard, Latencies Held) times)
    {
        Print($"{way}: block or header", times.Heard);
        Print($"{way}: block", times.Held);
    }

    private static void Print(string way, Latencies times) => Console.WriteLine($"| {way} | {times} |");

    /// <summary>Records when the last of several peers received a block or its header, and when the last one received the block.</summary>
    private sealed class LastToHear : IDisposable
    {
        private readonly SemaphoreSlim _all = new(0);
        private readonly Lock _lock = new();
        private readonly HashSet<HearingPeer> _asking = [];
        private Hash256 _awaited;
        private int _missing;
        private long _lastHeard, _lastHeld;

        public void Await(Hash256 block, int peers)
        {
            lock (_lock) (_awaited, _missing) = (block, peers);
        }

        public void Hear(HearingPeer peer, Frame frame, long at)
        {
            var header = frame.Type == MessageType.Block ? frame.Payload
                : frame.Type == MessageType.Headers && HeadersMessage.TryRead(frame.Payload, out var headers, out _) && headers.Headers.Count > 0 ? headers.Headers[headers.Headers.Count - 1]
                : default;
            if (header.IsEmpty) return;
            var hash = BlockHeader.HashOf(header);
            lock (_lock)
            {
                if (hash != _awaited) return;
                if (!_asking.Remove(peer)) _lastHeard = at;
                if (frame.Type == MessageType.Block)
                {
                    _lastHeld = at;
                    if (--_missing == 0) _all.Release();
                    return;
                }

                _asking.Add(peer);
            }

            peer.Send(LightPeer.Encode(new GetBlocksMessage(new ItemList<ReadOnlySpan<byte>, HashLayout>(hash.ToArray()))));
        }

        public async Task<(long Heard, long Held)> Last(TimeSpan patience) => await _all.WaitAsync(patience)
            ? (_lastHeard, _lastHeld)
            : throw new TimeoutException($"{_missing} peers did not receive {_awaited}; {_asking.Count} of them got its header");

        public void Dispose() => _all.Dispose();
    }
}
