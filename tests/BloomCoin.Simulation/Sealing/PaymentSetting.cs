using BloomCoin.Chain.Rules;
using BloomCoin.Simulation.Network;

namespace BloomCoin.Simulation.Sealing;

/// <summary>A network that pauses while there is nothing to confirm, and how often somebody pays.</summary>
/// <param name="Sealers">The number of sealers.</param>
/// <param name="PerSecond">The payments in a second; null for single payments, each after a pause.</param>
public sealed record PaymentSetting(int Sealers, int? PerSecond = null)
{
    public const int BlockTime = 5;

    public const uint IdleTime = 300;

    /// <summary>The number of single payments, and the seconds of many.</summary>
    private const int Single = 20, Steady = 300;

    /// <summary>The largest number of blocks from a payment until it is final: one that may not have it, and those that confirm it.</summary>
    private int UntilFinal => 2 + SealedRules.OthersBetween(Sealers);

    /// <summary>Simulates the network and returns the times of its payments. Each is sent to a random sealer.</summary>
    /// <exception cref="InvalidOperationException">The network stopped before all payments were final.</exception>
    public IReadOnlyList<PaymentTimes> Run(int seed, CancellationToken cancellation = default)
    {
        using var network = SimulatedNetwork.OfSealers(BlockTime, Sealers, Sealers, seed, IdleTime);
        var arrivals = new List<TimeSpan>();

        // Until each sealer has its turn, they do not know whom to wait for.
        while (network.Best.Tip.Height < SealingSetting.Settled) PayAndWait(TimeSpan.FromSeconds(1));
        var first = arrivals.Count;
        if (PerSecond is { } frequent)
        {
            for (var i = 0; i < frequent * Steady; i++) PayAndWait(TimeSpan.FromSeconds(2.0 * network.Random.NextDouble() / frequent));
        }
        else
        {
            network.RunTo(int.MaxValue, TimeSpan.FromMinutes(2), cancellation);
            for (var i = 0; i < Single; i++) PayAndWait(TimeSpan.FromMinutes(1 + network.Random.NextDouble()));
        }

        network.RunTo(network.Best.Tip.Height + UntilFinal, TimeSpan.FromSeconds(10 * BlockTime * UntilFinal), cancellation);
        var times = TimesOf(network.Best, arrivals, first);
        return times.Count == arrivals.Count - first ? times : throw new InvalidOperationException($"{this}: only {times.Count} of {arrivals.Count - first} payments are final");

        void PayAndWait(TimeSpan pause)
        {
            arrivals.Add(network.Time.Elapsed);
            network.Nodes[network.Random.Next(Sealers)].Transactions.Accept(arrivals.Count, source: null);
            network.RunTo(int.MaxValue, pause, cancellation);
        }
    }

    private List<PaymentTimes> TimesOf(SimulatedBlock best, List<TimeSpan> arrivals, int first)
    {
        var times = new List<PaymentTimes>();
        var later = new Queue<TimeSpan>();   // the block that makes the payments of the current one final, and those before it
        for (var block = best; block.Parent is { } parent; block = parent)
        {
            later.Enqueue(block.Sealed);
            if (later.Count <= SealedRules.OthersBetween(Sealers)) continue;
            var final = later.Dequeue();
            foreach (var payment in block.Payments.Except(parent.Payments).Where(payment => payment > first))
                times.Add(new PaymentTimes((block.Sealed - arrivals[payment - 1]).TotalSeconds, (final - arrivals[payment - 1]).TotalSeconds));
        }

        return times;
    }
}

/// <summary>How long a payment took, in seconds from its arrival at a node.</summary>
/// <param name="Block">Until a block with it was sealed.</param>
/// <param name="Final">Until as many sealers had confirmed it as must run.</param>
public readonly record struct PaymentTimes(double Block, double Final);
