using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Votes;
using BloomCoin.Simulation.Finality.Nodes;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality;

/// <summary>Inflicts the faults of a schedule at random times, but never more of them than the node promises to survive.</summary>
internal sealed class Troubles(FinalitySetting setting, World world, Links links, SealerFiles files, List<Machine> nodes)
{
    /// <summary>The time until which the links stay as they are.</summary>
    private TimeSpan _steadyUntil;

    public bool IsOver { get; private set; }

    public void Begin()
    {
        links.Delay = (_, _, kind) => GetDelay(kind);
        if (setting.Has(Faults.Links)) DisturbLinks();
        if (setting.Has(Faults.Restarts)) Restart();
        if (setting.Has(Faults.Crashes)) Strike(4, node => node.Crash(world.Between(0, 6)));
        if (setting.Has(Faults.Pauses)) Strike(6, node => node.Pause(world.Between(0, world.Pick([1, 10])), world.Chance(0.6)));
        if (setting.Has(Faults.Stores)) DisturbStores();
        if (setting.Has(Faults.Agents)) DisturbAgents();
        if (setting.Has(Faults.Forgetting)) SetStoresBack();
        if (setting.Has(Faults.Clocks)) SetClocks();
        if (setting.Has(Faults.Amendments) && !setting.IsCalm) DisturbAmendments();
        if (setting.Has(Faults.Drops)) Often(0, 6, () => links.DropRate = world.Pick([0, 0.05, 0.3, 0.8]));
        if (setting.Has(Faults.Clones)) Clone();
        nodes.FindLast(node => node.HasTwin)?.Crash(world.Between(0, 20));
        foreach (var node in nodes)
        {
            var arrival = TimeSpan.Zero;
            foreach (var file in files.Skip(setting.Has(Faults.LateFiles) ? 1 : 2))
                Later(arrival += world.Between(0, world.Pick([1, 10, 40])), () => node.Redefine(file));
        }
    }

    /// <summary>Ends the faults. In every other schedule as many sealers as may fail stop for good, the liars first.</summary>
    public void End()
    {
        world.Story?.Tell("", "THE FAULTS END");
        (IsOver, links.DropRate, links.Delay) = (true, 0, (_, _, kind) => GetDelay(kind));
        var gone = new List<Hash256>();
        var isBare = !setting.Has(Faults.Forgetting | Faults.Twins) && !setting.IsCalm && world.Chance(0.5);
        foreach (var node in nodes[..^1].OrderBy(node => !node.IsLiar).ThenBy(_ => world.Random.Next()))
        {
            var mayFail = isBare && files.Tolerate(gone.Append(node.Key.Address), list => list.MayFail)
                && gone.Append(node.Key.Address).Count(files[0].Sealers.Contains) * 2 < files[0].Sealers.Count;   // also without votes
            if (!mayFail && !(setting.Has(Faults.LostSealers) && gone.Count <= files.Lists.First().MayFail)) continue;
            gone.Add(node.Key.Address);
            node.Crash(TimeSpan.MaxValue);
        }

        foreach (var node in nodes)
        {
            (node.Database.FailureRate, node.Database.DownUntil, node.ClockError) = (0, TimeSpan.Zero, TimeSpan.Zero);
            if (setting.Has(Faults.Agents)) node.AgentFailureRate = 0;
            if (setting.Has(Faults.Changes)) node.Redefine(files[^1]);
        }
    }

    /// <summary>Does something at random intervals, as long as the faults last.</summary>
    public void Often(double least, double most, Action action) => Later(world.Between(least, most), () =>
    {
        action();
        Often(least, most, action);
    });

    /// <summary>Does something after a time, unless the faults have ended.</summary>
    public void Later(TimeSpan after, Action action) => world.Time.Schedule(after, () =>
    {
        if (!IsOver) action();
    });

    /// <summary>Lets a fault strike random nodes, each time at an await.</summary>
    private void Strike(double longestInterval, Action<Machine> fault) => Often(0, longestInterval, () =>
    {
        var node = world.Pick(nodes);
        node.Trap(() =>
        {
            if (!IsOver) fault(node);
        });
    });

    private TimeSpan GetDelay(VoteKind? kind) =>
        kind is not null && setting.Has(Faults.SlowVotes) ? world.Between(4, 5) : world.Between(0.005, 0.1);

