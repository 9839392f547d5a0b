using BloomCoin.Simulation.Network;

namespace BloomCoin.Simulation.Attacks;

/// <summary>A sealed network that falls into two halves for a while. Each half has half of the sealers and of the other nodes.</summary>
/// <param name="Nodes">The number of nodes.</param>
/// <param name="Sealers">The number of sealers among them.</param>
/// <param name="Lasts">How long the partition lasts.</param>
public sealed record PartitionSetting(int Nodes, int Sealers, TimeSpan Lasts)
{
    private const int BlockTime = 5, Settled = 30;

    /// <summary>The time after the partition in which all nodes have to agree.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    public PartitionRun Run(int seed, CancellationToken cancellation = default)
    {
        using var network = SimulatedNetwork.OfSealers(BlockTime, Sealers, Nodes, seed);
        network.RunTo(Settled, TimeSpan.FromHours(1), cancellation);
        var cut = network.Nodes.SelectMany(node => node.Links).Where(link => link.From.Number % 2 != link.To.Number % 2).ToList();
        foreach (var link in cut) link.SetOpen(false);
        network.RunTo(int.MaxValue, Lasts, cancellation);
        int[] heights = [.. network.Nodes.GroupBy(node => node.Number % 2).Select(half => Math.Max(Settled, half.Max(node => node.Tip.Height))).Order()];

        foreach (var link in cut) link.SetOpen(true);
        var (healed, agreed) = (network.Time.Elapsed, (TimeSpan?)null);
        network.Time.RunUntil(
            () =>
            {
                if (network.Nodes.All(node => node.Tip.Hash == network.Nodes[0].Tip.Hash)) agreed = network.Time.Elapsed - healed;
                return agreed is not null;
            },
            healed + Limit);
        return new PartitionRun(heights[0] - Settled, heights[1] - Settled, agreed, network.Nodes.Max(node => node.Miner?.DeepestReorganisation ?? 0));
    }
}

/// <summary>How a partition went.</summary>
/// <param name="Shorter">The blocks that the half with fewer of them made.</param>
/// <param name="Longer">The blocks that the other half made.</param>
/// <param name="Agreement">The time from the end of the partition until all nodes had the same chain; null if that took too long.</param>
/// <param name="Undone">The blocks that a node had to undo.</param>
public sealed record PartitionRun(int Shorter, int Longer, TimeSpan? Agreement, int Undone);
