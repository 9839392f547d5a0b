using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Peers;

namespace BloomCoin.Grains.Tests.Gateways;

/// <summary>Two sealers follow their plans. Each is one process, or a cluster behind a balancer that may favour one gateway.</summary>
public sealed class LinkPlannerTests
{
    private const string Target = "balancer:1";
    private static readonly IPEndPoint Address = new(IPAddress.Loopback, 1);

    [Fact]
    public void Two_or_three_gateways_stay_linked_and_the_loss_of_any_gateway_is_made_up_for()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var sealers = new TwoSealers(new Random(seed));
            for (var losses = 0; losses < 4; losses++)
            {
                Assert.True(sealers.Settle(), $"the links of seed {seed} keep changing");
                Assert.InRange(sealers.Links.Count, 1, 4);
                foreach (var side in (int[])[0, 1])
                {
                    // Only the node that dials can spread the links over its gateways.
                    var least = sealers.Dials[side] ? Math.Min(2, sealers.Gateways[side].Count) : 1;
                    Assert.InRange(sealers.Links.DistinctBy(link => link.Ends[side]).Count(), least, 3);
                }

                sealers.ReplaceGateway();
            }
        }
    }

    [Fact]
    public void A_new_link_replaces_no_other_and_is_not_closed_for_others_that_may_be_dead()
    {
        SealerLink[][] gateways = [[Dialled()], [Dialled()], [Dialled() with { IsProven = false }]];
        Assert.All(Enumerable.Range(0, 3), reader => Assert.Empty(LinkPlanner.Plan(gateways, reader).Surplus));
        Array.Reverse(gateways);
        Assert.All(Enumerable.Range(0, 3), reader => Assert.Empty(LinkPlanner.Plan(gateways, reader).Surplus));
    }

    [Fact]
    public void One_process_keeps_two_of_the_addresses_that_it_has_found_and_every_configured_one()
    {
        SealerLink[] found = [.. Enumerable.Range(0, 8).Select(_ => Dialled() with { Target = null })];
        var plan = LinkPlanner.Plan([found], 0);
        Assert.Equal(found[2..].Select(link => link.Connection), plan.Surplus);
        Assert.Equal(["node"], plan.CoveredNodes);

        SealerLink[] configured = [.. Enumerable.Range(0, 3).Select(port => Dialled() with { Target = $"gateway:{port}" })];
        Assert.Equal(found.Select(link => link.Connection), LinkPlanner.Plan([[.. found, .. configured]], 0).Surplus);
    }

    [Fact]
    public void Links_to_two_nodes_with_one_key_do_not_replace_each_other() =>
        Assert.Empty(LinkPlanner.Plan([[Dialled()], [Dialled()], [Dialled() with { Node = "restarted" }]], 2).Surplus);

    [Fact]
    public void A_second_gateway_dials_a_sealer_that_only_the_search_of_one_gateway_has_found()
    {
        var found = Dialled() with { Target = null };
        Assert.Equal([Address], LinkPlanner.Plan([[found], []], 1).Wanted);
        Assert.Empty(LinkPlanner.Plan([[found], []], 0).Wanted);
        Assert.Empty(LinkPlanner.Plan([[found], [Dialled() with { Dialled = null, Target = null }], []], 2).Wanted);
    }

    private static SealerLink Dialled() => new(Guid.NewGuid(), default, "node", Address, Target, IsProven: true);

    /// <param name="Dialler">The side that has opened the link.</param>
    /// <param name="Ends">Its gateway on each side.</param>
    private sealed record Link(int Dialler, int[] Ends)
    {
        public Guid Id { get; } = Guid.NewGuid();
    }

    private sealed class TwoSealers(Random random)
    {
        private readonly bool _isSticky = random.Next(2) == 0;
        private int _added = 100;

        public List<int>[] Gateways { get; } = [[.. Enumerable.Range(0, random.Next(1, 9))], [.. Enumerable.Range(0, random.Next(1, 9))]];

        public bool[] Dials { get; } = [true, random.Next(3) > 0];

        public List<Link> Links { get; } = [];

        /// <summary>Runs rounds, in which one side or both at once follow their plans, until nothing changes.</summary>
        public bool Settle()
        {
            for (var round = 0; round < 100; round++)
            {
                var steps = new[] { PlanSteps(0), PlanSteps(1) };
                if (Array.TrueForAll(steps, some => some.Count == 0)) return true;
                var (idle, wasLinked) = (random.Next(3), Links.Count > 0);
                foreach (var step in steps.Where((_, side) => side != idle).SelectMany(some => some)) step();
                Assert.True(Links.Count > 0 || !wasLinked, "the sealers have closed all links");
            }

            return false;
        }

        public void ReplaceGateway()
        {
            var link = Links[random.Next(Links.Count)];
            var side = random.Next(2);
            Links.RemoveAll(other => other.Ends[side] == link.Ends[side]);
            Gateways[side].Remove(link.Ends[side]);
            Gateways[side].Add(_added++);
        }

        private List<Action> PlanSteps(int side)
        {
            var reports = Gateways[side].ConvertAll(gateway => Links.Where(link => link.Ends[side] == gateway).Select(link =>
                link.Dialler == side
                    ? new SealerLink(link.Id, default, "node", Address, Target, IsProven: true)
                    : new SealerLink(link.Id, default, "node", Dialled: null, Target: null, IsProven: true)).ToArray());
            List<Action> steps = [];
            foreach (var (index, gateway) in Gateways[side].Index())
            {
                var plan = LinkPlanner.Plan(reports, index);
                if (plan.Surplus.Length > 0) steps.Add(() => Links.RemoveAll(link => plan.Surplus.Contains(link.Id)));
                var isDialling = Dials[side] && Array.TrueForAll(reports[index], link => link.Dialled is null);
                if (isDialling && plan.CoveredTargets.Length == 0) steps.Add(() => Dial(side, gateway));
            }

            return steps;
        }

        private void Dial(int side, int gateway)
        {
            var others = Gateways[1 - side];
            var other = others[_isSticky ? 0 : random.Next(others.Count)];
            Links.Add(new Link(side, side == 0 ? [gateway, other] : [other, gateway]));
        }
    }
}
