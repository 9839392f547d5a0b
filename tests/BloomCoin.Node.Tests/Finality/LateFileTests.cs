using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Finality;

[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class LateFileTests
{
    [Fact]   // spec/finality 5
    public async Task Parent_repairs_a_file_that_came_too_late_so_that_nodes_can_join_and_no_final_payment_is_undone()
    {
        await using var network =
            new RelayedNetwork(nodes: 4, all => all with { Sealers = [.. all.Sealers.Take(3)], Quorum = 2, Reward = 5 });
        var (file, first) = (network.Files.Network, network.Files.Definition);
        await network.Begin(0, 1);
        for (var block = 1; block <= 3; block++) await network.Pay(0, 1);
        var (payment, _) = network.Rivals();
        var stale = await network.TipOf(0);
        await network.Seal(0, payment);
        await network.AwaitFinal([0, 1], payment);
        var receipt = await FinalityJudge.Ask(network[0], $"transactions/{payment.Id}/receipt", ApiJson.Default.Receipt);

        // Two sealers have taken turns, which four may not, and have claimed the old reward.
        var late = new SealerChange(Height: 2, [.. network.Files.Keys.Select(key => key.Address)]) { Quorum = 3, Reward = 0 };
        await File.WriteAllTextAsync(file, (first with { Changes = [late] }).ToJson());
        foreach (var node in (int[])[0, 1]) await network.AwaitReason(node, "bloom network change --parent, which moves the change");

        var (code, refusal) = await Bloom.Run(network[0], "network", "change", file, "--parent", stale.Hash);
        Assert.Equal((1, true), (code, refusal.Contains($"txid {payment.Id}", StringComparison.Ordinal)));
        await Change("--parent", (await FinalityJudge.Ask(network[0], "tip", ApiJson.Default.TipFacts))!.FinalBlock!.Hash);
        Assert.True(receipt!.TryVerify(NetworkName.Read(file).Parameters!, out _, out var fault), fault);

        await network.Start(2, 3);
        await network.HealAndVerify();
        Assert.DoesNotContain(ConditionKind.ConfirmedBlockUndone, network.All.SelectMany(network.ConditionsOf));

        // Nobody pays, and the idle time is ten minutes.
        await Change("--fee-rate", "0", "--after", "6s");
        var planned = NetworkName.Read(file).Parameters!.Definition!.Changes[^1].Height;
        await Eventually.True("the change comes", async () => (await network.TipOf(0)).Height >= planned);

        async Task Change(params string[] options)
        {
            var (exit, output) = await Bloom.Run(network[0], ["network", "change", file, .. options]);
            Assert.True(exit == 0, output);
        }
    }
}
