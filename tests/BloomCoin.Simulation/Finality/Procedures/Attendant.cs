using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>Lets time pass and payments come, and meanwhile does what the status of a waiting sealer advises.</summary>
internal sealed class Attendant(Sites sites, FaultModel model, World world)
{
    /// <summary>The time in which a node has started.</summary>
    public static readonly TimeSpan StartTime = TimeSpan.FromSeconds(1.2);

    /// <summary>The time in which a wait ends if nothing holds it up: for the chains of others, and for a new final block.</summary>
    private static readonly TimeSpan WaitForChains = VoteMemory.LongestRedial + TimeSpan.FromSeconds(4),
        WaitForBlock = TimeSpan.FromSeconds(25);

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(0.5);

    /// <summary>Why payments have not resumed although the network was whole; null if they always have.</summary>
    public string? Stuck { get; private set; }

    public bool HasFailed => Stuck is not null || world.Fault is not null;

    /// <summary>Spends one coin differently at each node, and gives the sealers time to make one of these payments final.</summary>
    public void PayRivals(bool isHurried = false)
    {
        Pass(StartTime);
        var (rivals, sealers) = (sites.Payers.PayRivals(Machines()), sites.Sealers.FindAll(site => site.RunsWithKey));
        var longest = isHurried ? world.Between(0, 6)
            : sealers.Count < sites.File.Quorum || sealers.TrueForAll(site => site.Votes) ? Sites.MeetingTime
            : sites.Sealers.Count == sites.File.Quorum ? WaitForChains
            : WaitForBlock;
        Pass(longest, () => sealers.TrueForAll(site => site.Votes && rivals.Exists(payment => Payers.IsFinal(payment, site.Node))));
        Pass(Tick);
    }

    /// <summary>Expects that all sealers vote, and that a new payment becomes final at all nodes that run.</summary>
    public void PayEverywhere()
    {
        Expect("all sealers vote", () => sites.Sealers.TrueForAll(site => site.Votes));
        var payment = sites.Payers.PayNew(sites.Holder.Node);
        Expect($"{payment.Id} is final at all nodes", () => Machines().TrueForAll(node => Payers.IsFinal(payment, node)));
    }

    /// <summary>Waits for something that must happen on a whole network.</summary>
    public void Expect(string what, Func<bool> isReached)
    {
        if (Pass(NodeSchedule.LongestRecovery, isReached) || HasFailed) return;
        var conditions = sites.Sealers.SelectMany(site => site.Node.Running?.Conditions.Active ?? []);
        Stuck = $"it does not happen that {what}: {string.Join(" ", conditions.Select(condition => condition.Text))}";
        world.Story?.Tell("FAILED", Stuck);
    }

    /// <summary>Lets time pass, and returns whether a condition has ended that early.</summary>
    public bool Pass(TimeSpan longest, Func<bool>? isReached = null)
    {
        for (var end = world.Time.Elapsed + longest; !HasFailed && world.Time.Elapsed < end;)
        {
            sites.Observe();
            world.Time.RunUntil(() => world.Fault is not null, world.Time.Elapsed + Tick < end ? world.Time.Elapsed + Tick : end);
            foreach (var site in sites.Sealers.Where(site => site.RunsWithKey))
            {
                if (site.Votes) model.Examine(site);
                else if (site.Node.Running is { } silo && sites.Sealers.Count == sites.File.Quorum) Attend(site, silo);
            }

            if (isReached?.Invoke() == true) return true;
        }

        return false;
    }

    private List<Machine> Machines() => sites.Running.ConvertAll(site => site.Node);

    /// <summary>
    /// Runs <c>bloom connect</c> for awaited nodes that run, and <c>bloom lost</c> for lost machines and replaced databases. A node that is
    /// only stopped or cut off is never declared lost.
    /// </summary>
    private void Attend(Site site, Silo silo)
    {
        if (silo.Votes.Recovery.Status is not { Standing: Standing.Waits } status) return;
        foreach (var entry in status.Awaited)
        {
            var named = sites.All.SelectMany(other => other.Stores).Where(store => store.Names.Contains(entry.Split('@')[0])).ToList();
            var living = named.Where(store => !store.IsGone && store.Site != site).Select(store => store.Site).ToList();
            Connect(site, silo, living);
            if (!AreHeard(site, living) || !named.Exists(store => store.IsGone)) continue;
            site.Node.Tell($"IS TOLD that {entry} is lost");
            site.Store.Lost.UnionWith(named.Where(store => store.IsGone));
            silo.Begin(() => silo.Voting.DeclareLost(entry));
        }

        if (status.NeedsResume && site.MayHaveForgotten) Resume(site, silo);   // after a mere crash, a wait must end by itself
    }

    /// <summary>Connects an only sealer to all machines that are not lost, and runs <c>bloom resume</c> when all are heard.</summary>
    private void Resume(Site site, Silo silo)
    {
        var living = sites.All.FindAll(other => other != site && !other.IsLost);
        Connect(site, silo, living);
        if (!AreHeard(site, living) || silo.Votes.Recovery.Status.Nodes.Count > 0) return;
        site.Node.Tell("IS RESUMED");
        site.Store.Lost.UnionWith(sites.All.SelectMany(other => other.Stores).Where(store => store.IsGone));
        site.Startup.IsResumed = true;
        silo.Begin(silo.Voting.Resume);
    }

    private void Connect(Site site, Silo silo, List<Site> others)
    {
        foreach (var other in others.Except(sites.FindInReach(site)).Where(other => sites.FindConnectedTime(site, other) is null))
        {
            if (other.Node.Running is { } peer && sites.AreLinked(site, other)) Connection.Open(silo.Gateways[0], peer.Gateways[0]);
        }
    }

    private bool AreHeard(Site site, List<Site> others) =>
        others.TrueForAll(other => sites.FindConnectedTime(site, other) >= Sites.MeetingTime);
}
