using BloomCoin.Chain;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>One of the two machines between which the key moves, with what truly has happened to its database.</summary>
/// <param name="node">The machine.</param>
/// <param name="memberKey">The key that it proves without the sealer's; null on an open network.</param>
internal sealed class Site(Machine node, Hash256? memberKey)
{
    public Machine Node => node;

    public Hash256? MemberKey => memberKey;

    /// <summary>The machines that have been connected to the node of this database for long enough to be recorded.</summary>
    public HashSet<Machine> Met { get; private set; } = [];

    /// <summary>Whether the key has been on the other machine, and nothing has happened here since that could tell the database.</summary>
    public bool IsDeceived { get; set; }

    public (StoreState State, Machine[] Met) Backup { get; private set; }

    public void BackUp() => Backup = (node.Database.State, [.. Met]);

    public void Restore((StoreState State, Machine[] Met) backup) => Replace(backup.State with { IsRestored = true }, backup.Met);

    public void LoseDisk() => Replace(new StoreState(), []);

    /// <summary>Starts the stopped machine.</summary>
    /// <param name="hasKey">Whether the silo of its chain has the sealer's key.</param>
    /// <param name="mines">Whether the silo of its miner has the key.</param>
    public void Start(bool hasKey, bool mines)
    {
        node.Tell(hasKey ? "STARTS with the key" : mines ? "STARTS, and only its miner has the key" : "STARTS without the key");
        (node.Seals, node.OnlyMines, node.NodeKey) = (hasKey, mines && !hasKey, hasKey ? node.Key.Address : memberKey);
        node.Start();
    }

    private void Replace(StoreState state, Machine[] met)
    {
        node.Database.Replace(state);
        (Met, IsDeceived) = ([.. met], false);
    }
}
