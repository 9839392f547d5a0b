using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>spec/finality 4.3: only the node itself can prove its ID.</summary>
public sealed class NodeIdProofTests : IAsyncDisposable
{
    private static readonly PrivateKey Sealer = PrivateKey.Generate(), Shop = PrivateKey.Generate();

    private static readonly ChainParameters Network =
        ChainParameters.Sealed(new NetworkDefinition("own", 1_767_225_600, 2, [Sealer.Address], [], []) { Quorum = 1 });

    private readonly SessionContext _gateway = new(Network);

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task A_stranger_that_repeats_the_proof_of_a_node_is_disconnected()
    {
        var (shop, challenge) = await Connect();
        var proof = Prove(challenge, Network.GenesisHash, signedHeight: 7);
        await shop.Peer.Send(proof);
        await shop.Peer.ExpectAnswerToPing();

        var (stranger, _) = await Connect();
        await stranger.Peer.Send(proof);
        await Eventually.True("the stranger is disconnected", () => !stranger.Connection.IsOpen);
        Assert.True(shop.Connection.IsOpen);
    }

    [Theory, InlineData(false, 7), InlineData(true, 8)]
    public async Task A_proof_holds_only_for_its_network_and_its_height(bool isThisNetwork, uint signedHeight)
    {
        var (pair, challenge) = await Connect();
        await pair.Peer.Send(Prove(challenge, isThisNetwork ? Network.GenesisHash : default, signedHeight));
        await Eventually.True("the peer is disconnected", () => !pair.Connection.IsOpen);
    }

    [Fact]
    public async Task A_gateway_whose_nonce_changes_reconnects_so_that_its_id_is_not_taken_for_two_nodes()
    {
        var (pair, _) = await Connect();
        pair.Session.CheckDeadlines();
        Assert.True(pair.Connection.IsOpen);

        _gateway.Context.Nonce++;
        pair.Session.CheckDeadlines();
        await Eventually.True("the connection ends", () => !pair.Connection.IsOpen);
    }

    private static byte[] Prove(Hash256 challenge, Hash256 genesis, uint signedHeight) =>
        Wire.Frame(new NodeIdMessage(finalHeight: 7, Shop.Address, Shop.ProveNodeId(genesis, challenge, signedHeight).Signature.Span));

    private async Task<(SessionPair Pair, Hash256 Challenge)> Connect()
    {
        var pair = await SessionPair.Establish(_gateway, NodeServices.Votes | NodeServices.NodeId);
        var first = new[] { await pair.Peer.Next(), await pair.Peer.Next() };   // beside the tip's header, in either order
        return (pair, new Hash256(first.Single(message => message.Type == MessageType.GetNodeId).Payload));
    }
}
