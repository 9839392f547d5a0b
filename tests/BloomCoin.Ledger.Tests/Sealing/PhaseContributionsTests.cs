using BloomCoin.Abstractions;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Phases;
using CsCheck;
using Microsoft.Extensions.Time.Testing;
using static BloomCoin.Ledger.Tests.Support.Contributions;

namespace BloomCoin.Ledger.Tests.Sealing;

/// <summary>spec/wire-protocol 4.4: which contributions count, with which weight and for how long.</summary>
public sealed class PhaseContributionsTests
{
    private const double Quantum = 2 * Math.PI / Quantization.StepsPerTurn;

    private readonly FakeTimeProvider _time = new();
    private readonly PhaseContributions _held;

    public PhaseContributionsTests() => _held = new PhaseContributions(_time);

    [Fact]
    public void The_merge_of_one_contribution_is_that_contribution()
    {
        var phases = Around(1, 2);
        Put(1, phases);
        var merged = _held.Merge(7)!;
        Assert.Equal(phases, merged.Quantized.ToArray());
        Assert.Equal((7, 1), (merged.Height, merged.Contributors));
        Assert.Equal(OrderParameter.Of(phases).R, merged.Coherence, 1e-6);
    }

    [Fact]
    public void A_peers_newest_contribution_replaces_its_older_one()
    {
        Put(1, Around(0, 1));
        Put(2, Around(0.5, 1));
        Put(1, Around(0.5, 1));
        var merged = Merge();
        Assert.Equal(2, merged.Contributors);
        Assert.InRange(Distance(Around(0.5, 1), merged.Quantized), 0, Quantum);
    }

    [Fact]
    public void A_replay_changes_nothing()
    {
        Put(1, Around(0, 1));
        Put(2, Around(1, 2));
        var before = Merge();
        Put(2, Around(1, 2));
        Assert.Equal(before.Phases, Merge().Phases);
    }

    [Fact]   // phase_ttl
    public void A_contribution_counts_for_60_seconds()
    {
        Put(1, Around(0, 1));
        _time.Advance(TimeSpan.FromSeconds(30));
        Put(2, Around(2, 1));
        _time.Advance(TimeSpan.FromSeconds(29.9));
        Assert.Equal(2, Merge().Contributors);

        _time.Advance(TimeSpan.FromSeconds(0.1));
        var merged = Merge();
        Assert.Equal(1, merged.Contributors);
        Assert.InRange(Distance(Around(2, 1), merged.Quantized), 0, Quantum);

        _time.Advance(TimeSpan.FromSeconds(30));
        _held.Expire();
        Assert.Equal(0, _held.Count);
    }

    // Contributions without weight sum to zero, which must not be reported as a coherence of 1.
    [Fact]
    public void Incoherent_contributions_do_not_merge_to_a_coherent_result()
    {
        var phases = Around(0, 2 * Math.PI);
        _held.Put(new PhaseContribution(Of(1, phases, network: 0, coherence: 0)));
        _held.Put(new PhaseContribution(Of(2, phases, network: 0, coherence: 0)));
        Assert.InRange(Merge().Coherence, 0, 0.001);
    }

    [Fact]   // spec/networks 4.2, internals/scenarios 27
    public void Untrusted_peers_are_shown_but_not_merged()
    {
        for (var i = 0; i < 50; i++) Put((ulong)(1000 + i), new ushort[Oscillators.Count], network: 7);
        Assert.Null(_held.Merge(1));
        Assert.Equal((0, 50), (_held.Describe(1).Merged.Contributors, _held.Describe(1).Contributors.Length));

        Put(1, Around(1, 3));
        Assert.Equal(Around(1, 3), Merge().Quantized.ToArray());
        var round = _held.Describe(1);
        Assert.Equal((1, 51), (round.Merged.Contributors, round.Contributors.Length));
        Assert.Equal((0ul, 1.0), (round.Contributors[0].Network, round.Contributors[0].Share));   // first, although others are more coherent
        Assert.All(round.Contributors[1..], one => Assert.Equal((7ul, 0.0), (one.Network, one.Share)));
    }

    [Fact]
    public void Shares_are_the_weights_in_the_merge()
    {
        for (var i = 0; i < 20; i++) Put((ulong)i, Around(0.3, 1));
        Assert.All(_held.Describe(1).Contributors, one => Assert.Equal(1 / 20.0, one.Share, 1e-6));
    }

