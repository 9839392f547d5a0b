using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>When one node has stored each payment and each block, and when the block became final there.</summary>
/// <remarks>The times are those of the node's events. They are read after the load, so that the reading does not change them.</remarks>
internal sealed class Timeline
{
    private readonly Dictionary<Hash256, long> _accepted = [];
    private readonly List<(TipMoved Tip, long Time)> _tips = [];

    /// <summary>Runs a load that fits into the log of events, and prints the median time from a request to each step.</summary>
    public static async Task Measure(Deployment network, Transaction[] payments, int connections, double perSecond)
    {
        var clients = await Task.WhenAll(network.Nodes.Select(node => node.Client()));
        var starts = await Task.WhenAll(clients.Select(client => client.Events.GetPosition()));
        var load = new PaymentLoad(network, payments, together: 1);
        await load.Run(connections, perSecond);
        var nodes = await Task.WhenAll(clients.Zip(starts, (client, start) => Read(client, start, load.Steps[^1].Height)));
        var (paid, quorum) = (await load.ReadPaid(), NetworkDefinition.SmallestQuorum(nodes.Length));

        Print("the first sealer has stored the payment", 1, (node, one) => node._accepted.GetValueOrDefault(one.Id, long.MaxValue));
        Print("the block's sealer has stored the block", 1, (node, one) => node.StoredAt(one.Step.Height));
        Print("a quorum has stored the block", quorum, (node, one) => node.StoredAt(one.Step.Height));
        Print("the block is final on the first sealer", 1, (node, one) => node.FinalAt(one.Step.Height));
        Print("the block is final on all sealers", nodes.Length, (node, one) => node.FinalAt(one.Step.Height));

        void Print(string step, int sealers, Func<Timeline, FinalPayment, long> timeAt)
        {
            var times = new Latencies(paid.Count);
            foreach (var one in paid) times.Add(one.Due, nodes.Select(node => timeAt(node, one)).Order().ElementAt(sealers - 1));
            Console.WriteLine($"| timeline | {step} | | | {times.Quantile(0.5):0} | {times.Quantile(0.99):0} |");
        }
    }

    private static async Task<Timeline> Read(IBloomClient client, EventPosition start, int finalHeight)
    {
        var (timeline, date, timestamp) = (new Timeline(), TimeProvider.System.GetUtcNow(), Stopwatch.GetTimestamp());
        await foreach (var news in client.Events.Read(start))
        {
            timeline.Add(news, timestamp + (long)((news.At - date).TotalSeconds * Stopwatch.Frequency));
            if (news is TipMoved tip && tip.FinalHeight >= finalHeight) break;
        }

        return timeline;
    }

    private void Add(NodeEvent news, long time)
    {
        switch (news)
        {
            case EventsMissed:
                throw new InvalidOperationException("the load has made more events than a node keeps");
            case TransactionsAccepted accepted:
                foreach (var id in accepted.Txids) _accepted.TryAdd(id, time);
                break;
            case TipMoved tip:
                _tips.Add((tip, time));
                break;
        }
    }

    /// <remarks>An earlier block at that height was orphaned.</remarks>
    private long StoredAt(int height) => _tips.Last(one => one.Tip.Height - one.Tip.Added < height && height <= one.Tip.Height).Time;

    private long FinalAt(int height) => _tips.First(one => one.Tip.FinalHeight >= height).Time;
}