    /// <summary>Draws new links every few seconds: a partition, and how often each kind of message is late or lost.</summary>
    private void DisturbLinks() => Often(0.2, world.Pick([3, 12]), () =>
    {
        var parts = world.Pick([1, 2, 2, 3]);
        if (world.Time.Elapsed >= _steadyUntil) Divide(nodes.ConvertAll(_ => world.Random.Next(parts)), isClean: false);
    });

    private void Divide(List<int> sides, bool isClean)
    {
        double[] losses = isClean ? [0, 0, 0] : [world.Pick([0, 0, 0.1]), world.Pick([0, 0, 0.3]), world.Pick([0, 0.3, 0.9])];
        var late = isClean ? 0 : world.Pick([0, 0.1, 0.5]);
        var groups = nodes.GroupBy(node => sides[node.Number], node => node.Name).Select(names => string.Concat(names));
        world.Story?.Tell("", Invariant(
            $"LINKS {string.Join(" | ", groups)}; late {late:P0}; lost {losses[0]:P0}, prepares {losses[1]:P0}, commits {losses[2]:P0}"));
        links.Delay = (from, to, kind) =>
            (sides[from] != sides[to] && !nodes[from].IsLiar && !nodes[to].IsLiar) || world.Chance(losses[(int?)kind ?? 0])
                ? null
                : GetDelay(kind) + (world.Chance(late) ? world.Between(0, 6) : TimeSpan.Zero);
    }

    /// <summary>Restarts one node after the other. Each is down until the next one's turn.</summary>
    private void Restart()
    {
        var (next, down) = (world.Random.Next(nodes.Count), world.Between(3, 12));
        Often(down.TotalSeconds, down.TotalSeconds, () => nodes[next++ % nodes.Count].Crash(down - TimeSpan.FromSeconds(1)));
    }

    /// <summary>Lets nodes that are no sealers yet join late, and others crash soon after they have got a stop block.</summary>
    private void DisturbAmendments()
    {
        // If all of them are late, only the first sealers have the stop block.
        var share = setting.IsCombined ? world.Pick([0.3, 1]) : 0.3;
        foreach (var node in nodes.Where(node => !files[0].MaySeal(node.Key.Address) && world.Chance(share)))
            node.Crash(world.Between(10, 35));
        links.OnTip += silo =>
        {
            if (IsOver || silo.Database.State.Tip?.Stored.Block.Header.Nonce != Proposal.CarrierNonce) return;
            if (!world.Chance(0.3)) return;
            silo.Process.Trap(world.Random.Next(100), () =>
            {
                if (!IsOver) silo.Machine.Crash(world.Between(0, 3));
            });
        };
    }

    /// <summary>Lets the nodes that are no sealers yet start late, each on the newest backup of the first sealer.</summary>
    private void Clone()
    {
        foreach (var node in nodes[..^1].Where(node => !files[0].MaySeal(node.Key.Address)))
        {
            var start = world.Between(1, 15);
            node.Crash(start);
            Later(start, () =>
            {
                if (node.Database.Writes > 0 || nodes[0].Database.State.Finality is null || !node.IsLeft) return;
                node.Tell($"IS FILLED from a backup of {nodes[0].Name}");
                node.Crash(TimeSpan.Zero);
                node.Database.FillFrom(nodes[0].Database);
                node.Redefine(nodes[0].File);
            });
        }
    }

    private void DisturbStores() => Often(0, 4, () =>
    {
        var (node, rate, down) = (world.Pick(nodes), world.Pick([0, 0.02, 0.2]), world.Pick([0, 0, 0.2, 3]));
        (node.Database.FailureRate, node.Database.DownUntil) = (rate, world.Time.Elapsed + TimeSpan.FromSeconds(down));
        node.Tell(Invariant($"ITS DATABASE is down for {down} s, and then fails in {rate:P0} of the calls"));
    });

    private void DisturbAgents()
    {
        foreach (var node in nodes) node.AgentFailureRate = 0;
        Often(0, 3, () =>
        {
            var node = world.Pick(nodes);
            node.AgentFailureRate = world.Pick([0, 0.1, 0.5, 1]);
        });
    }