    [Fact]
    public void Above_4096_contributions_only_the_oldest_of_the_largest_network_are_evicted()
    {
        for (var i = 0; i < 100; i++) Put((ulong)i, Around(0, 1), network: (ulong)(100 + i));
        _held.Put(new PhaseContribution(Of(99_999, Around(0, 1))), "miner:0");
        for (var i = 0; i < 3 * PhaseContributions.MaxHeld; i++) Put((ulong)(1000 + i), Around(0, 1), network: 7);

        Assert.InRange(_held.Count, 1, PhaseContributions.MaxHeld);
        Assert.Equal(100, _held.Describe(1).Contributors.Length - _held.Describe(1).Contributors.Count(one => one.Network is 7 or 0));
        Assert.Equal(["miner:0"], _held.Miners);
    }

    [Theory, InlineData(200), InlineData(PhaseContributions.MaxHeld)]   // the search reads all contributions, so it must be rare
    public void Equally_large_networks_lose_many_of_their_oldest_contributions_at_once(int networks)
    {
        for (var i = 0; i <= PhaseContributions.MaxHeld; i++)
        {
            Put((ulong)i, Around(0, 1), network: (ulong)(1 + (i % networks)));
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        var left = _held.Count;
        Assert.Equal(PhaseContributions.MaxHeld - 255, left);
        _time.Advance(PhaseContributions.TimeToLive - TimeSpan.FromMilliseconds(left + 1));
        _held.Expire();
        Assert.Equal(left, _held.Count);
    }

    // Compares with a model that keeps a list and sums in double precision.
    [Fact]
    public void Any_sequence_of_contributions_and_pauses_merges_like_the_model() =>
        Gen.Select(Gen.ULong[0, 12], Gen.ULong[0, 1], Gen.Double[0, 6], Gen.Double[0, 5], Gen.Int[0, 12]).Array[1, 60]
            .Seeded().Sample(steps =>
            {
                var time = new FakeTimeProvider();
                var held = new PhaseContributions(time);
                var model = new Dictionary<ulong, (ulong Network, ushort[] Phases, float Coherence, TimeSpan At)>();
                var now = TimeSpan.Zero;
                foreach (var (peer, network, mean, spread, pause) in steps)
                {
                    var phases = Around(mean, spread);
                    var coherence = (float)OrderParameter.Of(phases).R;
                    held.Put(new PhaseContribution(Of(peer, phases, network, coherence)));
                    model[peer] = (network, phases, coherence, now);
                    time.Advance(TimeSpan.FromSeconds(pause));
                    now += TimeSpan.FromSeconds(pause);
                }

                held.Expire();
                var alive = model.Values.Where(one => now - one.At < PhaseContributions.TimeToLive).ToList();
                Assert.Equal(alive.Count, held.Count);
                var trusted = alive.Where(one => one.Network == 0).ToList();
                var expected = new CircularMerge();
                foreach (var one in trusted) expected.Add(one.Phases, one.Coherence);
                var merged = held.Merge(1);
                Assert.Equal(trusted.Count, merged?.Contributors ?? 0);
                if (merged is null) return;

                for (var j = 0; j < Oscillators.Count; j++)
                {
                    // If the sum nearly cancels out, rounding decides its direction.
                    var length = Math.Sqrt((expected.Cosines[j] * expected.Cosines[j]) + (expected.Sines[j] * expected.Sines[j]));
                    if (length < 0.01 * expected.Weight) continue;
                    var angle = Math.Atan2(expected.Sines[j], expected.Cosines[j]);
                    Assert.InRange(Math.Abs(Math.IEEERemainder(angle - Quantization.ToRadians(merged.Quantized[j]), 2 * Math.PI)), 0, 0.002);
                }
            }, iter: 500);

    private void Put(ulong peer, ushort[] phases, ulong network = 0) => _held.Put(new PhaseContribution(Of(peer, phases, network)));

    private MergedPhases Merge()
    {
        _held.Expire();
        return _held.Merge(1)!;
    }

    [Fact]   // phases that are spread evenly are valid, and weigh nothing; JSON could not hold 0 / 0
    public void In_a_merge_without_weight_every_share_is_zero()
    {
        var trusted = new PhaseContributor(null, 0, 0, 0, TimeSpan.Zero);
        var round = PhaseContributions.Describe(MergedPhases.Of(1, 0, new()), weight: 0, [trusted]);
        Assert.Equal(0, Assert.Single(round.Contributors).Share);
    }
}
