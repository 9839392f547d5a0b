using System.Globalization;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Members;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Gateway.Tests.Outbound;

/// <summary>
/// Real gateways, grains and sockets of three sealers and some keyless readers in one data centre. Each has one seed, trusts no address,
/// and otherwise has the default settings.
/// </summary>
[Trait("Needs", "Time"), NeedsLinux("the addresses of 127.0.0.0/8")]
public sealed class SmallNetworkTests(ITestOutputHelper output) : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1), Step = TimeSpan.FromMilliseconds(200);

    private readonly StoppedClock _time = new();
    private readonly List<Node> _nodes = [];
    private readonly int _port = ReservedPorts.Take();
    private int _hosts;

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.Cluster.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_reader_finds_every_sealer_among_dead_addresses_and_keeps_them_when_the_seed_ends()
    {
        var seed = await Start(KeyedNetwork.Sealers[0]);
        var dead = Enumerable.Range(1, 30).Select(host => $"127.77.9.{host}:{_port}");
        var entries = Wire.Addr(_time.GetUtcNow(), dead)[^(30 * AddressEntry.Size)..];
        await seed.Cluster.Book.Add(new AddressBatch(IPAddress.Loopback, entries));
        await Start(KeyedNetwork.Sealers[1]);
        await Start(key: null);
        await AwaitAllConnected();

        await Start(KeyedNetwork.Sealers[2]);
        await AwaitAllConnected();

        await End(seed);
        await AwaitAllConnected();
    }

    [Fact]   // BLOOM_TEST_SEED selects other faults, and BLOOM_TEST_NODES a larger network
    public async Task After_random_faults_every_node_is_connected_to_every_sealer_that_it_has_not_banned()
    {
        var random = new Random(Setting("BLOOM_TEST_SEED", 1));
        foreach (var key in KeyedNetwork.Sealers) await Start(key);
        while (_nodes.Count < Setting("BLOOM_TEST_NODES", 5)) await Start(key: null, isReachable: random.Next(2) == 0);
        await AwaitAllConnected();

        for (var round = 0; round < 3; round++)
        {
            for (var fault = 0; fault < 3; fault++) await CauseFault(random);
            await AwaitAllConnected();
        }
    }

    private static int Setting(string name, int usual) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;

    private async Task CauseFault(Random random)
    {
        var node = _nodes[random.Next(_nodes.Count)];
        var kind = random.Next(4);
        output.WriteLine($"fault {kind} at {node}");
        if (kind < 2)   // a rollout
        {
            var old = node.Gateway;
            node.Gateway = await node.Cluster.Add(Options(node.Key is not null));
            if (kind == 0) await node.Cluster.Kill(old);
            else await _time.StepWhile(() => old.Sessions.All.Any(), TimeSpan.FromSeconds(1), until: node.Cluster.Stop(old));
        }
        else if (kind == 2)   // the node returns at another address, without its data
        {
            await End(node);
            await Start(node.Key, seed: _nodes.First(other => other.Key is not null));
        }
        else if (node.Banned is { } lifted)
        {
            await node.ReputationOf(lifted).Unban();
            node.Banned = null;
        }
        else if (node.Key is null)
        {
            node.Banned = $"{_nodes.First(other => other.Key is not null).Gateway.EndPoint.Address}";
            await node.ReputationOf(node.Banned).Ban(TimeSpan.FromDays(1), "a test");
        }
    }

    private async Task AwaitAllConnected()
    {
        var start = _time.GetTimestamp();
        await _time.RunUntil("all are connected, or the time is over", IsOver, Step);
        output.WriteLine($"{_nodes.Count} nodes: {_time.GetElapsedTime(start).TotalSeconds:0.0} s");
        Assert.Empty(ListFaults());

        async Task<bool> IsOver()
        {
            // The clock waits for these calls, and so runs more slowly on a busy machine.
            foreach (var node in _nodes) await node.Gateway.Grains.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key).GetStatistics();
            return !ListFaults().Any() || _time.GetElapsedTime(start) > Limit;
        }
    }

    private IEnumerable<string> ListFaults()
    {
        foreach (var node in _nodes)
        {
            var sessions = node.Gateway.Sessions.AllEstablished.ToList();
            if (sessions.Exists(session => session.Account == node.Banned)) yield return $"{node} is connected to the banned {node.Banned}";
            var sealers = _nodes
                .Where(other => other.Key is not null && other != node && $"{other.Gateway.EndPoint.Address}" != node.Banned);
            foreach (var sealer in sealers.Where(sealer => !sessions.Exists(session => session.Peer!.Nonce == sealer.Gateway.Nonce)))
                yield return $"{node} lacks {sealer}";
        }
    }

    private GatewayOptions Options(bool isReachable, Node? seed = null) => new()
    {
        Listen = isReachable ? $"127.77.0.{++_hosts}:{_port}" : "127.0.0.1:0",
        Trusted = "",
        AllowPrivateAddresses = true,
        Seeds = [seed is null ? $"127.77.0.1:{_port}" : $"{seed.Gateway.EndPoint}"],
    };

    private async Task<Node> Start(PrivateKey? key, bool isReachable = false, Node? seed = null)
    {
        var options = Options(isReachable || key is not null, seed);
        var cluster = await GatewayCluster.Start(
            ChainParameters.Sealed(KeyedNetwork.Open), options, new GossipOptions(), key: key, time: _time);
        _nodes.Add(new Node(cluster, key));
        return _nodes[^1];
    }

    private async Task End(Node node)
    {
        _nodes.Remove(node);
        await node.Cluster.DisposeAsync();
    }

    private sealed class Node(GatewayCluster cluster, PrivateKey? key)
    {
        public GatewayCluster Cluster => cluster;

        public PrivateKey? Key => key;

        /// <summary>The gateway that runs.</summary>
        public ClusterGateway Gateway { get; set; } = cluster.Gateways[0];

        /// <summary>The address that its operator has banned.</summary>
        public string? Banned { get; set; }

        public IReputationGrain ReputationOf(string account) =>
            Gateway.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(account));

        public override string ToString() => $"the {(key is null ? "reader" : "sealer")} at {Gateway.EndPoint}";
    }
}
