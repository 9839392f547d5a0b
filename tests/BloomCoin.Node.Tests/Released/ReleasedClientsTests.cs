using BloomCoin.Node.Tests.Processes;
using BloomCoin.Web.Facts;
using static BloomCoin.Node.Tests.Released.ReleasedNetwork;

namespace BloomCoin.Node.Tests.Released;

/// <summary>The programs of the last release, as they were built, with a node of the present version.</summary>
[Trait("Needs", "Time"), Trait("Needs", "Releases")]
public sealed class ReleasedClientsTests
{
    [Fact]
    public async Task The_last_bloom_pays_reads_and_operates_while_the_last_sample_follows()
    {
        using var network = new ReleasedNetwork();
        await network.Create();
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(network.Settings(store));
        var sample = await ReleasedBuild.PathOf("Client.Sample/BloomCoin.Client.Sample");
        var client = ClientOf(node);
        await using var follower = ChildProcess.Start(sample, client);
        await follower.Line("shop, height ");

        var txid = TxidOf(await network.Run(node, network.Pay("order-1")));
        await follower.Line("final up to height ");
        await File.WriteAllTextAsync(network.PathOf("receipt.json"), await network.Run(node, "receipt", txid));
        (string Command, string Says)[] commands =
        [
            ("verify shop/receipt.json shop/network.json", "order-1"), ($"tx {txid}", "order-1"), ($"history {Payee} --statement", txid),
            ($"balance {Payee}", "1.00000000"), ("status", "shop"), ("block 1", "height"), ("network export", "shop"),
            ("ban 203.0.113.7 --for 1h", "203.0.113.7"), ("bans", "203.0.113.7"), ("backup shop.backup", "saved shop at height"),
        ];
        foreach (var (command, says) in commands) Assert.Contains(says, await network.Run(node, command.Split(' ')));

        var (code, tour) = await ChildProcess.Run(sample, [.. client, "--peer=203.0.113.7:8333"]);
        Assert.True(code == 0, tour);
        Assert.Matches("Reputation: 203.0.113.7 .* ban: (?!none)", tour);
    }

    [Fact, NeedsLinux("Unix sockets")]
    public async Task The_last_clients_read_the_status_of_a_sealer_without_its_agent()
    {
        using var network = new ReleasedNetwork();
        await network.Create();
        var keyFile = network.PathOf("sealer-1.key");
        var lines = (await File.ReadAllLinesAsync(keyFile)).Where(line => line.StartsWith("address", StringComparison.Ordinal));
        await File.WriteAllLinesAsync(keyFile, [.. lines, $"agent {network.PathOf("absent.sock")}"]);
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(network.Settings(store));
        await Eventually.Passes(async () =>
        {
            await using var status = await network.Launch(node, "status");
            var (_, text) = await status.ExitAndLines();
            Assert.Contains("waits for the agent of the sealer's key", text);
            Assert.Contains("absent.sock does not run", text);
        });

        await using var application = await network.LaunchApplication("""
            var (chain, miner) = (await node.Chain.GetIdentity(), await node.Miners.GetState(0));
            Console.WriteLine($"{chain.Network} waits for {(int?)miner?.WaitsFor}");
            """, node);
        Assert.Contains("shop waits for 12", (await application.ExitAndLines()).Lines);
    }
}