    /// <summary>Lets clocks jump. Only one is ever ahead: a quorum with wrong clocks makes a block of their date final.</summary>
    private void SetClocks()
    {
        var fast = setting.IsCombined && files.Lists.Any(list => list.Quorum == 1) ? null : world.Pick(nodes[..^1]);
        var willing = nodes.Where(node => node.IsLiar || node == fast).Select(node => node.Key.Address);   // liars vote for any date
        if (files.Lists.Any(list => list.Quorum > 1 && list.IsQuorum(willing))) fast = null;
        Often(1, 10, () =>
        {
            var node = fast is not null && world.Chance(0.6) ? fast : world.Pick(nodes);
            var seconds = world.Pick([20, 300, 3_600]) * (node == fast && world.Chance(0.7) ? 1 : -1);
            node.ClockError = TimeSpan.FromSeconds(seconds);
            node.Tell($"ITS CLOCK is wrong by {seconds} s");

            // A sealer that starts with a wrong clock sees no jump. If it is a quorum by itself, nothing stops it.
            if (files.Lists.All(list => list.Quorum > 1) && world.Chance(0.3)) node.Crash(TimeSpan.Zero);
            Later(world.Between(0.5, 8), () =>
            {
                node.ClockError = TimeSpan.Zero;
                node.Tell("ITS CLOCK is right");
            });
        });
    }

    /// <summary>Sets one database after the other back, but no more at a time than the other sealers can do without.</summary>
    private void SetStoresBack()
    {
        var since = new Dictionary<Machine, int>();
        foreach (var node in nodes.Where(_ => world.Chance(0.3))) node.ClockError = world.Between(10, 14);
        Strike(1.5, node =>
        {
            var forgetful = nodes.Where(one => one == node || (since.TryGetValue(one, out var height) && !HasRecovered(one, height)));
            var isAhead = nodes[..^1].Exists(one => one.Database.State.FinalHeight < node.Database.State.FinalHeight);
            if (world.Chance(0.9) && !isAhead) return;
            if (!files.Tolerate(forgetful.Select(one => one.Key.Address), list => Math.Max(1, list.MayFail))) return;

            // If only liars remember a final block, no rule can bring it back (spec/finality 4).
            var honest = nodes.FindAll(one => one != node && !one.IsFaulty);
            if (files.Lists.Any(list => list.Contains(node.Key.Address) && !honest.Exists(one => list.Contains(one.Key.Address)))) return;
            since[node] = nodes.Max(one => one.Database.State.Tip?.Height ?? 0);
            SetBack(node);
        });

        static bool HasRecovered(Machine node, int height) => node.Database.State.FinalHeight > height && node.Stored.Wait is null;
    }

    private void SetBack(Machine node)
    {
        var (database, fault) = (node.Database, world.Pick([.. Enum.GetValues<Faults>().Where(IsChosen)]));
        var lowest = nodes[..^1].Min(one => one.Database.State.FinalHeight);

        // The genesis block stays. A sealer's database keeps its key, without which it is no better than an empty one.
        var most = database.CountWritesSince(state => state.Tip is not null
            && (!node.Seals || FinalityJson.Read(state.Finality, node.Genesis).Key == node.NodeKey));
        var isWorst = lowest < database.State.FinalHeight && world.Chance(0.7);
        if (most < 1) return;
        var writes = isWorst ? Math.Min(most, database.CountWritesAbove(lowest))
            : world.Random.Next(1, 1 + (fault == Faults.Failovers ? Math.Min(most, world.Pick([3, 20])) : most));
        var (what, crashes) = fault switch
        {
            Faults.Failovers => ("FAILS OVER", world.Chance(0.5)),
            Faults.Copies => ("IS AN OLD COPY", true),
            _ => ("IS RESTORED", true),
        };
        node.Tell($"ITS DATABASE {what}, and lacks {writes} writes");
        database.GoBack(writes, isMarked: fault == Faults.Restores);
        if (setting.IsCombined && fault != Faults.Failovers) node.Redefine(world.Pick(node.Files));
        if (!setting.KeepsPlace) database.Place++;
        database.DownUntil = world.Time.Elapsed + world.Between(0, world.Pick([0.01, 3]));
        if (crashes) node.Crash(world.Between(0, 3));
        if (!isWorst) return;

        // The worst case: the node has lost just what others lack too, and meets only these.
        Divide(nodes.ConvertAll(one => one == node || one.Database.State.FinalHeight == lowest ? 0 : 1), isClean: true);
        _steadyUntil = world.Time.Elapsed + world.Between(5, 15);

        bool IsChosen(Faults one) => one is Faults.Restores or Faults.Failovers or Faults.Copies && setting.Has(one);
    }
}
