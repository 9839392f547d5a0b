using BloomCoin.Chain;
using BloomCoin.Node.Tests.Chains;
using BloomCoin.Node.Tests.Network;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Crash;

/// <summary>Kills a node during a sync, and bloom during an import. CrashTests kills the writers of both stores at any moment.</summary>
[Trait("Needs", "Time")]
public sealed class KillTests
{
    private static readonly int Rounds = KillRounds.Or(2);

    /// <summary>The maximum delay of a kill after a number of bytes, in milliseconds, because the node processes data with a delay.</summary>
    private const int MostDelay = 400;

    [Fact]   // spec/chain 8: the store has one consistent tip after any crash
    public async Task A_node_that_is_killed_during_a_sync_has_a_consistent_chain_and_continues()
    {
        var random = Report.Random();
        using var sourceStore = NodeStore.Sqlite();
        await using var source = await HostedNode.Start(new NodeSettings(sourceStore)
        {
            More = ["--Bloom:Gateway:RateLimits:GET_BLOCKS=0", "--Bloom:Gateway:RateLimits:GET_HEADERS=0"],   // the killed node asks again and again
        });
        Assert.Equal((0, true), await Import(source));
        using var proxy = new CountingProxy(source.Ports.Gateway);

        var store = NodeStore.Sqlite();
        var ports = NodePorts.Free();
        var (height, kills, midSync) = (0, 0, 0);
        while (kills < Rounds || (midSync < Rounds / 2 && kills < 3 * Rounds))   // a fast node finishes some syncs before its kill
        {
            if (height == ReferenceChain.TipHeight)
            {
                store.Dispose();
                (store, height) = (NodeStore.Sqlite(), 0);
            }

            var (bytes, delay) = (random.Next(BytesAbove(height)), TimeSpan.FromMilliseconds(random.Next(MostDelay)));
            ports = await KillAfter(bytes, delay, new NodeSettings(store, Connect: proxy.Address), ports, proxy);
            var reached = await StoreCheck.HoldsPrefix(store);
            Assert.True(reached >= height, $"height {height} was stored, and {reached} is left");
            kills++;
            if (reached < ReferenceChain.TipHeight) midSync++;
            Report.Line($"killed after {bytes} bytes and {delay.TotalMilliseconds} ms: from height {height} to {reached}");
            height = reached;
        }

        Report.Line($"{midSync} of {kills} kills landed in mid-sync");
        Assert.True(midSync >= Rounds / 2, $"only {midSync} kills landed in mid-sync");
        await using (var node = await HostedNode.Start(new NodeSettings(store, Connect: proxy.Address), ports))
            await Bloom.ReachTip(node, ReferenceChain.Tip);
        Assert.Equal(ReferenceChain.TipHeight, await StoreCheck.HoldsPrefix(store));
        store.Dispose();
    }

    [Fact]   // bloom import continues where it stopped
    public async Task A_killed_import_can_be_continued_with_the_same_command()
    {
        using var store = NodeStore.Sqlite();
        await using (var node = await HostedNode.Start(new NodeSettings(store)))
        {
            var height = Report.Random().Next(1, ReferenceChain.TipHeight);
            await using (var connection = await Bloom.Connect(node))
            await using (var import = Bloom.Launch(node, "import", ReferenceChain.Path))
            {
                await Eventually.True($"height {height} is imported", async () => (await connection.Node.Chain.GetTip(CancellationToken.None)).Height >= height);
                import.Kill();
            }

            Assert.Equal((0, true), await Import(node));
        }

        Assert.Equal(ReferenceChain.TipHeight, await StoreCheck.HoldsPrefix(store));
    }

    private static async Task<(int Code, bool IsAtTip)> Import(TestNode node)
    {
        var (code, line) = await Bloom.Run(node, "import", ReferenceChain.Path);
        return (code, line.EndsWith($"tip 2500 {ReferenceChain.Tip}", StringComparison.Ordinal));
    }

    /// <summary>Returns the minimum number of bytes that a sync still has to transfer: headers and blocks above a height.</summary>
    private static int BytesAbove(int height) =>
        Enumerable.Range(height + 1, ReferenceChain.TipHeight - height).Sum(above => BlockHeader.Length + ReferenceChain.Block(above).Length);

    /// <summary>Starts a node and kills it shortly after the proxy has forwarded a number of bytes.</summary>
    /// <returns>The ports of the node, for its next start.</returns>
    private static async Task<NodePorts> KillAfter(long bytes, TimeSpan delay, NodeSettings settings, NodePorts ports, CountingProxy proxy)
    {
        for (var attempt = 0; ; attempt++)
        {
            await using var node = NodeProcess.Launch(settings, ports);
            await using var timer = TimeProvider.System.CreateTimer(
                _ => node.Process.Kill(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            proxy.After(bytes, () => timer.Change(delay, Timeout.InfiniteTimeSpan));
            if (await node.Process.Exit() == ChildProcess.Killed) return ports;
            Assert.True(attempt < 3, node.Process.Everything);
            ports = NodePorts.Free();   // another test uses one of them now
        }
    }
}
