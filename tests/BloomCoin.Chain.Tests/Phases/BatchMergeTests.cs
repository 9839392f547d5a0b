using BloomCoin.Phases;
using CsCheck;

namespace BloomCoin.Chain.Tests.Phases;

/// <summary>Properties of a merge with any kernel (spec/wire-protocol 4.4), for batches of up to three blocks.</summary>
public sealed class BatchMergeTests
{
    /// <summary>The largest rounding difference between two kernels, per unit of weight.</summary>
    private const double Rounding = 2e-6;

    private static readonly Gen<Contribution[]> Batch =
        Gen.Select(Gen.UShort.Array[Oscillators.Count], Gen.Float[0.05f, 1f], (phases, coherence) => new Contribution(phases, coherence))
            .Array[1, 150];

    [Fact]
    public void A_batch_gives_the_same_merge_as_its_contributions_one_by_one() => Batch.Seeded().Sample(all =>
    {
        var one = new CircularMerge();
        foreach (var (phases, coherence) in all) one.Add(phases, coherence);
        AssertSame(one, Merge(all));
    }, iter: 50);

    [Fact]
    public void The_order_of_contributions_does_not_matter() =>
        Gen.Select(Batch, Gen.Int[0, int.MaxValue]).Seeded().Sample((all, seed) =>
        {
            Contribution[] shuffled = [.. all];
            new Random(seed).Shuffle(shuffled);
            AssertSame(Merge(all), Merge(shuffled));
        }, iter: 50);

    [Fact]
    public void The_grouping_of_contributions_does_not_matter() =>
        Gen.Select(Batch, Gen.Int[0, 150], Gen.Int[0, 150]).Seeded().Sample((all, a, b) =>
        {
            var (first, second) = (Math.Min(a, b), Math.Max(a, b));
            var grouped = new CircularMerge();
            grouped.Add(Merge(all.Take(first)));
            grouped.Add(Merge(all.Skip(first).Take(second - first)));
            grouped.Add(Merge(all.Skip(second)));
            AssertSame(Merge(all), grouped);
        }, iter: 50);

    [Fact]
    public void Turning_every_phase_turns_the_merge() => Gen.Select(Batch, Gen.UShort).Seeded().Sample((all, turn) =>
    {
        var before = Merge(all);
        var after = Merge(all.Select(one => one with { Phases = [.. one.Phases.Select(phase => unchecked((ushort)(phase + turn)))] }));
        var (sine, cosine) = Math.SinCos(Quantization.ToRadians(turn));
        for (var j = 0; j < Oscillators.Count; j++)
        {
            Assert.Equal(before.Cosines[j] * cosine - before.Sines[j] * sine, after.Cosines[j], Rounding * before.Weight);
            Assert.Equal(before.Sines[j] * cosine + before.Cosines[j] * sine, after.Sines[j], Rounding * before.Weight);
        }
    }, iter: 50);

    [Fact]
    public void Equal_contributions_merge_to_themselves() =>
        Gen.Select(Batch, Gen.UShort.Array[Oscillators.Count]).Seeded().Sample((all, phases) =>
        {
            var merged = new ushort[Oscillators.Count];
            Merge(all.Select(one => one with { Phases = phases })).CopyPhases(merged);
            Assert.Equal(phases, merged);
        }, iter: 50);

    [Fact]
    public void A_contribution_without_weight_changes_nothing_but_the_count() => Batch.Seeded().Sample(all =>
    {
        var merge = Merge(all.Append(new Contribution(new ushort[Oscillators.Count], 0)));
        AssertSame(Merge(all), merge, added: 1);
    }, iter: 50);

    [Fact]
    public void The_merged_coherence_is_r_of_the_merged_phases() => Batch.Seeded().Sample(all =>
    {
        var merge = Merge(all);
        var phases = new double[Oscillators.Count];
        merge.CopyPhases(phases);
        Assert.Equal(OrderParameter.Of(phases).R, merge.Order().R, 1e-13);
    }, iter: 50);

    [Fact]
    public void The_quantised_phases_are_the_steps_nearest_to_the_radians() => Batch.Seeded().Sample(all =>
    {
        var (merge, radians, quantized) = (Merge(all), new double[Oscillators.Count], new ushort[Oscillators.Count]);
        merge.CopyPhases(radians);
        merge.CopyPhases(quantized);
        Assert.All(radians.Zip(quantized), pair => Assert.Equal(
            0, Math.IEEERemainder(pair.First - Quantization.ToRadians(pair.Second), 2 * Math.PI), (Quantization.Step / 2) + 1e-12));
    }, iter: 50);

    [Fact]
    public void An_oscillator_without_a_direction_counts_as_phase_zero()
    {
        var merge = new CircularMerge();
        merge.Add(new ushort[Oscillators.Count], 0f);
        var phases = new double[Oscillators.Count];
        merge.CopyPhases(phases);
        Assert.All(phases, phase => Assert.Equal(0, phase));
        Assert.Equal(new OrderParameter(1, 0), merge.Order());
        var quantized = Enumerable.Repeat((ushort)1, Oscillators.Count).ToArray();
        merge.CopyPhases(quantized);
        Assert.All(quantized, phase => Assert.Equal(0, phase));
    }

    [Theory, InlineData(62, 1), InlineData(64, 1), InlineData(63, 2), InlineData(0, 1), InlineData(63, 0)]
    public void A_batch_needs_63_phases_per_weight(int phases, int weights) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new CircularMerge().Add(new ushort[phases], new float[weights]));

    private static CircularMerge Merge(IEnumerable<Contribution> all)
    {
        var list = all.ToArray();
        var merge = new CircularMerge();
        merge.Add([.. list.SelectMany(one => one.Phases)], [.. list.Select(one => one.Coherence)]);
        return merge;
    }

    private static void AssertSame(CircularMerge expected, CircularMerge actual, int added = 0)
    {
        Assert.Equal(expected.Contributions + added, actual.Contributions);
        Assert.Equal(expected.Weight, actual.Weight, 1e-9);
        for (var j = 0; j < Oscillators.Count; j++)
        {
            Assert.Equal(expected.Cosines[j], actual.Cosines[j], Rounding * expected.Weight);
            Assert.Equal(expected.Sines[j], actual.Sines[j], Rounding * expected.Weight);
        }
    }

    private sealed record Contribution(ushort[] Phases, float Coherence);
}
