using BloomCoin.Chain;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;
using BloomCoin.Simulation.Network;

namespace BloomCoin.Simulation.Finality;

/// <summary>
/// The time from a block's seal until it is final, with sealers all over the world that are all connected, and no faults.
/// </summary>
/// <param name="Times">Seconds, for each block and sealer.</param>
/// <param name="RoundTrip">The mean round trip between two of the sealers, in seconds.</param>
internal sealed record RoundTrips(IReadOnlyList<double> Times, double RoundTrip)
{
    public const int Blocks = 10;

    private const int BlockTime = 5;

    /// <summary>The first blocks are not measured, because the nodes still connect.</summary>
    private const int Skipped = 3;

    public static RoundTrips Measure(int sealers, int seed)
    {
        var (world, links) = (new World(seed, tellsStory: false), new Links());
        var keys = Enumerable.Range(0, sealers).Select(_ => world.NewKey()).ToList();
        var genesisTime = (uint)World.Start.ToUnixTimeSeconds();
        var file = new NetworkDefinition("simulated", genesisTime, BlockTime, [.. keys.Select(key => key.Address)], [], [])
        {
            Quorum = NetworkDefinition.SmallestQuorum(sealers),
        };
        var nodes = keys.Select((key, number) => new Machine(world, links, number, key, file)).ToList();
        Topology.Connect(Shape.Mesh, world, nodes);

        var places = nodes.ConvertAll(_ => Internet.Place(world.Random));
        var delays = (from one in nodes from other in nodes where one != other select (From: one.Number, To: other.Number))
            .ToDictionary(link => link, link => Internet.Latency(places[link.From], places[link.To], world.Random));
        links.Delay = (from, to, _) => delays[(from, to)];

        var (sealedAt, times) = (new Dictionary<Hash256, TimeSpan>(), new List<double>());
        foreach (var node in nodes) node.Database.Written += before => Record(before, node.Database.State);
        world.Time.RunUntil(() => times.Count == Blocks * sealers, TimeSpan.FromSeconds(10 * Blocks * BlockTime));
        keys.ForEach(key => key.Dispose());
        return new RoundTrips(times, 2 * delays.Values.Average(delay => delay.TotalSeconds));

        void Record(StoreState before, StoreState after)
        {
            foreach (var hash in after.Blocks.Keys) sealedAt.TryAdd(hash, world.Time.Elapsed);
            var final = after.Best.Take((before.FinalHeight + 1)..(after.FinalHeight + 1));
            foreach (var block in final.Where(block => block.Height is > Skipped and <= Skipped + Blocks))
                times.Add((world.Time.Elapsed - sealedAt[block.Hash]).TotalSeconds);
        }
    }
}
