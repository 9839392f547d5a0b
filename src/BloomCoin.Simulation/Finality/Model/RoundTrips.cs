using BloomCoin.Chain;
using BloomCoin.Simulation.Network;

namespace BloomCoin.Simulation.Finality.Model;

/// <summary>
/// The time from a block's seal until it is final, with sealers all over the world that are all connected, and no faults.
/// </summary>
/// <param name="Times">Seconds, for each block and sealer.</param>
/// <param name="RoundTrip">The mean round trip between two of the sealers, in seconds.</param>
internal sealed record RoundTrips(IReadOnlyList<double> Times, double RoundTrip)
{
    public const int Blocks = 21;

    private static readonly TimeSpan BlockTime = TimeSpan.FromSeconds(5);

    public static RoundTrips Measure(int sealers, int seed)
    {
        var network = new VotingNetwork(seed, RuleOfFinality.None);
        Hash256[] keys = [.. Enumerable.Range(0, sealers).Select(_ => network.NewHash())];
        var file = new NetworkDefinition("simulated", 0, 5, keys, [], []) { Quorum = NetworkDefinition.SmallestQuorum(sealers) };
        foreach (var key in keys) network.Nodes.Add(new VotingNode(network, file, key));

        var places = network.Nodes.ToDictionary(node => node, _ => Internet.Place(network.Random));
        var links = (from one in network.Nodes from other in network.Nodes where one != other select (one, other))
            .ToDictionary(link => link, link => Internet.Latency(places[link.one], places[link.other], network.Random));
        var times = new List<double>();
        network.Delay = (from, to, _) => links[(from, to)];
        network.OnFinal = (_, block) => times.Add((network.Time.Elapsed - network.SealedAt[block.Hash]).TotalSeconds);
        for (var block = 0; block < Blocks; block++) network.Time.Schedule((block + 1) * BlockTime, network.Nodes[block % sealers].Bloom);
        network.Time.RunUntil(() => false, (Blocks + 1) * BlockTime);
        return new RoundTrips(times, 2 * links.Values.Average(delay => delay.TotalSeconds));
    }
}
