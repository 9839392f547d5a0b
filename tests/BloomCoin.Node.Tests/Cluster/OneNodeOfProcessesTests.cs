using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Node.Tests.HostileHour;
using BloomCoin.Node.Tests.Observability;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Relay;
using BloomCoin.Peering.Protocol;
using Npgsql;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>
/// spec/wire-protocol 9 with processes: peers of two gateways are peers of one node, and are served while silos leave and the database restarts. The
/// silos together have one set of metrics and traces.
/// </summary>
[Collection(SiloCluster.OneAtATime)]
[Trait("Needs", "PostgreSQL")]
public sealed class OneNodeOfProcessesTests(PostgreSqlServer server)
{
    private const int Imported = 2_440;

    /// <summary>The number of unrequested blocks that a peer may send per minute (spec/wire-protocol 6.3).</summary>
    private const int PerSender = 10;

    [Fact]
    public async Task Two_gateways_act_as_one_node()
    {
        var database = await server.CreateDatabase();
        await using var collector = await Collector.Start();
        await using var cluster = await SiloCluster.Start(database, store => new NodeSettings(store)
        {
            More = [$"--Bloom:Telemetry:Otlp={collector.Address}", "--Bloom:Telemetry:Protocol=HttpProtobuf", "--Bloom:Gateway:MaxPeers=0"],
        });
        await using var connection = await cluster.Connect();
        await Bloom.Import(connection.Node, ReferenceChain.File[..ReferenceChain.Offsets[Imported + 1]]);

        var (one, other) = (cluster["gateway-1"].Port, cluster["gateway-2"].Port);
        await BlocksCross(one, other);
        await ClusterMetrics.HasTraceAcrossSilos(collector);
        await ClusterMetrics.HaveOneTip(cluster.Silos);
        await PeersAreServedWhileSilosLeave(cluster, other);
        await ClusterMetrics.HaveOneTip(cluster.Silos.Where(silo => !silo.Node.Process.HasExited));
        await PeersAreServedWhileTheDatabaseIsLost(database, other);
    }

    private static async Task BlocksCross(int one, int other)
    {
        var senders = await Join(one, 1, (ReferenceChain.TipHeight - Imported) / PerSender);
        await using var observer = (await Join(other, 20, 1))[0];
        await observer.Ping();   // the gateway has completed the handshake too
        var times = new List<double>();
        for (var height = Imported + 1; height <= ReferenceChain.TipHeight; height++)
        {
            var sent = TimeProvider.System.GetTimestamp();
            var header = ReferenceChain.Served.Headers(height, 1);
            var heard = observer.Expect(one => one.Type is MessageType.Block or MessageType.Headers && one.Payload.IndexOf(header) >= 0);
            await senders[height % senders.Count].Send(Wire.Frame(MessageType.Block, ReferenceChain.Blocks[height].ToArray()));
            await heard;
            times.Add(TimeProvider.System.GetElapsedTime(sent).TotalMilliseconds);
        }

        times.Sort();
        Report.Line($"{times.Count} blocks from gateway 1 to gateway 2: p50 {times[times.Count / 2]:0.0} ms, p99 {times[times.Count * 99 / 100]:0.0} ms");
        foreach (var sender in senders) await sender.DisposeAsync();
    }

    /// <summary>Stops the other gateway, and then the compute silo with the chain, whose grains start again on the remaining one.</summary>
    private static async Task PeersAreServedWhileSilosLeave(SiloCluster cluster, int port)
    {
        using var over = new CancellationTokenSource();
        var peers = Enumerable.Range(1, 4).Select(network => new HonestPeer(new IPAddress([127, (byte)network, 0, 1]))).ToList();
        var running = peers.ConvertAll(peer => peer.Run(port, over.Token));
        await Eventually.True("all are served", () => peers.All(peer => peer.Answers > 0));
        foreach (var silo in new[] { cluster["gateway-1"], await HolderOfTheChain(cluster) })
        {
            var start = TimeProvider.System.GetTimestamp();
            await silo.Node.Process.Terminate();
            Assert.Equal(0, await silo.Node.Process.Exit());
            Report.Line($"{silo.Name} was gone {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s after SIGTERM");
            var answers = peers.Sum(peer => peer.Answers);
            await Eventually.True("all continue", () => peers.Sum(peer => peer.Answers) >= answers + (2 * peers.Count) || peers.Exists(peer => peer.Trouble is not null));
        }

        foreach (var peer in peers) Assert.True(peer.Trouble is null, $"{peer.Address}: {peer.Trouble}");
        await over.CancelAsync();
        await Task.WhenAll(running);
        var slowest = peers.SelectMany(peer => peer.Slowest).GroupBy(answer => answer.Key, answer => answer.Value).ToDictionary(type => type.Key, type => type.Max());
        Report.Line($"{peers.Sum(peer => peer.Answers)} answers; slowest {string.Join(", ", slowest.Select(type => $"{type.Key} {type.Value.TotalMilliseconds:0} ms"))}");
    }

    private static async Task<ClusterSilo> HolderOfTheChain(SiloCluster cluster)
    {
        await using var client = await GrainClient.Connect(cluster["gateway-2"].Node);
        var address = await client.Find(client.Grains.GetGrain<IChainGrain>(0));
        return cluster.Silos.Single(silo => silo.Node.Ports.Silo == address.Endpoint.Port);
    }

    /// <summary>Terminates all database connections repeatedly, as a restart of the server does. No peer may be disconnected because of it.</summary>
    private static async Task PeersAreServedWhileTheDatabaseIsLost(string database, int port)
    {
        const int Times = 5, Blocks = 20;
        await using var source = NpgsqlDataSource.Create(database);
        var peers = await Join(port, 71, 10);
        for (var time = 1; time <= Times; time++)
        {
            for (var peer = 0; peer < peers.Count; peer++)
            {
                var first = ((time * peers.Count) + peer) * Blocks;   // not read before, so not cached
                await peers[peer].Send(Frames.GetBlocks([.. ReferenceChain.Ids.Skip(first).Take(Blocks)]));
            }

            await using var cut = source.CreateCommand(
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()");
            await cut.ExecuteNonQueryAsync();
            await Eventually.True("all have their blocks", () => peers.All(peer => peer.CountOf(MessageType.Block) >= time * Blocks));
        }

        Assert.All(peers, peer => Assert.False(peer.Ended.IsCompleted));
        foreach (var peer in peers) await peer.DisposeAsync();
    }

    private static async Task<List<ChainPeer>> Join(int port, byte firstNetwork, int count)
    {
        var script = new PeerScript(IPAddress.Any, new ServedChain()) { Services = NodeServices.Phases, Claims = ReferenceChain.TipHeight };
        var addresses = Enumerable.Range(firstNetwork, count).Select(network => new IPAddress([127, (byte)network, 0, 1]));
        return [.. await Task.WhenAll(addresses.Select(address => ChainPeer.Connect(script with { Address = address }, port)))];
    }
}
