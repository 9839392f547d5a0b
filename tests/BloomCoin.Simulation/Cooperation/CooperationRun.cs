using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Simulation.Network;

namespace BloomCoin.Simulation.Cooperation;

/// <summary>A devnet on which some miners share their phases and as many do not.</summary>
/// <param name="Nodes">The number of nodes, miners included.</param>
/// <param name="Options">The options of the nodes.</param>
/// <param name="Liars">The share of the nodes that send false phases to all their peers, from 0 to 1.</param>
/// <param name="Miners">The number of miners that share, and of those that do not.</param>
public sealed record CooperationSetting(int Nodes, NodeSettings Options, double Liars = 0, int Miners = CooperationSetting.UsualMiners)
{
    /// <summary>The number of miners on each side, unless a setting has another.</summary>
    public const int UsualMiners = 10;

    /// <summary>The height from which the difficulty has adapted to the miners.</summary>
    private const int Settled = 30;

    /// <summary>Simulates the network until a number of blocks were measured.</summary>
    public CooperationRun Run(int blocks, int seed, CancellationToken cancellation = default)
    {
        using var network = new SimulatedNetwork(ChainParameters.Devnet, Options, seed);
        network.AddNodes(Nodes);
        network.Connect();
        network.ConnectMembers([.. network.Nodes.Take(Miners)]);
        foreach (var node in network.Nodes.Take(2 * Miners)) node.Mine(PrivateKey.OfDevnet());
        foreach (var liar in network.Nodes.TakeLast((int)(Liars * Nodes))) liar.Phases.Lie();
        network.RunTo(Settled, TimeSpan.FromHours(1), cancellation);
        var (start, sent) = (network.Time.Elapsed, network.Nodes.Take(Miners).Sum(node => node.Phases.BytesSent));
        network.RunTo(Settled + blocks, TimeSpan.FromDays(1), cancellation);
        var won = 0;
        for (var block = network.Best; block.Tip.Height > Settled; block = block.Parent!) won += block.Miner < Miners ? 1 : 0;
        var seconds = (network.Time.Elapsed - start).TotalSeconds;
        return new CooperationRun(
            Share: (double)won / blocks,
            BlockTime: seconds / blocks,
            Orphans: ((double)network.Blocks.Count(block => block.Tip.Height > Settled) / blocks) - 1,
            Traffic: (network.Nodes.Take(Miners).Sum(node => node.Phases.BytesSent) - sent) / seconds / Miners);
    }
}

/// <summary>What happened in one network.</summary>
/// <param name="Share">The share of the blocks that the sharing miners won, from 0 to 1.</param>
/// <param name="BlockTime">The mean time between two blocks, in seconds.</param>
/// <param name="Orphans">The orphaned blocks for each block of the best chain.</param>
/// <param name="Traffic">The bytes that a sharing miner sent in a second for the gossip.</param>
public sealed record CooperationRun(double Share, double BlockTime, double Orphans, double Traffic);
