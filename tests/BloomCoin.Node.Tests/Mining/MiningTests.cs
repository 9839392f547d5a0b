using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Keys;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Startup;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests.Mining;

/// <summary>A mining devnet node. Its miner is faster than by default, but otherwise the same.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class MiningTests
{
    [Fact]   // KilledSiloTests does the same with PostgreSQL
    public async Task A_single_node_mines_for_devnets_key_and_continues_after_kill_9()
    {
        using var key = PrivateKey.OfDevnet();
        using var store = NodeStore.Sqlite();
        var settings = new NodeSettings(store, Network: "devnet", RoundsPerSecond: 5000);
        var node = await NodeProcess.Start(settings);
        int reached;
        await using (node)
        {
            await AwaitHeight(node, 5);
            reached = await HeightOf(node);
            await node.Kill();
        }

        await using var again = await HostedNode.Start(settings, node.Ports);
        await AwaitHeight(again, reached + 1);
        var balance = await VerbOutput.Json(again, "balance", key.Address.ToString());
        Assert.True(balance.GetProperty("total").GetUInt64() >= (ulong)reached * Rewards.First, balance.ToString());
    }

    [Fact]
    public async Task A_node_whose_key_is_no_sealers_says_so_and_follows_the_network()
    {
        using var store = NodeStore.Sqlite();
        using OwnNetwork network = new(sealers: 1), other = new(sealers: 1);
        await using var node = await NodeProcess.LaunchUntil(
            network.Sealer(0, store) with { More = [$"--Bloom:Mining:KeyFile={other.KeyPath(0)}"] }, $"This node does not mine: its key {other.Keys[0].Address} is not a sealer of own");
        Assert.False(node.Process.Says("mines for"));
    }

    [Fact]
    public async Task A_key_file_that_others_can_read_prevents_the_start()
    {
        using var store = NodeStore.Sqlite();
        using var network = new OwnNetwork(sealers: 1);
        File.SetUnixFileMode(network.KeyPath(0), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);
        var line = Assert.Single(await FailingStart.Run([.. network.Sealer(0, store).Arguments]));
        Assert.StartsWith($"Bloom:Mining:KeyFile = \"{network.KeyPath(0)}\" cannot be used: others may read", line, StringComparison.Ordinal);
    }

    [Fact]
    public void An_encrypted_key_is_opened_with_the_password_in_a_file()
    {
        using var network = new OwnNetwork(sealers: 1);
        var (path, password) = ($"{network.KeyPath(0)}.encrypted", $"{network.KeyPath(0)}.password");
        KeyFile.Create(path, network.Keys[0], "secret");
        File.WriteAllText(password, "secret\n");
        File.SetUnixFileMode(password, UnixFileMode.UserRead);
        using var key = Plan(new MiningOptions { KeyFile = path, PasswordFile = password }).Settings.Key;
        Assert.Equal(network.Keys[0].Address, key!.Address);
        var refusal = Assert.Throws<StartupException>(() => Plan(new MiningOptions { KeyFile = path }));
        Assert.Equal([$"Bloom:Mining:KeyFile = \"{path}\" cannot be used: it is encrypted, and its password is missing"], refusal.Lines);

        MiningPlan Plan(MiningOptions mining) => MiningPlan.From(mining, new GossipOptions(), SiloRoles.All, NetworkName.Read(network.Network).Parameters!);
    }

    private static async Task<int> HeightOf(TestNode node) => (await VerbOutput.Json(node, "tip")).GetProperty("height").GetInt32();

    private static async Task AwaitHeight(TestNode node, int height)
    {
        await using var connection = await Bloom.Connect(node);
        await Eventually.True($"the chain is at height {height}", async () =>
            (await connection.Node.Chain.GetTip(CancellationToken.None)).Height >= height);
    }
}
