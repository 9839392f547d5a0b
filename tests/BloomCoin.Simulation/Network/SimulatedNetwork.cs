using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Simulation.Network;

/// <summary>A network in virtual time, whose nodes are all over the world.</summary>
/// <param name="parameters">The parameters of a sealed network.</param>
/// <param name="settings">The options of the nodes.</param>
/// <param name="seed">Determines everything random.</param>
internal sealed class SimulatedNetwork(ChainParameters parameters, NodeSettings settings, int seed) : NetworkContext(parameters, settings, seed), IDisposable
{
    /// <summary>The outbound connections of a node (spec/wire-protocol 6.1).</summary>
    private const int MaxPeers = 8;

    /// <summary>
    /// The number of address tables. A table holds a fixed place for each address, so some addresses are missing in each. A table for each node would take
    /// 10 GB.
    /// </summary>
    private const int Tables = 8;

    private readonly List<SimulatedNode> _nodes = [];
    private readonly HashSet<NetworkAddress> _addresses = [];

    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    /// <summary>Creates a network of one's own. The first nodes are its sealers, which are connected and trust each other.</summary>
    /// <param name="blockTime">T, in seconds.</param>
    /// <param name="sealers">The number of sealers.</param>
    /// <param name="nodes">The number of nodes, sealers included.</param>
    /// <param name="seed">Determines the keys and everything random.</param>
    /// <param name="idleTime">The seconds between two blocks while there is nothing to confirm; null for a network that never pauses.</param>
    public static SimulatedNetwork OfSealers(int blockTime, int sealers, int nodes, int seed, uint? idleTime = null)
    {
        var random = new Random(seed);
        PrivateKey[] keys = [.. Enumerable.Range(0, sealers).Select(_ => NewKey(random))];
        var definition = new NetworkDefinition("simulation", GenesisTime: 1_800_000_000, (uint)blockTime, [.. keys.Select(key => key.Address)], [], []) { IdleTime = idleTime };
        var network = new SimulatedNetwork(ChainParameters.Sealed(definition), new NodeSettings(), seed);
        network.AddNodes(nodes);
        if (nodes > sealers) network.Connect();
        network.ConnectMembers([.. network.Nodes.Take(sealers)]);
        foreach (var (node, key) in network.Nodes.Zip(keys)) node.Mine(key);
        return network;
    }

    /// <summary>Adds nodes at random places.</summary>
    public void AddNodes(int count)
    {
        while (count > 0)
        {
            var address = NewAddress();
            if (!_addresses.Add(address)) continue;
            _nodes.Add(new SimulatedNode(_nodes.Count, address, Internet.Place(Random), this));
            count--;
        }
    }

    /// <summary>Connects each node to the peers that its address table and its outbound policy choose.</summary>
    public void Connect()
    {
        var tables = Enumerable.Range(0, Tables).Select(_ => NewTable()).ToList();
        var nodes = _nodes.ToDictionary(node => node.Address);
        foreach (var node in _nodes)
        {
            var policy = new OutboundPolicy(MaxPeers, OutboundPace.For(Parameters.BlockTime), Time, Random);
            node.Dial = () => Dial(node, policy, tables[node.Number % Tables], nodes).ForEach(link => link.Greet());
            Dial(node, policy, tables[node.Number % Tables], nodes);
        }
    }

    /// <summary>Connects each of these nodes to all others of them, and lets them trust each other.</summary>
    public void ConnectMembers(IReadOnlyList<SimulatedNode> members)
    {
        foreach (var (index, member) in members.Index())
        {
            foreach (var other in members.Skip(index + 1))
            {
                var link = member.Links.Find(link => link.To == other) ?? Connect(member, other);
                link.IsTrusted = link.Back.IsTrusted = true;
            }
        }
    }

    public void Dispose()
    {
        foreach (var node in _nodes) node.Dispose();
    }

    private static PrivateKey NewKey(Random random)
    {
        var seed = new byte[PrivateKey.SeedLength];
        random.NextBytes(seed);
        return PrivateKey.FromSeed(seed);
    }

    /// <summary>Connects a node to as many further peers as its policy wants, and returns the new connections.</summary>
    private List<PeerLink> Dial(SimulatedNode node, OutboundPolicy policy, AddressTable table, Dictionary<NetworkAddress, SimulatedNode> nodes)
    {
        var dialled = new List<PeerLink>();
        var connections = node.Links.Where(link => link.IsOutbound).Select(link => ConnectionTo(link.To.Address)).ToList();
        var networks = connections.Select(connection => NetworkGroup.Of(connection.Address)).ToHashSet();
        while (policy.Next(connections).Action == OutboundAction.Dial && table.Select(1, Weight) is [var address])
        {
            networks.Add(NetworkGroup.Of(address));
            connections.Add(ConnectionTo(address));
            dialled.Add(Connect(node, nodes[address]));
        }

        return dialled;

        static OutboundConnection ConnectionTo(NetworkAddress address) => new(address, OutboundKind.Chosen, TimeSpan.Zero, SinceBlockNews: null);

        double Weight(NetworkAddress address) =>
            address == node.Address || networks.Contains(NetworkGroup.Of(address)) || node.Links.Exists(link => link.To.Address == address)
                || nodes[address].Reputation.IsBanned(node.Address)
                ? 0
                : node.Reputation.WeightOf(address);
    }

    private PeerLink Connect(SimulatedNode node, SimulatedNode other) =>
        PeerLink.Connect(node, other, Settings.Latency ?? Internet.Latency(node.Region, other.Region, Random), this);

    /// <summary>Returns a random address of 2 048 networks, so that 10 000 nodes share networks as they do on the internet.</summary>
    private NetworkAddress NewAddress() => new(((UInt128)0xFFFF << 32) | (uint)((20 << 24) + Random.Next(8 << 24)), 8333);

    /// <summary>Returns an address table that every node has announced itself to, and hostile nodes each other.</summary>
    private AddressTable NewTable()
    {
        var secret = new byte[AddressPlacement.SecretLength];
        Random.NextBytes(secret);
        var table = new AddressTable(secret, allowPrivate: false, Time, Random);
        var now = (uint)Time.GetUtcNow().ToUnixTimeSeconds();
        foreach (var node in _nodes) table.Add(new AddressEntry(now, NodeServices.Blocks, node.Address), node.Address.Address);
        var advertised = _nodes.Where(node => node.Attack == Attack.Advertising).ToList();
        foreach (var source in advertised)
        {
            foreach (var node in advertised) table.Add(new AddressEntry(now, NodeServices.Blocks, node.Address), source.Address.Address);
        }

        return table;
    }
}
