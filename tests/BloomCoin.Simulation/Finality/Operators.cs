using System.Text;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Nodes;

namespace BloomCoin.Simulation.Finality;

/// <summary>The people who run the nodes. They propose and approve amendments, copy files, and upgrade.</summary>
internal sealed class Operators(FinalitySetting setting, World world, SealerFiles files, List<Machine> nodes, Troubles troubles)
{
    /// <summary>The time in which a file with <c>parent</c> reaches all nodes.</summary>
    public static readonly TimeSpan Delivery = TimeSpan.FromSeconds(10);

    /// <summary>The seconds until the end of an amendment that outlasts the schedule.</summary>
    private const int Day = 86_400;

    /// <summary>The approvals that nodes have acknowledged.</summary>
    private readonly List<(Amendment Amendment, Machine Node, int Setbacks)> _approvals = [];

    /// <summary>Whether a file or a node has an amendment whose proof no remaining node has, so that all need the export.</summary>
    public bool IsProofLost => nodes.SelectMany(node => AmendmentRules.Complete(node.File, node.Database.State.Amendments).Changes)
        .Any(entry => entry.Parent is { } stop && !Left.Exists(node => node.Database.State.Amendments.Any(proof => proof.Block == stop)));

    private List<Machine> Left => nodes.FindAll(node => node.IsLeft);

    /// <summary>The running silo with the highest final block.</summary>
    private Silo Foremost => Left.Select(node => node.Running).OfType<Silo>().MaxBy(silo => silo.Database.State.FinalHeight)!;

    /// <summary>
    /// Proposes the planned changes, some of them at the same time, and approves all proposals as long as the faults last.
    /// </summary>
    public void Begin()
    {
        var (time, haste) = (TimeSpan.Zero, world.Pick([0.3, 1, 4]));
        foreach (var change in files.Planned)
        {
            time += world.Chance(0.3) ? TimeSpan.Zero : world.Between(0, 12);
            troubles.Later(time, () => Propose(change));
            if (setting.Has(Faults.Entries) && change == files.Planned[0]) troubles.Later(time + world.Between(0, haste), AddEntry);
        }

        foreach (var node in nodes) troubles.Often(0, haste, () => ApproveNext(node));
        if (setting.IsCombined) troubles.Often(0, 8, () => GiveExport(world.Pick(Left)));
    }

    /// <summary>Gives a node the export of the running node with the most amendments, if that has more than its file.</summary>
    public void GiveExport(Machine node)
    {
        var newest = nodes.Select(one => one.Running?.Parameters.Definition).MaxBy(network => network?.Changes.Count);
        if (newest?.Changes.Count > node.File.Changes.Count) node.Redefine(Export(newest));
    }

    /// <summary>Describes nodes that differ by their amendments, or an approved one that still waits; null if there is neither.</summary>
    public string? FindOpen()
    {
        var running = Left.Select(node => node.Running).OfType<Silo>().ToList();
        if (!setting.Has(Faults.Amendments) || running is not [var first, ..]) return null;
        if (running.DistinctBy(silo => silo.Parameters.Definition!.ToJson()).Count() > 1) return "the nodes have different definitions";
        if (running.Where(silo => silo.Amending is not null).DistinctBy(silo => silo.Parameters.Definition!.Amendments.Count).Count() > 1)
            return "the nodes have different proofs";

        // A rival, an entry or parent changes the list.
        var list = AmendmentRules.FindList(first.Parameters.Definition)!;
        return (
            from one in _approvals
            where one.Amendment.Replaces == list.Hash && one.Amendment.End > World.Start.ToUnixTimeSeconds() + (Day / 2)
            where one.Node.IsLeft && one.Node.Database.Setbacks == one.Setbacks
            group one.Node.Key.Address by one.Amendment.Id into keys
            where list.IsQuorum(keys.Distinct())
            select $"{keys.Key} has the approvals of a quorum, and is not adopted").FirstOrDefault();
    }

    /// <summary>
    /// Gives all nodes one file: the export of the foremost one if the entry has come into force, and else one without it.
    /// </summary>
    public void RemoveEntry()
    {
        var (own, proofs) = (Foremost.Parameters.Definition!, Foremost.Parameters.Proofs);
        var without = AmendmentRules.Complete(files[0], proofs);
        var isInForce = own.Changes is [{ Parent: null } entry, ..] && entry.Height <= Foremost.Database.State.FinalHeight
            && own.Amendments.Count >= without.Amendments.Count;
        var file = isInForce ? Export(own) : world.Pick([files[0], Export(without)]);
        world.Story?.Tell("", "THE OPERATORS agree on one file");
        foreach (var node in Left) world.Time.Schedule(world.Between(0, 5), () => node.Redefine(file));
    }

