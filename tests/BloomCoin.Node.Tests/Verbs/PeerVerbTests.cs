using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering.Protocol;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Manages the peers of a node with commands.</summary>
[Trait("Needs", "Time")]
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

    [Fact]
    public async Task A_ban_names_its_violation_also_after_a_restart()
    {
        using var store = NodeStore.Sqlite();
        var settings = new NodeSettings(store, Network: "devnet");
        await using (var node = await HostedNode.Start(settings))
        {
            for (var violation = 0; violation < 4; violation++)
            {
                using var peer = await Stranger.Establish(node.Ports.Gateway);
                await peer.Send(new byte[32], default);
                await peer.IsClosedOrderly();
            }

            await Eventually.True("the address is banned", async () => (await Bloom.Run(node, "bans")).Line != "0 bans");
        }

        await using var restarted = await HostedNode.Start(settings);
        var listed = Assert.Single((await VerbOutput.Json(restarted, "scores")).GetProperty("scores").EnumerateArray());
        Assert.InRange(listed.GetProperty("score").GetDouble(), 0, 0.2);
        Assert.Matches("ProtocolViolation: .*[Mm]agic", listed.GetProperty("ban").GetProperty("reason").GetString());
    }

    [Fact]
    public async Task Peers_come_in_pages_and_a_wrong_order_is_answered_with_the_accepted_ones()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store, Network: "devnet"));
        using var one = await Stranger.Establish(node.Ports.Gateway);
        using var other = await Stranger.Establish(node.Ports.Gateway);
        await Eventually.True("both are listed", async () => await Agents(node) == "/scripted:1/ /scripted:1/");
        using var api = new NodeApi(new Uri($"http://{node.Ports.HttpEndpoint}/"), NodeProcess.Token, TimeProvider.System);

        var pages = await api.GetPages("peers?sort=score&limit=1", ApiJson.Default.PeersFacts, page => page.Next, default).ToListAsync();
        Assert.Equal(2, pages.Select(page => Assert.Single(page.Peers).Address).Distinct().Count());
        var refusal = await Assert.ThrowsAsync<NodeException>(() => api.Get("peers?sort=best", ApiJson.Default.PeersFacts, default));
        Assert.All(Enum.GetNames<PeerOrder>(), name => Assert.Contains(name, refusal.Message, StringComparison.OrdinalIgnoreCase));
    }

    private static async Task<string> Agents(TestNode node) => string.Join(
        ' ', (await VerbOutput.Json(node, "peers")).GetProperty("peers").EnumerateArray().Select(peer => peer.GetProperty("agent").GetString()));
}
