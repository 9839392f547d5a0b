using System.Runtime.Versioning;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>spec/finality 2.3, on real nodes whose idle time is longer than the test.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class SplitVoteTests
{
    [Fact]
    public async Task Sealers_that_each_voted_for_a_block_1_of_their_own_reach_finality_without_a_payment()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        network.Divide();
        foreach (var node in network.All)
        {
            // At any later height, the sealer of the parent has no block of its own. So each sealer gets a file.
            if (node > 0) network.Files.PermitFirstStart();
            await network.Start(node);
            await Eventually.True($"node {node} has taken the file", () =>
                Directory.GetFiles(Path.GetDirectoryName(network.Files.Network)!, "first-start-*") is []);
        }

        foreach (var node in network.All)
            await Eventually.True($"node {node} has sealed block 1", async () => (await network.TipOf(node)).Height == 1);
        Assert.Distinct((await Task.WhenAll(network.All.Select(network.TipOf))).Select(tip => tip.Hash));

        network.Divide(network.All);
        await network.LastSealer();
        Assert.True((await network.TipOf(0)).Height > 1);
    }
}
