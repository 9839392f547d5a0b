using BloomCoin.Simulation.Network;
using BloomCoin.Simulation.Propagation;

namespace BloomCoin.Simulation.Attacks;

/// <summary>A network in which a fifth of the nodes are hostile, and how soon the others disconnect them. A block is found every ten seconds.</summary>
/// <param name="Attack">What the hostile nodes do.</param>
/// <param name="Nodes">The number of nodes.</param>
public sealed record DisconnectionSetting(Attack Attack, int Nodes = 200)
{
    /// <summary>The number of blocks: three minutes.</summary>
    private const int Blocks = 18;

    private const double Hostile = 0.2;

    public DisconnectionRun Run(int seed, CancellationToken cancellation = default)
    {
        var setting = new PropagationSetting(Nodes, Attack: Attack, Hostile: Hostile);
        using var network = setting.NewNetwork(seed);
        SimulatedNode[] honest = [.. network.Nodes.Where(node => node.Attack == Attack.None)];
        var before = HostilePeers();
        for (var block = 1; block <= Blocks; block++)
        {
            cancellation.ThrowIfCancellationRequested();
            setting.Spread(network, block);
        }

        return new DisconnectionRun(
            [.. honest.SelectMany(node => node.Disconnections).Where(one => one.Peer.Attack == Attack).Select(one => one.Lasted.TotalSeconds)],
            before, HostilePeers(),
            honest.Average(node => network.Nodes.Count(other => other.Attack == Attack && node.Reputation.IsBanned(other.Address))),
            honest.Sum(node => node.Disconnections.Count(one => one.Peer.Attack == Attack.None)));

        double HostilePeers() => honest.Average(node => node.Links.Count(link => link.To.Attack == Attack));
    }
}

/// <summary>How soon honest nodes disconnected hostile peers.</summary>
/// <param name="Lasted">How long each connection lasted that an honest node closed, in seconds.</param>
/// <param name="Before">The mean number of hostile peers of an honest node at the start.</param>
/// <param name="After">The same at the end.</param>
/// <param name="Banned">The mean number of hostile nodes that an honest one has banned.</param>
/// <param name="Mistakes">The connections between honest nodes that one of them closed.</param>
public sealed record DisconnectionRun(double[] Lasted, double Before, double After, double Banned, int Mistakes);
