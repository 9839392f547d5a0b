using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality;

/// <summary>Decides who dials whom. The last node is the hub of a star.</summary>
internal static class Topology
{
    public static void Connect(Shape shape, World world, List<Machine> nodes)
    {
        if (shape != Shape.Line)
        {
            foreach (var node in nodes)
            {
                var peers = nodes.Where(other => shape == Shape.Mesh || other == nodes[^1] || IsTwin(node, other));
                node.Dials.AddRange(peers.Except([node]));
            }

            return;
        }

        var line = nodes.OrderBy(_ => world.Random.Next()).ToList();
        world.Story?.Tell("", $"THE LINE is {string.Concat(line.Select(node => node.Name))}");
        Bridge(world, line);
    }

    private static bool IsTwin(Machine node, Machine other) => node != other && node.Key == other.Key;

    /// <summary>Lets each node dial the one before it. The operators bridge nodes that are gone or shut out.</summary>
    private static void Bridge(World world, List<Machine> line)
    {
        foreach (var node in line)
        {
            var before = line.TakeWhile(other => other != node).LastOrDefault(other => other.IsLeft) ?? line.Find(other => other.IsLeft);
            node.Dials.Clear();
            node.Dials.AddRange(line.Where(other => (other == before && other != node) || (IsTwin(node, other) && other.IsLeft)));
        }

        world.Time.Schedule(TimeSpan.FromSeconds(5), () => Bridge(world, line));
    }
}
