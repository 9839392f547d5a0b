using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>A change of a network does what its command says, names what else it does, and leaves no payment behind.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class ChangeEffectsTests(PostgreSqlServer server)
{
    [Fact]
    public async Task A_removed_sealer_is_no_member_either_and_the_proposal_that_has_lost_is_named()
    {
        await using var network = new RelayedNetwork(nodes: 3, plain => plain with { Members = [plain.Sealers[2]] });
        await network.Start(network.All);
        await network.Pay(network.All);
        var (stolen, copy) = ($"{network.Files.Keys[2].Address}", $"{network.Files.Network}.copy");
        File.Copy(network.Files.Network, copy);
        await Run(network[0], "network", "change", copy, "--remove", stolen);
        Assert.Empty(NetworkName.Read(copy).Parameters!.Definition!.Members!);

        var demotion = await Run(network[0], "network", "propose", "--remove", stolen, "--add-member", stolen, "--yes");
        Assert.Contains("is a member afterwards, and reads on", demotion);
        var (lost, removal) = (Fact(demotion, "id"), await Run(network[0], "network", "propose", "--remove", stolen, "--yes"));
        Assert.Equal(lost, Fact(removal, "rival"));
        await AwaitOutput(network[1], "the others become void", "network", "proposals");
        Assert.Equal(lost, Fact(await Run(network[1], "network", "approve", Fact(removal, "id"), "--yes"), "void"));

        await AwaitOutput(network[0], $"{lost} is void", "network", "proposals");
        Assert.Contains($"{lost} is void", (await Bloom.Run(network[0], "network", "approve", lost)).Line);
        await Eventually.True("the key is shut out", async () =>
            !(await Run(network[0], "peers", "--json") + await Run(network[1], "peers", "--json"))
                .Contains(stolen, StringComparison.Ordinal));
        await network.Pay(0, 1);
    }

    [Fact]
    public async Task The_proposer_and_the_approvers_of_a_reward_read_how_often_fast_blocks_would_pay_it()
    {
        await using var network = new RelayedNetwork(nodes: 3, plain => plain with { MinBlockTimeMs = 200 });
        await network.Start(0);

        Assert.Contains("432000 times a day", await Run(network[0], "network", "propose", "--reward", "1", "--yes"));
        Assert.Contains("432000 times a day", await Run(network[0], "network", "proposals"));
    }

    [Fact]
    public async Task A_fifth_sealer_raises_the_quorum_and_the_last_tolerated_liar_goes_only_with_a_named_quorum()
    {
        await using var network = new RelayedNetwork(nodes: 5, plain => plain with { Sealers = [.. plain.Sealers.Take(4)], Quorum = 3 });
        await network.Start(0);
        string[] removal = ["network", "propose", "--remove", $"{network.Files.Keys[3].Address}", "--yes"];

        var (code, refusal) = await Bloom.Run(network[0], removal);

        Assert.True(code == 1 && refusal.Contains("Accept that with --quorum 2", StringComparison.Ordinal), refusal);
        Assert.Equal("there are no open proposals", await Run(network[0], "network", "proposals"));
        Assert.Contains("0 may lie or have their key stolen instead of 1", await Run(network[0], [.. removal, "--quorum", "2"]));
        Assert.Contains(
            "5, of which 4 must run", await Run(network[0], "network", "propose", "--add", $"{network.Files.Keys[4].Address}", "--yes"));
    }

    [Fact]
    public async Task A_higher_fee_rate_leaves_earlier_receipts_final_and_takes_the_payments_of_a_reader_that_was_cut_off()
    {
        await using var network = new RelayedNetwork(nodes: 2, all => all with { Sealers = [all.Sealers[0]], Quorum = 1, FeeRate = 1 });
        network[0] = await HostedNode.Start(network.SettingsOf(0) with { Trust = "Trusted=" });
        await network.Start(1);
        var (earlier, cheap, payer) = (network.Rivals().X, network.Rivals().X, network.Files.Keys[0]);
        await network.Seal(0, earlier);
        await network.AwaitFinal(network.All, earlier);
        var (receipt, exported) = ($"{network.Files.Network}.receipt", $"{network.Files.Network}.exported");
        await File.WriteAllTextAsync(receipt, await Run(network[0], "receipt", $"{earlier.Id}"));

        network.Divide();
        await Run(network[0], "network", "propose", "--fee-rate", "50");
        var child = payer.Sign(Transaction.Create([new(new OutPoint(cheap.Id, 0), default)], [new(900_000, payer.Address)]));
        Assert.True(await network.Submit(1, cheap) && await network.Submit(1, child));
        Assert.False(await network.Submit(0, network.Rivals().X));
        network.Divide(network.All);

        await network.AwaitFinal(network.All, child);
        await File.WriteAllTextAsync(exported, await Run(network[0], "network", "export"));
        Assert.DoesNotContain("warning", await Run(network[0], "verify", receipt, exported));
    }

    [Fact]
    public async Task After_a_mistyped_key_was_adopted_status_names_the_repair_which_works()
    {
        await using var network = new RelayedNetwork(nodes: 2, plain => plain with { Sealers = [plain.Sealers[0]], Quorum = 1 });
        await network.Start(0);
        var mistyped = $"{network.Files.Keys[1].Address}";
        await Run(network[0], "network", "propose", "--add", mistyped, "--yes");

        await network.AwaitReason(0, "replace the key with bloom network change --parent");

        var final = Fact(await Run(network[0], "tip"), "final_hash");
        await Run(network[0], "network", "change", network.Files.Network, "--remove", mistyped, "--parent", final);
        await network.Pay(0);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_gateway_proves_the_key_with_which_its_compute_silo_has_restarted()
    {
        using var files = new OwnNetwork(3, change: all => all with { Sealers = [.. all.Sealers.Skip(1)], Quorum = 2, Members = [] });
        using NodeStore shared = NodeStore.PostgreSql(await server.CreateDatabase()), own = NodeStore.Sqlite();
        await using var other = await HostedNode.Start(files.Sealer(2, own));
        var retired = await Start("Compute", key: 0);
        await using var gateway = await Start("Gateway", key: 0);
        await using (retired) await AwaitOutput(gateway, $"send this node's key {files.Keys[0].Address}", "status");

        await using var compute = await Start("Compute", key: 1);

        await Eventually.True("the pair makes a block final", async () =>
            (await FinalityJudge.Ask(other, "status", ApiJson.Default.StatusFacts))?.FinalBlock?.Height > 0);

        Task<HostedNode> Start(string role, int key)
        {
            var settings = files.Sealer(key, shared, $"127.0.0.1:{other.Ports.Gateway}");
            return HostedNode.Start(settings with { More = [.. settings.More, $"--Bloom:Roles={role}"] });
        }
    }

    [Theory, InlineData("devnet"), InlineData("mainnet"), InlineData("without votes"), InlineData("with votes")]
    public async Task At_a_node_that_can_change_nothing_each_command_works_or_says_why_in_one_line(string kind)
    {
        using var files = new OwnNetwork(sealers: 1, change: plain => plain with { Quorum = kind == "with votes" ? 1 : null });
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, kind is "devnet" or "mainnet" ? kind : files.Network));
        var (file, id, hasFile) = (Path.Combine(store.Directory, "exported.json"), new string('1', 64), kind != "mainnet");
        await File.WriteAllTextAsync(file, await Expect(hasFile, "network", "export"));
        await Expect(hasFile, "network", "show", file);
        await Expect(true, "network", "show");
        await Expect(hasFile, "network", "proposals");
        await Expect(false, "network", "propose", "--fee-rate", "2");
        await Expect(false, "network", "approve", id);
        await Expect(hasFile && kind != "devnet", "network", "change", file, "--fee-rate", "2");
        await Expect(hasFile && kind != "devnet", "network", "change", file, "--private");
        await Expect(false, "network", "change", file, "--parent", id);
        await Expect(false, "receipt", id);
        await Expect(true, "resume", "--yes");
        await using var client = await Bloom.Connect(node);
        Assert.NotNull((await client.Node.Chain.Propose(new NetworkChange { FeeRate = 2 })).Refusal);

        async Task<string> Expect(bool works, params string[] command)
        {
            var (code, output) = await Bloom.Run(node, command);
            Assert.True(works ? code == 0 : code is 1 or 2 && !output.Contains('\n'), $"{string.Join(' ', command)}: {code} {output}");
            return output;
        }
    }

    /// <summary>Returns the first word after a name at the beginning of a line.</summary>
    private static string Fact(string output, string name) =>
        output.Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Single(words => words[0] == name)[1];

    private static Task AwaitOutput(TestNode node, string text, params string[] command) =>
        Eventually.True(text, async () => (await Bloom.Run(node, command)).Line.Contains(text, StringComparison.Ordinal));

    private static async Task<string> Run(TestNode node, params string[] command)
    {
        var (code, output) = await Bloom.Run(node, command);
        Assert.True(code == 0, output);
        return output;
    }
}
