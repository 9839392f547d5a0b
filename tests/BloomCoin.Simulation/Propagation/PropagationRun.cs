using System.Buffers.Binary;
using BloomCoin.Chain;
using BloomCoin.Simulation.Network;

namespace BloomCoin.Simulation.Propagation;

/// <summary>A network in which nodes find blocks, or make payments.</summary>
/// <param name="Nodes">The number of nodes.</param>
/// <param name="Options">The options of the nodes, and the length of the blocks.</param>
/// <param name="Attack">What hostile nodes do.</param>
/// <param name="Hostile">The share of the nodes that are hostile, from 0 to 1.</param>
/// <param name="IsOfPayments">True to measure transactions instead of blocks.</param>
public sealed record PropagationSetting(int Nodes, NodeSettings? Options = null, Attack Attack = Attack.None, double Hostile = 0, bool IsOfPayments = false)
{
    /// <summary>The time between two blocks or transactions, after which no message is under way.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The time after which a transaction is given up.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(3);

    /// <summary>Builds the network and lets random nodes find blocks or make payments, one after the other.</summary>
    public PropagationRun[] Run(int count, int seed, CancellationToken cancellation = default)
    {
        using var network = NewNetwork(seed);
        var runs = new PropagationRun[count];
        for (var number = 1; number <= count; number++)
        {
            cancellation.ThrowIfCancellationRequested();
            runs[number - 1] = Spread(network, number);
        }

        return runs;
    }

    /// <summary>Builds the network and begins the attack.</summary>
    internal SimulatedNetwork NewNetwork(int seed)
    {
        var network = new SimulatedNetwork(ChainParameters.Devnet, Options ?? new NodeSettings(), seed);
        network.AddNodes(Nodes);
        foreach (var node in network.Nodes.Take((int)(Hostile * Nodes))) node.Attack = Attack;
        network.Connect();
        foreach (var link in network.Nodes.SelectMany(node => node.Links).ToList()) link.From.Harm(link);
        return network;
    }

    /// <summary>Lets a random node find a block or make a payment, and returns how it reached the others.</summary>
    /// <param name="network">The network.</param>
    /// <param name="number">The height of the block or the number of the transaction, from 1.</param>
    internal PropagationRun Spread(SimulatedNetwork network, int number)
    {
        SimulatedNode[] honest = [.. network.Nodes.Where(node => node.Attack == Attack.None)];
        var origin = honest[network.Random.Next(honest.Length)];
        var (start, sent) = (network.Time.Elapsed, honest.Sum(TimesSent));
        var latencies = LatenciesFrom(origin);
        if (IsOfPayments) origin.Transactions.Accept(number, source: null);
        else origin.Accept(BlockAt(number), source: null);
        do network.Time.RunUntil(() => false, network.Time.Elapsed + Interval);
        while (IsOfPayments && network.Time.Elapsed - start < Longest && honest.Any(node => AcceptedAt(node) is null));
        double[] times = [.. honest.Select(AcceptedAt).OfType<TimeSpan>().Select(at => (at - start).TotalMilliseconds).Order()];
        return new PropagationRun(times, honest.Length - times.Length, latencies, honest.Sum(TimesSent) - sent);

        TimeSpan? AcceptedAt(SimulatedNode node) =>
            IsOfPayments ? node.Transactions.AcceptedAt(number) : node.Tip.Height == number ? node.AcceptedAt : null;

        int TimesSent(SimulatedNode node) => IsOfPayments ? node.Transactions.TimesSent : node.TimesSent;
    }

    private static ChainTip BlockAt(int height)
    {
        var hash = new byte[Hash256.Length];
        BinaryPrimitives.WriteInt32LittleEndian(hash, height);
        return new ChainTip(new Hash256(hash), height, new ChainWork(height));
    }

    /// <summary>Returns the latency of the fastest path to each node, in ascending order. No block can arrive earlier, whatever the nodes do.</summary>
    private static double[] LatenciesFrom(SimulatedNode origin)
    {
        var latencies = new Dictionary<SimulatedNode, double>();
        var next = new PriorityQueue<SimulatedNode, double>([(origin, 0)]);
        while (next.TryDequeue(out var node, out var latency))
        {
            if (!latencies.TryAdd(node, latency)) continue;
            foreach (var link in node.Links) next.Enqueue(link.To, latency + link.Latency.TotalMilliseconds);
        }

        return [.. latencies.Values.Order()];
    }
}

/// <summary>How one block or transaction reached the nodes.</summary>
/// <param name="Times">When each honest node had accepted it, in milliseconds after the first, in ascending order.</param>
/// <param name="Missed">The number of honest nodes that never got it.</param>
/// <param name="Latencies">The latency of the fastest path to each node, in milliseconds, in ascending order.</param>
/// <param name="Sent">How often it was sent.</param>
public sealed record PropagationRun(double[] Times, int Missed, double[] Latencies, int Sent)
{
    /// <summary>How much later the last node had it than if links had only latency.</summary>
    public double BeyondLatency => Times[^1] - Latencies[^1];

    /// <summary>How often a node was sent it on average. The first node needed no copy.</summary>
    public double SendsPerDelivery => (double)Sent / (Times.Length - 1);

    /// <summary>Returns the time until a share of the nodes had it, in milliseconds; infinity if fewer got it.</summary>
    public double Until(double share)
    {
        var last = (int)Math.Ceiling(share * (Times.Length + Missed)) - 1;
        return last < Times.Length ? Times[last] : double.PositiveInfinity;
    }
}
