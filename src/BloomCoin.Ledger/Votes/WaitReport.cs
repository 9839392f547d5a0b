using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Sealing;

namespace BloomCoin.Ledger.Votes;

/// <summary>Says why a sealer neither seals nor votes, what ends that, and what can be lost then.</summary>
/// <param name="network">The definition of the network.</param>
/// <param name="state">The node's state.</param>
/// <param name="tip">Its tip.</param>
/// <param name="recovery">Where its sealer stands.</param>
internal sealed class WaitReport(NetworkDefinition network, FinalityState state, BlockId tip, RecoveryStatus recovery)
{
    /// <summary>The sealers that a text names. More would push its advice out of the condition.</summary>
    private const int MostNamed = 25;

    private const string Risk = "can revert final payments that exist only on";

    private const string DeclareFirst = "Before bloom resume, each such node must answer, or be declared lost with bloom lost";

    /// <summary>The date of the final block; null if the store has not returned that block.</summary>
    public required DateTimeOffset? FinalTime { get; init; }

    /// <summary>Returns whether a sealer is known to run.</summary>
    public required Func<Hash256, bool> IsRunning { get; init; }

    private string LastFinal =>
        $"Its last final block is {state.Final.Height}{(FinalTime is { } time ? $", of {Stall.Format(time)}" : "")}"
        + (tip.Height > state.Final.Height ? $", and its tip is {tip.Height}" : "");

    /// <summary>Returns null if there is nothing to say.</summary>
    /// <param name="key">The sealer's key.</param>
    /// <param name="uptime">The time since the chain's writer has started.</param>
    public string? Describe(Hash256 key, TimeSpan uptime)
    {
        if (recovery.Standing == Standing.Votes || !state.IsSealer(network, key)) return null;
        var sealer = $"The sealer {Stall.Short(key)}";
        if (recovery.Standing == Standing.Paused)
        {
            return $"{sealer} neither seals nor votes, because a node that had started earlier was connected with the same key. Stop this "
                + "node. To keep this node instead, stop the other node permanently, and then run bloom resume here"
                + (recovery.Nodes.Count > 0 ? $". {DescribeSilent()}{DeclareFirst}" : "");
        }

        if (recovery.IsKeyConnected)
            return $"{sealer} neither seals nor votes while another node is connected with the same key. Stop one of the two nodes";

        if (recovery.AwaitsChain) return $"{sealer} {DescribeEmptyStore()}";

        if (recovery.Standing == Standing.Tries || state.Wait is not { } wait)
        {
            return recovery.IsStarting(uptime) ? null
                : recovery.UnheardSealers.Count > 0 ? $"{sealer} {DescribeNewKey()}"
                : $"{sealer} {(state.Wait is null ? "has started" : "is new to this database")}, and waits until the node has tried its "
                    + "peers and seeds and has their blocks. Check that a gateway runs";
        }

        var lists = state.ScopeAt(tip).InCharge(network, tip.Height + 1);
        var goal = SealerWait.GetGoal(key, lists);
        if (goal == WaitGoal.Operator && wait.IsAfterStop) return $"{sealer} {DescribeLongStop()}";
        var cause = wait.Cause switch
        {
            WaitCause.Restored => "its database was restored from a backup",
            WaitCause.LostWrites => "its database has lost writes",
            WaitCause.Moved => "its database is a copy, or has failed over while the node did not run",
            _ => "its key may have signed blocks or votes that its database does not record",
        };
        var start = $"{sealer} may have forgotten what it has signed, because {cause}. It neither seals nor votes, and waits until ";
        return start + goal switch
        {
            WaitGoal.FinalBlock => DescribeFinalBlock(wait, lists),
            WaitGoal.Operator => DescribeDecision(),
            _ => DescribeChains(goal),
        };
    }

    private static string Name(IReadOnlyList<Hash256> sealers) => string.Join(", ", sealers.Take(MostNamed).Select(Stall.Short))
        + (sealers.Count > MostNamed ? $" and {sealers.Count - MostNamed} more" : "");

