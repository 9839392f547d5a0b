using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Node.Tests.Finality;

[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class MovedHandoverTests
{
    [Fact]   // spec/finality 5
    public async Task A_node_refuses_a_file_that_moves_sealers_who_have_voted_and_goes_on_with_the_earlier_one()
    {
        await using var network = new RelayedNetwork(nodes: 2, all => all with
        {
            Sealers = [all.Sealers[0]],
            Quorum = 1,
            Changes = [new SealerChange(Height: 2, [all.Sealers[1]])],
        });
        await network.Start(network.All);
        for (var block = 1; block <= 3; block++) await network.Pay(network.All);

        var (file, earlier) = (network.Files.Network, network.Files.Definition);
        await File.WriteAllTextAsync(file, (earlier with { Changes = [earlier.Changes[0] with { Height = 50 }] }).ToJson());
        foreach (var node in network.All) await network.AwaitReason(node, "under which votes were cast already");
        await network.HealAndVerify();
        Assert.Equal($"{network.Files.Keys[1].Address}", (await network.TipOf(0)).Sealer);

        await File.WriteAllTextAsync(file, earlier.ToJson());
        await Eventually.True("the condition ends", () => !network.ConditionsOf(0).Contains(ConditionKind.DefinitionRefused));
    }
}
