using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Peers;
using BloomCoin.Peering.Limits;
using CsCheck;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Reputation;

/// <summary>spec/wire-protocol 6 and 9: the connections of an address have one message budget, however many gateways they use.</summary>
public sealed class BudgetLedgerTests
{
    private const byte Phase = 0x30;
    private const int PerMinute = 60;

    private readonly FakeTimeProvider _time = new();
    private readonly HashSet<SiloAddress> _dead = [];
    private readonly BudgetLedger _ledger;

    public BudgetLedgerTests() => _ledger = new BudgetLedger(_dead.Contains, _time);

    [Fact]
    public void A_gateway_that_asks_again_whenever_its_lease_runs_out_gets_all_of_it()
    {
        var (all, lease) = (0, 0);
        while ((lease = Lease(0, spent: lease)) > 0) all += lease;
        Assert.Equal(PerMinute, all);
    }

    [Fact]   // a peer that moves to another gateway is answered at once, even if the first gateway still has a lease
    public void Another_gateway_always_finds_something() =>
        Assert.All(Enumerable.Range(0, 10), gateway => Assert.NotEqual(0, Lease(gateway)));

    [Fact]
    public void What_was_given_back_is_free_for_others()
    {
        Lease(0);
        _ledger.End(Gateway(0), [new SpentBudget(Phase, PerMinute, 20)]);
        Assert.Equal(10, Lease(1));   // a quarter of 40
    }

    [Fact]
    public void The_lease_of_a_dead_gateway_ends_at_once_and_counts_as_spent()
    {
        Assert.Equal(15, Lease(0));
        _dead.Add(Gateway(0));
        Assert.Equal(12, Lease(1));   // a quarter of 45
        _time.Advance(TimeSpan.FromSeconds(15));
        Assert.Equal(15, Lease(1));
    }

    [Fact]
    public void A_gateway_that_is_silent_holds_nothing_for_long()
    {
        Lease(0);
        _time.Advance(BudgetLedger.LeaseLength);
        Lease(1);
        _time.Advance(TimeSpan.FromSeconds(15));
        Assert.Equal(15, Lease(1));
    }

    // Gateways lease, accept messages, renew and die at random. Together they never accept more than one shared bucket allows.
    [Fact]
    public void All_gateways_together_take_no_more_than_one_bucket_whoever_of_them_dies() =>
        Gen.Select(Gen.Int[0, 4], Gen.Int[0, 7], Gen.Int[0, 40]).Array[1, 200].Seeded().Sample(steps =>
        {
            var time = new FakeTimeProvider();
            var dead = new HashSet<SiloAddress>();
            var ledger = new BudgetLedger(dead.Contains, time);
            var gateways = Enumerable.Range(0, 5).Select(number => (Silo: Gateway(number), Budget: new LeasedBudget(PerMinute, time))).ToArray();
            var (start, taken) = (time.GetTimestamp(), 0);
            foreach (var (number, what, amount) in steps)
            {
                var (silo, budget) = gateways[number];
                if (what == 0) time.Advance(TimeSpan.FromSeconds(amount));
                else if (what == 1) Die();
                else if (what < 5) budget.Renew(ledger.Lease(silo, [new SpentBudget(Phase, PerMinute, budget.Report())])[0].Count);
                else taken += Enumerable.Range(0, amount).Count(_ => budget.TryTake());

                Assert.InRange(taken, 0, (PerMinute * (1 + time.GetElapsedTime(start).TotalMinutes)) + 1e-9);   // for rounding

                void Die()
                {
                    dead.Add(silo);
                    gateways[number] = (Gateway(number, silo.Generation + 1), new LeasedBudget(PerMinute, time));
                }
            }
        });

    private int Lease(int gateway, int spent = 0) =>
        _ledger.Lease(Gateway(gateway), [new SpentBudget(Phase, PerMinute, spent)])[0].Count;

    private static SiloAddress Gateway(int number, int generation = 1) => SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 11111 + number), generation);
}