    private string DescribeEmptyStore()
    {
        var (hasOthers, mayBeNew) = (network.Sealers.Count > 1, recovery.Standing == Standing.Tries);
        if (hasOthers && mayBeNew)
        {
            return "waits for block 1 from another node. If the network is new, start the first sealer, which has the file first-start-*. "
                + $"If no sealer can reach that file, run bloom network begin where you have created the network. {DescribeSilent()}"
                + "If the network has run before, this database is empty, and the sealer does not begin a new chain: check the data "
                + "folder or the connection string, or connect the node to one that has the chain";
        }

        return (hasOthers ? "waits for block 1 from another node. It " : "")
            + $"does not begin a new chain, because its database has no block and {network.Name} may have begun elsewhere. "
            + $"A new chain would lose every payment since {Stall.Format(DateTimeOffset.FromUnixTimeSeconds(network.GenesisTime))}. "
            + DescribeSilent()
            + "Check the data folder or the connection string, restore a backup, or connect the node to one that has the chain, with "
            + "that node's file (bloom network export). "
            + (mayBeNew ? "If the network is new, run bloom network begin where you have created it. " : "")
            + "If none of these is possible, create a new network";
    }

    private string DescribeNewKey() =>
        "is new to this database, as at its first start. It votes once all other sealers have answered, or a new block has become final "
        + $"without it. Start these sealers, and connect this node to them: {Name(recovery.UnheardSealers)}. {DescribeSilent()}"
        + "If the key has never voted, with any database, it can safely go on without them: "
        + (recovery.Nodes.Count > 0 ? "name the nodes without an answer with bloom lost, and then " : "")
        + "run bloom resume. With a key that has voted, that can revert final payments";

    private string DescribeLongStop() =>
        "was stopped for over a minute, and cannot rule out a rollback of its disk. It neither seals nor votes until its configured "
        + $"peers have answered. {LastFinal}. " + (recovery.Nodes is [var first, ..]
            ? $"{DescribeSilent()}Start these nodes. Going on without one {Risk} that node. To do so, run bloom lost {first.Label}"
            : $"It lacks a gateway, or blocks of its peers. If this lasts, run bloom resume, which {Risk} other nodes");

    private string DescribeDecision() =>
        $"you decide, because it is the only sealer. {LastFinal}. Going on loses all final payments after its tip. "
        + (recovery.Nodes.Count > 0 ? DescribeSilent()
            : recovery is { HasTriedLongEnough: true, IsCatchingUp: false } ? "No node that it knows is missing. "
            : "Nodes may still be connecting. ")
        + "Start all other nodes, also those that this database has never met, and connect them. No other node may have the key. "
        + (recovery.Nodes.Count > 0 ? "If one is lost for good, name it with bloom lost. " : "") + "Then run bloom resume";

    private string DescribeSilent() => recovery.Nodes.Count > 0 ? $"No answer from: {KnownNodesReport.Name(recovery.Nodes)}. " : "";

    private string DescribeFinalBlock(SealerWait wait, IReadOnlyList<SealerList> lists)
    {
        var absent = lists.SelectMany(list => list.Sealers).Distinct().Where(other => !IsRunning(other)).ToList();
        return $"a block that is dated after {Stall.Format(wait.NewAfter)} has become final without it. "
            + (absent.Count > 0 ? $"Start the other sealers, and connect this node to them: {Name(absent)}. " : "")
            + $"If too many of the other sealers are lost, or were restored too, run bloom resume, which {Risk} unreachable nodes";
    }

    private string DescribeChains(WaitGoal goal) =>
        $"it has the chain of all other nodes that it knows{(goal == WaitGoal.Chains ? "" : ", for at most a minute")}. "
        + (recovery.Nodes.Count > 0 ? KnownNodesReport.DescribeAwaited(recovery.Nodes)
            : goal == WaitGoal.Chains && !recovery.HasTriedLongEnough
                ? $"It gives further nodes {VoteMemory.LongestRedial.TotalSeconds:0} s from the start of its gateway to connect"
            : "Start the other nodes, and connect this node to them. If this lasts although all of them run, or they are lost, run "
                + $"bloom resume, which {Risk} unreachable nodes");
}
