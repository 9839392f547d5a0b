using System.Diagnostics;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Late;

/// <summary>Shows that a heap of 128 MiB is enough for a long chain. A node that runs out of it ends, and so does the benchmark.</summary>
internal static class SmallHeapBenchmark
{
    private const int Kills = 3;

    /// <summary>A stranger may ask for headers ten times a second.</summary>
    private static readonly TimeSpan RequestPause = TimeSpan.FromMilliseconds(110);

    private static readonly string[] Limited = ["env", "DOTNET_GCHeapHardLimit=0x8000000", .. NodeUnderTest.Program];

    public static async Task Run(FastChain chain, LateNodes nodes)
    {
        using DataFolder served = nodes.CreateFolder(chain.Whole), synced = nodes.CreateFolder(null);
        Console.WriteLine("\n| with a heap of 128 MiB | seconds | of processor time | resident MB |\n|---|---|---|---|");
        var clock = Stopwatch.StartNew();
        using var source = await nodes.Start([served.Setting], Limited);
        await nodes.AwaitHeight(source, chain.Height);
        Print($"a start at {chain.Height:n0}", source);

        await AskAllHeaders(chain, source);
        Print("a stranger asks for every header", source);

        var parts = Kills + 1;
        for (var part = 1; part <= parts; part++)
        {
            using var node = await nodes.Start([synced.Setting, .. NodeUnderTest.ConnectTo([source])], Limited);   // its end is a kill
            var start = (await nodes.ReadTip(node)).Height;
            await nodes.AwaitHeight(node, (int)((long)chain.Height * part / parts));
            if (part == parts)
                await LateNodes.Await("the last commits", async () => (await nodes.ReadTip(node)).FinalBlock?.Height == chain.Height);
            var tip = await nodes.ReadTip(node);
            Print($"a sync from {start:n0} to {tip.Height:n0}, final at {tip.FinalBlock?.Height ?? 0:n0}, then killed", node);
        }

        Print("the node that has served all that", source);

        void Print(string what, NodeUnderTest node)
        {
            node.RequireRunning();
            Console.WriteLine($"| {what} | {clock.Elapsed.TotalSeconds:0.0} | {node.Cpu.TotalSeconds:0.0} | {node.Memory / 1_000_000} |");
            clock.Restart();
        }
    }

    private static async Task AskAllHeaders(FastChain chain, NodeUnderTest node)
    {
        using var stranger = await Stranger.Establish(node.PeerPort, IPAddress.Parse("127.9.0.1"));
        for (var start = 0; start <= chain.Height; start += IChainSegmentGrain.Heights)
        {
            await stranger.Send(Wire.GetHeaders((uint)start, IChainSegmentGrain.Heights), CancellationToken.None);
            NodeMessage answer;
            do
            {
                answer = await stranger.Next(CancellationToken.None) ?? throw new IOException("the node has closed the connection");
                if (answer.Type == MessageType.Ping)
                    await stranger.Send(Wire.Frame(MessageType.Pong, answer.Payload), CancellationToken.None);
            }
            while (!Begins(answer, start));   // the node also announces its tip

            if (answer.Payload.Length / BlockHeader.Length < Math.Min(IChainSegmentGrain.Heights, chain.Height + 1 - start))
                throw new InvalidOperationException($"headers from {start} on are missing");
            await Task.Delay(RequestPause, TimeProvider.System);
        }
    }

    private static bool Begins(NodeMessage message, int start) =>
        message.Type == MessageType.Headers && HeadersMessage.TryRead(message.Payload, out var read, out _) && read.StartHeight == start;
}
