using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>internals/scenarios 20: an unsolicited block is accepted only when it connects near the tip.</summary>
[Trait("Needs", "Time")]
public sealed class NearTheTipTests
{
    private const string Stranger = "127.66.0.1";

    [Fact]
    public async Task An_unsolicited_block_is_stored_only_near_the_tip_and_never_has_a_penalty()
    {
        await using var cluster = await GatewayCluster.Start();
        await cluster.Append(1, 150);
        await using var honest = await cluster.Witness("127.8.0.1");
        using var peer = await ScriptedPeer.Establish(cluster.EndPoint, from: Stranger);

        var (near, far) = (ReferenceChain.ServedTo(100).Extend(1, nonce: 1, withBlocks: true), ReferenceChain.ServedTo(20).Extend(1, nonce: 1, withBlocks: true));
        await peer.Send(Wire.Block(ReferenceChain.Block(160)), Wire.Block(far.BlockAt(21)), Wire.Block(near.BlockAt(101)));
        await Eventually.True(
            "the block near the tip is stored",
            async () => await cluster.Store.FindHeader(near.Tip) is not null);   // the last of the three
        Assert.Null(await cluster.Store.FindHeader(far.Tip));
        Assert.Null(await cluster.Store.FindHeader(new Hash256(ReferenceChain.Hash(160))));
        Assert.Equal(150, (await cluster.Chain.GetTip()).Height);
        await peer.ExpectAnswerAmongOthers();
        Assert.InRange((await cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(Stranger)).GetReputation()).Score, 1, 2);

        await peer.Send(Wire.Block(ReferenceChain.Block(151)));
        await Eventually.True("the next block is added", async () => (await cluster.Chain.GetTip()).Height == 151);
    }
}
