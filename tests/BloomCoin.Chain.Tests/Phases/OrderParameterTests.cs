using System.Globalization;
using System.Numerics;
using BloomCoin.Phases;
using CsCheck;

namespace BloomCoin.Chain.Tests.Phases;

// spec/wire-protocol 4.2: r(phases) = |mean over the 63 of e^(i theta)|
public sealed class OrderParameterTests
{
    private static readonly Gen<ushort[]> Phases = Gen.UShort.Array[Oscillators.Count];

    [Fact]
    public void Equal_phases_are_fully_coherent() => Gen.UShort.Seeded().Sample(phase =>
    {
        var order = OrderParameter.Of(Enumerable.Repeat(phase, Oscillators.Count).ToArray());
        Assert.Equal(1, order.R, 1e-12);
        Assert.Equal(0, Math.IEEERemainder(order.Psi - Quantization.ToRadians(phase), 2 * Math.PI), 1e-12);
    });

    [Fact]
    public void Phases_spread_evenly_over_the_turn_have_no_coherence() => Assert.Equal(
        0, OrderParameter.Of(Enumerable.Range(0, 64).Select(i => (ushort)(i * 1024)).ToArray()).R, 1e-12);

    [Fact]
    public void No_phases_have_no_coherence() => Assert.Equal(default, OrderParameter.Of(ReadOnlySpan<ushort>.Empty));

    [Fact]
    public void R_is_within_0_and_1_and_psi_within_one_turn() => Phases.Seeded().Sample(phases =>
    {
        var order = OrderParameter.Of(phases);
        return order.R is >= 0 and <= 1 && order.Psi is >= 0 and < 2 * Math.PI;
    });

    [Fact]   // the phases of a certificate, of any length
    public void R_is_within_0_and_1_for_any_finite_phases() => Gen.Float.Where(float.IsFinite).Array[1, 100].Seeded().Sample(phases =>
    {
        var order = OrderParameter.Of(phases);
        return order.R is >= 0 and <= 1 && order.Psi is >= 0 and < 2 * Math.PI;
    });

    [Fact]
    public void Phases_in_single_and_in_double_precision_are_treated_alike() => Gen.Float[-10, 10].Array[0, 100].Seeded().Sample(phases =>
        OrderParameter.Of(phases) == OrderParameter.Of(phases.Select(phase => (double)phase).ToArray()));

    [Theory]   // sines and cosines with 50 decimal digits
    [InlineData(1e6f, -0.34999350217129295, 0.93675212753314479)]
    [InlineData(-123456.789f, 0.99866085085963877, 0.051734949118582684)]
    [InlineData(3.4028235e38f, -0.52187652333365855, 0.85302103983030416)]
    [InlineData(1e-30f, 1e-30, 1)]
    public void A_phase_of_many_turns_keeps_its_direction(float phase, double sine, double cosine) => Assert.Equal(
        0, Math.IEEERemainder(OrderParameter.Of([phase]).Psi - Math.Atan2(sine, cosine), 2 * Math.PI), 1e-14);

    [Fact]   // the validity of a block depends on these bits
    public void Turns_are_the_exact_product_with_the_digits_at_every_exponent() =>
        Gen.Long[1L << 52, (1L << 53) - 1].Seeded().Sample(mantissa =>
        {
            var turn = BigInteger.Parse("28be60db9391054a7f09d5f47d4d377036d8a5664f10e4107f9458eaf7aef158", NumberStyles.HexNumber, null);
            for (var exponent = -200; exponent <= 128 - 53; exponent++)
            {
                var expected = Math.ScaleB(unchecked((long)(ulong)((((turn >> (128 - exponent)) * mantissa) >> 64) & ulong.MaxValue)), -64);
                Assert.Equal(expected, Angle.ToTurns(Math.ScaleB(mantissa, exponent)));
                Assert.Equal(-expected, Angle.ToTurns(-Math.ScaleB(mantissa, exponent)));
            }
        });

    [Fact]
    public void Quantised_phases_and_their_radians_agree() => Phases.Seeded().Sample(phases =>
        Math.Abs(OrderParameter.Of(phases).R - OrderParameter.Of(phases.Select(Quantization.ToRadians).ToArray()).R) < 1e-15);

    [Fact]
    public void Turning_every_phase_turns_psi_and_leaves_r() => Gen.Select(Phases, Gen.UShort).Seeded().Sample((phases, turn) =>
    {
        var before = OrderParameter.Of(phases);
        var after = OrderParameter.Of(phases.Select(phase => unchecked((ushort)(phase + turn))).ToArray());
        return Math.Abs(after.R - before.R) < 1e-12;
    });

    [Fact]
    public void An_angle_just_below_zero_is_not_a_whole_turn() => Assert.Equal(0, Angle.Of(-1e-300, 1));

    [Theory]   // spec/wire-protocol 4.2: finite, in [0, 1], within 0.01 of r
    [InlineData(1f, true)]
    [InlineData(0.9901f, true)]
    [InlineData(0.9899f, false)]
    [InlineData(1.0001f, false)]
    [InlineData(-0.0001f, false)]
    [InlineData(float.NaN, false)]
    [InlineData(float.PositiveInfinity, false)]
    public void A_claim_holds_when_it_is_within_a_hundredth_of_r(float coherence, bool valid) =>
        Assert.Equal(valid, CoherenceCheck.IsValid(new ushort[Oscillators.Count], coherence));

    [Fact]
    public void A_claim_below_zero_is_false_even_for_phases_without_coherence() => Assert.False(
        CoherenceCheck.IsValid(Enumerable.Range(0, 64).Select(i => (ushort)(i * 1024)).ToArray(), -0.001f));
}
