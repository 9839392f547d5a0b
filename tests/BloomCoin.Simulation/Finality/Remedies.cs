using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Votes;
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

    /// <param name="followsAllAdvice">False to attend only to waits that need an operator, so that no other remedy hides a fault.</param>
    public void Begin(bool followsAllAdvice) => world.Time.Schedule(Period, () =>
    {
        if (troubles.IsOver) _calm += Period;
        foreach (var node in nodes.Where(node => node.IsLeft))
        {
            if (node.Running is not { } silo) continue;
            if (followsAllAdvice) Attend(node, silo);
            if (_calm >= ResumeAfter) DeclareLost(silo);
            if (MayResumeOnlySealer(silo) || (_calm >= ResumeAfter && HasNeverVoted(silo))) Resume(silo);
        }

        Begin(followsAllAdvice);
    });

    /// <summary>Describes a sealer's key that is still on two nodes; null if there is none.</summary>
    public string? FindOpen() => nodes.FindAll(node => node is { HasTwin: true, IsLeft: true }) is [{ Running: { } silo } one, var other]
        && silo.Gateways[0].Keys.RoleOf(one.NodeKey) == Chain.KeyRole.Sealer
            ? $"neither {one.Name} nor {other.Name} says that it must be stopped"
            : null;

    private void Attend(Machine node, Silo silo)
    {
        if (world.Time.Elapsed - node.LastRefusal < Period
            || Reports(silo, ConditionKind.ParentNeeded) || Reports(silo, ConditionKind.DefinitionRefused)
            || (Reports(silo, ConditionKind.FinalityStalled) && operators.IsProofLost))
            operators.GiveExport(node);

        // A liar may be the only link between honest sealers. Without a liar, new links would hide faults of the relay.
        if (_calm >= ResumeAfter && Reports(silo, ConditionKind.SealerKeyTwice) && Reports(silo, ConditionKind.TooFewSealers))
            Connect(silo, other => other.Seals);
        if (!Reports(silo, ConditionKind.SealerWaits)) return;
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
            // The backup of another node names the neighbours of that node.
            var awaited = silo.Votes.Recovery.Status.Awaited;
            Connect(silo, other => awaited.Any(entry => Names(entry, other)));
        }
    }

    /// <summary>Returns whether an only sealer waits for its operator, and has the chains of all nodes that it knows.</summary>
    private static bool MayResumeOnlySealer(Silo silo) => silo.Votes is
    {
        Recovery.Status: { NeedsResume: true, Nodes: [], HasTriedLongEnough: true, IsKeyConnected: false },
        Gate.News: { Contact: not PeerContact.Trying, HasRefusedBlocks: false },
        Voter.Wanted: null,
    };

    /// <summary>Returns whether a key waits only to count as unused, and its operator knows that no database has lost its votes.</summary>
    private static bool HasNeverVoted(Silo silo) =>
        silo.Votes.Recovery.Status.UnheardSealers.Count > 0 && silo.Machine is { Database.Setbacks: 0, HasTwin: false };

    /// <summary>Runs <c>bloom lost</c> for the awaited nodes that have left, or have got another database.</summary>
    private void DeclareLost(Silo silo)
    {
        foreach (var entry in silo.Votes.Recovery.Status.Awaited)
        {
            var isGone = entry.EndsWith($"@{KnownNode.Backup}", StringComparison.Ordinal) && !nodes.Exists(one => Names(entry, one));
            if (!isGone && !nodes.Exists(other => Names(entry, other) && IsReplaced(other, silo))) continue;
            silo.Machine.Tell($"IS TOLD that {entry} is lost");
            silo.Begin(() => silo.Voting.DeclareLost(entry));
        }
    }

    private static bool Names(string entry, Machine node) =>
        entry.Split('@')[^1] is var place && (place == node.Address || place == node.Host || place == $"{node.NodeKey}"
            || (node.Stored.IdSeed is { } seed && entry == $"{ListedNode.Shorten(NodeIdKey.Of(seed).Id)}@{KnownNode.Backup}"));

    private static bool IsReplaced(Machine other, Silo waiting) => !other.IsLeft
        || (other.Database is { Setbacks: > 0 } or { Place: > 0 }
            && (other == waiting.Machine || waiting.Connections.Exists(one => one.Remote == other)));

    /// <summary>Runs <c>bloom connect</c>.</summary>
    private void Connect(Silo silo, Func<Machine, bool> isWanted)
    {
        foreach (var other in nodes.Where(isWanted))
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
        : other.Running is { } silo && Reports(silo, ConditionKind.SealerWaits)
            && other.Database.Setbacks + waiting.Database.Setbacks > 0);

    private static bool Reports(Silo silo, ConditionKind kind) => silo.Conditions.Active.Any(one => one.Kind == kind);

    /// <summary>Runs <c>bloom resume</c>, and before it the <c>bloom lost</c> that the node demands.</summary>
    private static void Resume(Silo silo)
    {
        silo.Machine.Tell("IS RESUMED");
        foreach (var entry in silo.Votes.Recovery.Status.Awaited) silo.Begin(() => silo.Voting.DeclareLost(entry));
        silo.Begin(silo.Voting.Resume);
    }
}
