using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Startup;

[Trait("Needs", "Time")]
public sealed class UnusableSeedTests
{
    [Fact]
    public async Task A_node_without_peers_says_why_it_does_not_dial_a_seed()
    {
        using var seed = new ClosedPort();
        using var store = NodeStore.Sqlite();
        await using var node = await NodeProcess.Start(new NodeSettings(store, Network: "devnet")
        {
            More = ["--Bloom:Gateway:AllowPrivateAddresses=false", $"--Bloom:Gateway:Seeds:0={seed}"],
        });

        var warning = await node.Process.Line("[3065]");

        Assert.Contains($"The seed at {seed} is never dialled: it is private", warning, StringComparison.Ordinal);
    }
}
