using BloomCoin.Chain.Rules;
using BloomCoin.Simulation.Network;

namespace BloomCoin.Simulation.Sealing;

/// <summary>A network, and how many of its sealers leave it at once.</summary>
/// <param name="BlockTime">T, in seconds.</param>
/// <param name="Sealers">The number of sealers.</param>
/// <param name="Leaving">The number of sealers that leave right after a block; 0 for an undisturbed network.</param>
public sealed record SealingSetting(int BlockTime, int Sealers, int Leaving = 0)
{
    /// <summary>The height from which the difficulty has adapted to the sealers.</summary>
    public const int Settled = 30;

    /// <summary>The height after which sealers leave.</summary>
    public const int Departure = Settled + 15;

    /// <summary>The number of blocks after the last event of a run.</summary>
    public const int Following = 30;

    /// <summary>The number of blocks of an undisturbed run that are measured.</summary>
    public const int Undisturbed = 60;

    /// <summary>The time in which a block reaches all sealers. They do not leave before, because a block that nobody else has is lost.</summary>
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(1);

    /// <summary>How long a network stands still before one of its sealers returns.</summary>
    public static readonly TimeSpan Outage = TimeSpan.FromHours(1);

    /// <summary>Whether the remaining sealers can go on. If not, one returns after <see cref="Outage"/>.</summary>
    public bool Survives => Sealers - Leaving > SealedRules.OthersBetween(Sealers);

    /// <summary>Simulates the network.</summary>
    /// <exception cref="InvalidOperationException">The network did not behave as its rules promise.</exception>
    public SealingRun Run(int seed, CancellationToken cancellation = default)
    {
        using var network = SimulatedNetwork.OfSealers(BlockTime, Sealers, Sealers, seed);
        Reach(network, Leaving == 0 ? Settled + Undisturbed : Departure, cancellation);
        if (Leaving > 0) network.RunTo(int.MaxValue, Spread, cancellation);
        var left = network.Time.Elapsed;
        var back = left;
        if (Leaving > 0)
        {
            var leaving = network.Nodes.ToArray();
            network.Random.Shuffle(leaving);
            foreach (var node in leaving[..Leaving]) node.Stop();
            if (!Survives)
            {
                network.RunTo(int.MaxValue, Outage, cancellation);
                back = network.Time.Elapsed;
                leaving[0].Restart();
            }

            Reach(network, network.Best.Tip.Height + Following, cancellation);
        }

        return new SealingRun(this, left.TotalSeconds, back.TotalSeconds, network.Nodes.Max(node => node.Miner!.DeepestReorganisation), BlocksOf(network));
    }

    private void Reach(SimulatedNetwork network, int height, CancellationToken cancellation)
    {
        var atMost = TimeSpan.FromSeconds(100.0 * BlockTime * (height - network.Best.Tip.Height));
        if (!network.RunTo(height, atMost, cancellation))
            throw new InvalidOperationException($"{this}: the network stands still at height {network.Best.Tip.Height}");
    }

    private static SealedBlock[] BlocksOf(SimulatedNetwork network)
    {
        var best = new HashSet<SimulatedBlock>();
        for (var block = network.Best; block.Parent is not null; block = block.Parent) best.Add(block);
        return [.. network.Blocks.OrderBy(block => block.Sealed).Select(block => new SealedBlock(block.Tip.Height, block.Miner!.Value, block.Sealed.TotalSeconds, best.Contains(block)))];
    }
}

/// <summary>What happened in one simulated network.</summary>
/// <param name="Setting">The network.</param>
/// <param name="Left">When the sealers left, in seconds since the start.</param>
/// <param name="Back">When one of them returned; the same as <paramref name="Left"/> if none did.</param>
/// <param name="DeepestReorganisation">The largest number of blocks that a node has undone at once.</param>
/// <param name="Blocks">All sealed blocks, in the order in which they were sealed.</param>
public sealed record SealingRun(SealingSetting Setting, double Left, double Back, int DeepestReorganisation, IReadOnlyList<SealedBlock> Blocks)
{
    /// <summary>The best chain without the genesis block: the block of height h is at h - 1.</summary>
    public IReadOnlyList<SealedBlock> Best { get; } = [.. Blocks.Where(block => block.IsBest)];

    /// <summary>Returns the times that the blocks above <paramref name="from"/>, up to <paramref name="to"/>, took after their parents.</summary>
    public IEnumerable<double> Times(int from, int to) =>
        Enumerable.Range(from, to - from).Select(parent => Best[parent].Time - Best[parent - 1].Time);
}

/// <summary>A block that was sealed.</summary>
/// <param name="Height">Its height.</param>
/// <param name="Sealer">The number of its sealer, from 0.</param>
/// <param name="Time">The time at which it was sealed, in seconds since the start.</param>
/// <param name="IsBest">Whether it is on the best chain at the end.</param>
public sealed record SealedBlock(int Height, int Sealer, double Time, bool IsBest);
