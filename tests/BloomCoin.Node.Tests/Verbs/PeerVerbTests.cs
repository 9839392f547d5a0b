using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Manages the peers of a node with commands.</summary>
public sealed class PeerVerbTests
{
    [Fact]
    public async Task A_peer_can_be_listed_banned_and_unbanned()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, Network: "devnet"));
        using var peer = await Stranger.Establish(node.Ports.Gateway);
        await Eventually.True("the peer is listed", async () => await Agents(node) == "/scripted:1/");

        var ban = await VerbOutput.Facts(node, "ban", "127.0.0.1", "--for", "30m", "--reason", "too loud");
        Assert.Equal(("127.0.0.1", "too loud"), (ban["address"], ban["reason"]));
        await peer.IsClosedOrderly();
        await Eventually.True("the peer is gone", async () => await Agents(node) == "");

        var listed = Assert.Single((await VerbOutput.Json(node, "bans")).GetProperty("bans").EnumerateArray());
        Assert.Equal(
            ("127.0.0.1", "manual", ban["until"]),
            (listed.GetProperty("address").GetString(), listed.GetProperty("kind").GetString(), listed.GetProperty("until").GetString()));

        Assert.Equal((0, "127.0.0.1 is no longer banned"), await Bloom.Run(node, "unban", "127.0.0.1"));
        Assert.Equal((1, "bloom: 127.0.0.1 is not banned"), await Bloom.Run(node, "unban", "127.0.0.1"));
        Assert.Equal((0, "0 bans"), await Bloom.Run(node, "bans"));
        Assert.Equal((1, "bloom: 127.0.0.1 is not connected"), await Bloom.Run(node, "disconnect", "127.0.0.1"));
    }

    private static async Task<string> Agents(TestNode node) => string.Join(
        ' ', (await VerbOutput.Json(node, "peers")).GetProperty("peers").EnumerateArray().Select(peer => peer.GetProperty("agent").GetString()));
}
