using System.Net.Sockets;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Connection;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Chains;
using BloomCoin.Node.Tests.Client;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>
/// internals/scenarios 25 with processes: kills both silos of a cluster, one after the other, while it mines, gossips and syncs with another node, and an application,
/// which finds the silos in the database, follows the events. New silos have joined before, and replace them.
/// </summary>
[Collection(SiloCluster.OneAtATime)]
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]
public sealed class KilledSiloTests(PostgreSqlServer server)
{
    private static readonly TimeSpan BanLength = TimeSpan.FromHours(1);

    private readonly List<Hash256> _paid = [];
    private readonly List<string> _banned = [];

    [Fact]
    public async Task No_acknowledged_data_is_lost_and_an_application_stays_connected_when_all_silos_are_killed_and_replaced()
    {
        var told = 0;
        var database = await server.CreateDatabase();
        using var key = PrivateKey.OfDevnet();
        using var ownStore = NodeStore.Sqlite();
        var keyFile = Path.Combine(ownStore.Directory, "cluster.key");
        KeyFile.Create(keyFile, key);
        string[] more = ["--Bloom:Gossip:Interval=00:00:01", "--Bloom:Gateway:MaxPeers=0"];
        await using (var peer = await HostedNode.Start(new NodeSettings(ownStore, Network: "devnet", RoundsPerSecond: 100) { More = more }))
        await using (var cluster = await SiloCluster.Start(database, Settings(peer), compute: 1, gateways: 1))
        await using (var login = await ReadingLogin.Create(database))
        await using (var connection = await ConnectedClient.With(
            ("Bloom:Client:ConnectionString", login.ConnectionString), ("Bloom:Client:Token", NodeSettings.ClientToken)))
        {
            var node = connection.Node;
            using var stop = new CancellationTokenSource();
            var events = new SeenEvents();
            var following = events.Follow(node, stop.Token);
            var tips = new SeenTips(node);
            await Eventually.True("the miner has mature outputs", async () => await tips.Height() > 10);

            await using var successors = await SiloCluster.StartHosted(database, Settings(peer), detectsFailures: true);
            foreach (var silo in cluster.Silos)
            {
                await Acknowledge(silo, node, keyFile);
                await tips.Height();
                await silo.Node.Kill();
                await ServiceIsBack(silo.Name, tips, successors.Gateway.Ports.Gateway);
            }

            await Eventually.Passes(async () => Assert.Contains(
                "no silo has replaced it", (await Bloom.Run(successors.Gateway, "status")).Line, StringComparison.Ordinal));
            await Agree(node, peer);
            await events.Grow("all silos are replaced");
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
            events.AreInOrder();

            await tips.AreThere();
            await AllIsThere(node);
            told = tips.Count;
        }

        await using var storage = await ChainStorage.OpenPostgreSql(database);
        var blocks = await StoreCheck.HoldsOneChain(storage);
        Report.Line($"{blocks.Count} blocks; {told} tips were read, {_paid.Count} payments and {_banned.Count} bans acknowledged");

        Func<NodeStore, NodeSettings> Settings(TestNode peer) => store => new NodeSettings(store, Network: "devnet", Connect: peer.Ports.GatewayAddress, RoundsPerSecond: 200) { More = more };
    }

    /// <summary>Lets the cluster acknowledge a payment and a ban just before a silo is killed.</summary>
    private async Task Acknowledge(ClusterSilo silo, IBloomClient node, string keyFile)
    {
        using var friend = PrivateKey.Generate();
        var payment = await VerbOutput.Facts(silo.Node, "pay", keyFile, friend.Address.ToString(), "0.1");
        _paid.Add(Hash256.Parse(payment["txid"]));

        var address = FormattableString.Invariant($"10.9.{_banned.Count}.1");
        await node.Reputation.Ban(address, BanLength, "a test", CancellationToken.None);
        _banned.Add(address);
    }

    /// <summary>Waits until a client gets an answer, a peer can connect, and the chain grows, and prints how long it took.</summary>
    private static async Task ServiceIsBack(string killed, SeenTips tips, int port)
    {
        var start = TimeProvider.System.GetTimestamp();
        var height = -1;
        await Eventually.True("a client gets an answer", async () =>
        {
            try
            {
                height = await tips.Height();
                return true;
            }
            catch (NodeUnreachableException)
            {
                return false;
            }
        });
        Tell("a client got an answer");
        await Eventually.True("a peer can connect", () => IsTaken(port));
        Tell("a peer was taken");
        await Eventually.True("a block is added", async () => await tips.Height() > height);
        Tell("a block was added");

        void Tell(string what) => Report.Line(FormattableString.Invariant($"{killed} killed: {what} after {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s"));
    }

    private static async Task<bool> IsTaken(int port)
    {
        try
        {
            using var peer = await Stranger.Establish(port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Checks that the other node, which also mines, reaches the same chain.</summary>
    private static async Task Agree(IBloomClient node, TestNode peer)
    {
        const int Settled = 6;
        await using var connection = await Bloom.Connect(peer);
        await Eventually.True("both have the same chain", async () =>
        {
            var heights = (await node.Chain.GetTip(CancellationToken.None)).Height;
            var height = Math.Min(heights, (await connection.Node.Chain.GetTip(CancellationToken.None)).Height) - Settled;
            return Math.Abs(heights - height) < 2 * Settled
                && (await node.Chain.GetBlockAt(height, CancellationToken.None))?.Hash == (await connection.Node.Chain.GetBlockAt(height, CancellationToken.None))?.Hash;
        });
    }

    private async Task AllIsThere(IBloomClient node)
    {
        var bans = (await node.Reputation.GetBans(0, 1000, CancellationToken.None)).Select(ban => ban.Address).ToHashSet();
        Assert.All(_banned, address => Assert.Contains(address, bans));

        var left = _paid.ToHashSet();
        var waiting = await node.Mempool.List(1000, CancellationToken.None);
        left.ExceptWith(waiting.Transactions.Select(one => one.Txid));
        for (var height = (await node.Chain.GetTip(CancellationToken.None)).Height; height > 0 && left.Count > 0; height--)
        {
            Assert.True(Block.TryParse((await node.Chain.GetBlockAt(height, CancellationToken.None))!.Bytes, out var block, out _));
            left.ExceptWith(block.Transactions.Select(one => one.Id));
        }

        Assert.Empty(left);
    }
}
