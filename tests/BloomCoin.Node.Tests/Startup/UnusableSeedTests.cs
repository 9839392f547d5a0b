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
        using var log = new NodeLines();
        await using var node = await HostedNode.Start(new NodeSettings(store, Network: "devnet")
        {
            More = ["--Bloom:Gateway:AllowPrivateAddresses=false", $"--Bloom:Gateway:Seeds:0={seed}"],
            Services = log.AddTo,
        });

        await log.Await($"[3065] The seed at {seed} is never dialled: it is private");
    }
}