    /// <summary>Restarts the votes after the highest final block, with all nodes. Returns the new term.</summary>
    public TermId WriteParent()
    {
        var (state, export) = (Foremost.Database.State, Export(Foremost.Parameters.Definition!));
        var parent = state.Best[state.FinalHeight];
        var restart = new SealerChange(parent.Height + 1, [.. Left.Select(node => node.Key.Address)])
        {
            Quorum = NetworkDefinition.SmallestQuorum(Left.Count),
            Parent = parent.Hash,
        };
        world.Story?.Tell("", $"THE OPERATORS name block {parent.Height}, {parent.Hash}, as parent");

        // The earlier entries must allow the blocks up to the parent, under whichever files they were sealed.
        var history = !setting.Has(Faults.LateFiles | Faults.Entries) ? export.Changes.Where(entry => entry.Height <= parent.Height)
            : parent.Chain.Skip(1).Select(
                block => new SealerChange(block.Height, [block.Stored.Block.Sealer])
                {
                    Quorum = 1,
                    Reward = export.RewardAt(block.Height),
                });
        var file = export with { Changes = [.. history, restart] };
        foreach (var node in Left) world.Time.Schedule(world.Between(0, Delivery.TotalSeconds), () => node.Redefine(file));
        return TermId.Of(SealerSchedule.Of(file).Restarts[^1]);
    }

    private static NetworkDefinition Export(NetworkDefinition network) => NetworkDefinition.Parse(Encoding.UTF8.GetBytes(network.ToJson()));

    private void Propose(NetworkChange change)
    {
        if (nodes.FindAll(node => node.Running?.Amending?.GetView() is { Obstacle: null }) is not { Count: > 0 } able)
        {
            troubles.Later(TimeSpan.FromSeconds(1), () => Propose(change));
            return;
        }

        var node = world.Pick(able);
        var list = AmendmentRules.FindList(node.Running!.Parameters.Definition)!;
        var end = world.Time.GetUtcNow().ToUnixTimeSeconds() + (world.Chance(0.2) ? world.Random.Next(1, 8) : Day);
        var amendment = new Amendment(node.Genesis, list.Hash, (uint)end, change);
        node.Tell($"PROPOSES {amendment.Id}: {change.Quorum} of {string.Join(" ", change.Sealers ?? [])}, reward {change.Reward}"
            + (change.MakesPublic ? ", public" : change.Members is { } members ? $", members {string.Join(" ", members)}" : ""));
        Approve(node, amendment);
    }

    private void ApproveNext(Machine node)
    {
        if (node.Running?.Amending?.GetView() is not { Obstacle: null } view) return;
        if (view.Open.Where(open => !open.Keys.Contains(node.Key.Address)).ToList() is { Count: > 0 } waiting)
            Approve(node, world.Pick(waiting).Amendment);
    }

    private void Approve(Machine node, Amendment amendment)
    {
        var (silo, setbacks) = (node.Running!, node.Database.Setbacks);
        silo.Begin(async () =>
        {
            var report = await silo.Amending!.Approve(amendment);
            world.Story?.Tell(silo.Process.Name, $"approves {report.Proposal?.Amendment.Id}{report.Refusal}");
            if (report.Proposal is { } approved) _approvals.Add((approved.Amendment, node, setbacks));
        });
    }

    /// <summary>Gives some nodes the first file with an entry for one of the next heights, and restarts some of those.</summary>
    private void AddEntry()
    {
        var (list, tip) = (world.Pick([.. files.Lists]), nodes.Max(node => node.Database.State.Tip?.Height ?? 0));
        var file = files[0] with { Changes = [new SealerChange(tip + world.Random.Next(2, 6), list.Sealers) { Quorum = list.Quorum }] };
        var (share, spread) = (world.Pick([0.3, 0.7, 1]), world.Pick([1, 5, 20]));
        foreach (var node in nodes.Where(_ => world.Chance(share)))
        {
            troubles.Later(world.Between(0, spread), () =>
            {
                node.Redefine(file);
                if (world.Chance(0.3)) node.Crash(TimeSpan.Zero);
            });
        }
    }
}
