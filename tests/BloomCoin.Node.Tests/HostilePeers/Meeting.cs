using System.Net;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Node.Tests.HostilePeers;

/// <summary>Connects a node to a hostile peer and then to an honest one. The node must reach the honest peer's tip.</summary>
/// <param name="Hostile">The behaviour of the hostile peer.</param>
internal sealed record Meeting(PeerScript Hostile)
{
    private static readonly IPAddress Honest = IPAddress.Parse("127.7.0.1"), Earlier = IPAddress.Parse("127.7.0.2");

    /// <summary>The expected log message about the hostile peer; null if it commits no violation.</summary>
    public string? Verdict { get; init; }

    /// <summary>The height that the node must reach with the hostile peer alone.</summary>
    public int First { get; init; }

    /// <summary>The chain that the node has before it meets either peer; only the genesis block by default.</summary>
    public ServedChain? Held { get; init; }

    /// <summary>The chain of the honest peer.</summary>
    public ServedChain Served { get; init; } = ReferenceChain.Served;

    /// <summary>Checks the hostile peer after the verdict.</summary>
    public Action<ChainPeer> Expect { get; init; } = _ => { };

    /// <summary>The maximum growth of the node's memory in bytes; null for no limit.</summary>
    public long? MaxGrowth { get; init; }

    public async Task Run()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await NodeProcess.Start(new NodeSettings(store) { More = ["--Logging:LogLevel:BloomCoin.Grains.Sync=Debug"] });
        await using var connection = await Bloom.Connect(node);
        if (Held is not null)
        {
            await using var earlier = await ChainPeer.Connect(new PeerScript(Earlier, Held), node.Ports.Gateway);
            await Bloom.ReachTip(node, Held.Tip);
        }

        var memory = node.Process.WorkingSet;
        var start = TimeProvider.System.GetTimestamp();
        await using var bad = await ChainPeer.Connect(Hostile, node.Ports.Gateway);
        await Eventually.True($"the tip is at {First}", async () => (await connection.Node.Chain.GetTip(CancellationToken.None)).Height >= First);
        await using var good = await ChainPeer.Connect(new PeerScript(Honest, Served), node.Ports.Gateway);
        await using var witness = new HonestWitness(good.Ping);
        await Eventually.True("the node is at the honest tip", async () => (await connection.Node.Chain.GetTip(CancellationToken.None)).Hash == Served.Tip);
        var took = TimeProvider.System.GetElapsedTime(start);

        var said = Verdict is null
            ? Said(node).LastOrDefault()
            : await node.Process.Line(line => IsOf(line) && line.Contains(Verdict, StringComparison.Ordinal), Verdict);
        var growth = node.Process.WorkingSet - memory;
        Report.Line($"honest tip after {took.TotalSeconds:0.00} s, slowest PONG {witness.Slowest.TotalMilliseconds:0} ms");
        Report.Line($"{bad.Delivered} hostile and {good.Delivered} honest blocks, memory grew by {growth / 1e6:0} MB");
        Report.Line($"verdict: {said ?? "none"}");
        if (Verdict is null) Assert.DoesNotContain(Said(node), line => line.Contains("Invalid", StringComparison.Ordinal));
        if (MaxGrowth is { } most) Assert.InRange(growth, long.MinValue, most);
        Expect(bad);
    }

    private IEnumerable<string> Said(NodeProcess node) => node.Process.Output.Where(IsOf);

    private bool IsOf(string line) => line.Contains($"{Hostile.Address}:", StringComparison.Ordinal);
}
