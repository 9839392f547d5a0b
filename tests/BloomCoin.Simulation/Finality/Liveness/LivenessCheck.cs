using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Nodes;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality.Liveness;

/// <summary>Checks the guarantee of spec/finality 2.4 while a <see cref="Cartel"/> never stops lying.</summary>
internal sealed class LivenessCheck(World world, Links links, List<Machine> nodes, Payers payers, Tactics tactics)
{
    /// <summary>The block times within which a payment must be final: beside the liars, and a minute after they have gone.</summary>
    public const int BesideLiars = 20, WithoutLiars = 5;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(0.1);

    private readonly NetworkDefinition _network = nodes[0].File;
    private readonly List<(string Name, TimeSpan Since, Predicate<Machine> IsDone)> _open = [];
    private string? _late;

    /// <summary>The longest time until a payment or the amendment was final at all honest sealers.</summary>
    public TimeSpan Slowest { get; private set; }

    private bool IsImprovised => tactics == Tactics.Improvised;

    private List<Machine> Honest => nodes.FindAll(node => !node.IsLiar && _network.Sealers.Contains(node.Key.Address));

    /// <summary>Returns what was not final in time, or which node has stored a flood of blocks; null if all went well.</summary>
    public string? Run()
    {
        var (list, slowest) = (SealerList.At(_network, 1)!, world.Pick([0.02, 0.2]));
        var chosen = tactics != Tactics.All ? tactics : (Tactics)(world.Random.Next() | world.Random.Next()) & Tactics.All;
        var cartel = new Cartel(world, links, nodes[..list.MayLie], nodes[list.MayLie..list.Sealers.Count], chosen);
        links.Delay = (_, _, _) => world.Between(slowest / 2, slowest);
        cartel.Begin();
        var improvisers = nodes[..(IsImprovised ? list.MayLie : 0)]
            .ConvertAll(liar => new Improviser(world, liar, nodes[list.MayLie..], payers));
        Pass(TimeSpan.FromSeconds(15), BesideLiars);   // the sealers try their peers first
        Pay(count: 20, BesideLiars);
        if (world.Chance(0.5)) VoteOut(list);
        cartel.Leave();
        improvisers.ForEach(liar => liar.Leave());
        Pass(TimeSpan.FromMinutes(1), BesideLiars);
        Pay(count: 5, WithoutLiars);
        return _late ?? FindFlood(list);
    }

    /// <summary>Each sealer can vote for other twins and build on others, so the bound grows with their number.</summary>
    private string? FindFlood(SealerList list) => (
        from node in Honest
        from same in node.Database.State.Arrivals.CountBy(block => (block.Height, block.Stored.Block.Sealer))
        where same.Value > 3 * list.Sealers.Count
        select $"{node.Name} has stored {same.Value} blocks of one key at height {same.Key.Height}").FirstOrDefault();

    private void Pay(int count, int blockTimes)
    {
        for (var i = 0; i < count && _late is null; i++)
        {
            var entry = world.Pick(IsImprovised ? nodes.FindAll(node => !node.IsLiar) : Honest);
            var payment = IsImprovised && world.Chance(0.5) ? payers.PayLong(entry) : payers.PayNew(entry);
            _open.Add(($"{payment.Id}", world.Time.Elapsed, node => Payers.IsFinal(payment, node)));
            Pass(world.Between(0, world.Pick([_network.BusyBlockTime.TotalSeconds, 12])), blockTimes);
        }

        Finish(blockTimes);
    }

    private void VoteOut(SealerList list)
    {
        var change = new NetworkChange { Sealers = Honest.ConvertAll(node => node.Key.Address), Quorum = (Honest.Count / 2) + 1 };
        var amendment = new Amendment(nodes[0].Genesis, list.Hash, (uint)world.Time.GetUtcNow().AddDays(1).ToUnixTimeSeconds(), change);
        world.Story?.Tell("", "THE HONEST SEALERS APPROVE the removal of the liars");
        foreach (var silo in Honest.Select(node => node.Running!)) silo.Approve(amendment);
        _open.Add(("the removal of the liars", world.Time.Elapsed, node => node.Database.State.Amendments.Count > 0));
        Finish(BesideLiars);
    }

    private void Finish(int blockTimes)
    {
        while (_open.Count > 0 && _late is null) Pass(PollInterval, blockTimes);
    }

    private void Pass(TimeSpan duration, int blockTimes)
    {
        for (var end = world.Time.Elapsed + duration; world.Time.Elapsed < end && _late is null;)
        {
            world.Time.RunUntil(() => false, world.Time.Elapsed + PollInterval);
            if (_open is not [var (name, since, _), ..]) continue;
            var age = world.Time.Elapsed - since;
            if (age > Slowest) Slowest = age;
            if (age.TotalSeconds > blockTimes * _network.BlockTime)
                _late = Invariant($"after {blockTimes} block times, {name} is not final");
            _open.RemoveAll(one => Honest.TrueForAll(one.IsDone));
        }
    }
}
