using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Simulation.Attacks;

/// <summary>
/// An attempt to isolate one node: for a day, an attacker sends it hostile addresses over many connections, and then the node restarts and chooses its peers
/// again.
/// </summary>
/// <param name="Networks">The number of networks, each a /16, in which the attacker has addresses.</param>
public sealed record EclipseSetting(int Networks)
{
    /// <summary>The nodes that the victim has heard of, and those that it was connected to.</summary>
    private const int Honest = 1_000, Tried = 50;

    /// <summary>The attacker's connections to the victim: a quarter of its 125 inbound ones, the most that one attacker's network can have.</summary>
    private const int Connections = 31;

    private const int Peers = 8, Anchors = 2;

    /// <summary>Returns how many of the victim's peers are hostile after the restart, without its anchors and with them.</summary>
    public EclipseRun Run(int seed)
    {
        var random = new Random(seed);
        var time = new VirtualTime(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        var secret = new byte[AddressPlacement.SecretLength];
        random.NextBytes(secret);
        var table = new AddressTable(secret, allowPrivate: false, time, random);
        for (var node = 0; node < Honest; node++)
        {
            var address = NewAddress(random, first: 20, networks: 2_048);
            table.Add(Entry(address), address.Address);
            if (node < Tried) table.Good(address, NodeServices.Blocks, isHeld: true);
        }

        var intakes = Enumerable.Range(0, Connections).Select(_ => new AddressIntake(time)).ToList();
        for (var hour = 0; hour < 24; hour++)
        {
            time.RunUntil(() => false, time.Elapsed + TimeSpan.FromHours(1));
            foreach (var intake in intakes)
            {
                var source = NewAddress(random, first: 60, Networks);
                for (var taken = intake.Take(AddressIntake.Capacity); taken > 0; taken--) table.Add(Entry(NewAddress(random, first: 60, Networks)), source.Address);
            }
        }

        var networks = new HashSet<ulong>();
        var peers = new List<NetworkAddress>();
        while (peers.Count < Peers && table.Select(1, address => networks.Contains(NetworkGroup.Of(address)) ? 0 : 1) is [var next])
        {
            networks.Add(NetworkGroup.Of(next));
            peers.Add(next);
        }

        return new EclipseRun(peers.Count(IsHostile), peers.Skip(Anchors).Count(IsHostile));

        AddressEntry Entry(NetworkAddress address) => new((uint)time.GetUtcNow().ToUnixTimeSeconds(), NodeServices.Blocks, address);
    }

    private static bool IsHostile(NetworkAddress address) => (byte)((uint)address.Address >> 24) >= 60;

    /// <summary>Returns a random address in one of some /16 networks.</summary>
    private static NetworkAddress NewAddress(Random random, int first, int networks) =>
        new(((UInt128)0xFFFF << 32) | (((uint)((first << 8) + random.Next(networks)) << 16) + (uint)random.Next(1 << 16)), 8333);
}

/// <summary>The result of an attempt to isolate a node.</summary>
/// <param name="Hostile">The hostile ones among its 8 new peers.</param>
/// <param name="HostileWithAnchors">The same if it first returns to 2 earlier peers, as it does after a restart.</param>
public sealed record EclipseRun(int Hostile, int HostileWithAnchors);
