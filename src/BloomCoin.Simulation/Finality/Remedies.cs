using BloomCoin.Chain.Finality;
using BloomCoin.Peering;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality;

/// <summary>Looks at the status of each node every few seconds, and does what it advises.</summary>
internal sealed class Remedies(World world, List<Machine> nodes, Operators operators, Troubles troubles)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>The time after the faults from which a wait that still lasts is worth the risk of <c>bloom resume</c>.</summary>
    private static readonly TimeSpan ResumeAfter = TimeSpan.FromSeconds(45);

    private TimeSpan _calm;

    public void Begin() => world.Time.Schedule(Period, () =>
    {
        if (troubles.IsOver) _calm += Period;
        foreach (var node in nodes.Where(node => node.IsLeft))
        {
            if (node.Running is { } silo) Attend(node, silo);
        }

        Begin();
    });

    /// <summary>Describes a sealer's key that is still on two nodes; null if there is none.</summary>
    public string? FindOpen() => nodes.FindAll(node => node is { HasTwin: true, IsLeft: true }) is [{ Running: { } silo } one, var other]
        && silo.Gateways[0].Keys.RoleOf(one.NodeKey) == Chain.KeyRole.Sealer
            ? $"neither {one.Name} nor {other.Name} says that it must be stopped"
            : null;

    private void Attend(Machine node, Silo silo)
    {
        var status = silo.Conditions.Active;
        if (world.Time.Elapsed - node.LastRefusal < Period
            || status.Any(one => one.Kind is ConditionKind.ParentNeeded or ConditionKind.DefinitionRefused)
            || (status.Any(one => one.Kind == ConditionKind.FinalityStalled) && operators.IsProofLost))
            operators.GiveExport(node);
        if (!status.Any(one => one.Kind == ConditionKind.SealerWaits)) return;
        if (silo.Votes.State.Wait?.Cause == WaitCause.SharedKey)
        {
            var twin = nodes.FindLast(one => one.HasTwin)!;
            twin.Crash(TimeSpan.MaxValue);
            foreach (var other in nodes) other.Dials.Remove(twin);
            if (node != twin) Resume(silo);
        }
        else if (_calm >= ResumeAfter && nodes.Exists(other => other != node && IsLostOrRestored(other, node)))
        {
            Resume(silo);
        }
        else if (_calm >= ResumeAfter)
        {
            ConnectToAwaited(silo);
        }
    }

    /// <summary>Runs <c>bloom connect</c>. The backup of another node names the neighbours of that node.</summary>
    private void ConnectToAwaited(Silo silo)
    {
        var awaited = silo.Votes.State.KnownNodes?.Select(known => known.Name).ToList() ?? [];
        foreach (var other in nodes.Where(other => awaited.Contains(other.Name) || awaited.Contains($"{other.NodeKey}")))
        {
            if (other is { IsLeft: true, Running: { } peer } && peer != silo && !silo.Connections.Exists(one => one.Remote == other))
                Connection.Open(silo.Gateways[0], peer.Gateways[0]);
        }
    }

    /// <remarks>
    /// Nodes that are shut out are no reason, nor are new sealers on a backup to each other: such waits must end by themselves.
    /// </remarks>
    private static bool IsLostOrRestored(Machine other, Machine waiting) => other.ShutOutAt is null && (other.IsGone
        ? !other.HasTwin
        : other.Running?.Conditions.Active.Any(one => one.Kind == ConditionKind.SealerWaits) == true
            && other.Database.Setbacks + waiting.Database.Setbacks > 0);

    private static void Resume(Silo silo)
    {
        silo.Machine.Tell("IS RESUMED");
        silo.Begin(silo.Voting.Resume);
    }
}
