using System.Buffers.Binary;
using System.ComponentModel;
using System.Security.Cryptography;

namespace BloomCoin.Phases.Kuramoto;

/// <summary>
/// Simulates 63 coupled oscillators. The same seed, profile and difficulty give the same run, with the same bits on every machine.
/// </summary>
/// <remarks>
/// spec/chain 9.1: theta_i' = omega_i + K_eff(r) r sin(psi - theta_i), integrated with Euler's method. If S and C are the sums of all sines
/// and cosines, r sin(psi - theta) = (S cos theta - C sin theta) / 63. So a step needs one sine and cosine per oscillator, and not psi.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KuramotoOscillators
{
    private const double Phi = 1.6180339887498948482, Tau = Phi - 1, Lambda = 1 / (Phi * Phi);

    /// <summary>sigma = 1 / (1 - z_c)^2.</summary>
    private const double Sharpness = 1 / ((1 - Bloom.Threshold) * (1 - Bloom.Threshold));

    /// <summary>K = sqrt(1 - phi^-4).</summary>
    private static readonly double Coupling = Math.Sqrt(1 - Lambda * Lambda);

    private readonly MeanField _field = new();
    private readonly double[] _frequencies = new double[Oscillators.Count];
    private readonly double[] _advances = new double[Oscillators.Count + 1];   // one more than oscillators, to fill the last vector
    private readonly KuramotoProfile _profile;
    private double _pull;
    private double? _psi;

    /// <param name="seed">32 bytes that determine the natural frequencies and the initial phases.</param>
    /// <param name="profile">The network's profile.</param>
    /// <param name="difficulty">See <see cref="SetDifficulty"/>.</param>
    public KuramotoOscillators(ReadOnlySpan<byte> seed, KuramotoProfile profile, double difficulty)
    {
        _profile = profile;
        SetDifficulty(difficulty);
        Span<double> draws = stackalloc double[2 * Oscillators.Count];
        Draw(seed, draws);
        for (var i = 0; i < Oscillators.Count; i++)
        {
            _field.Phases[i] = draws[i] < 0.5 ? draws[i] : draws[i] - 1;
            _frequencies[i] = profile.FrequencyStd * Tau * Repeatable.Tangent(draws[Oscillators.Count + i] - 0.5);
            _advances[i] = profile.TimeStep * _frequencies[i] / (2 * Math.PI);
        }

        Measure();
    }

    /// <summary>The number of steps since the start.</summary>
    public int Round { get; private set; }

    /// <summary>r of the current phases, from 0 to 1.</summary>
    public double R { get; private set; }

    /// <summary>r and psi of the current phases. psi is computed on demand; use <see cref="R"/> if you do not need it.</summary>
    public OrderParameter Order => new(R, _psi ??= Angle.FromTurns(Repeatable.Angle(_field.Sine, _field.Cosine)));

    /// <summary>Sets the coupling to K * boost / d^tau. The phases do not change.</summary>
    /// <param name="difficulty">d = genesis target / target, at least 1.</param>
    public void SetDifficulty(double difficulty)
    {
        var coupling = Coupling * _profile.Boost * Repeatable.Exp(-Tau * Repeatable.Log(difficulty));
        _pull = _profile.TimeStep * coupling / (2 * Math.PI * Oscillators.Count);
    }

    /// <summary>Advances the oscillators by one Euler step.</summary>
    public void Step()
    {
        var distance = R - Bloom.Threshold;
        _field.Move(_advances, _pull * (1 + Lambda * Repeatable.Exp(-Sharpness * distance * distance)));
        TakeOrder();
        Round++;
    }

    /// <summary>Writes the phases in radians, from 0 to 2 pi.</summary>
    public void CopyPhases(Span<double> phases)
    {
        for (var i = 0; i < Oscillators.Count; i++) phases[i] = Angle.FromTurns(_field.Phases[i]);
    }

    /// <summary>Writes the phases in 1/65536 turns, the unit of PHASE messages.</summary>
    public void CopyPhases(Span<ushort> quantized)
    {
        for (var i = 0; i < Oscillators.Count; i++)
            quantized[i] = unchecked((ushort)(int)Math.Round(_field.Phases[i] * Quantization.StepsPerTurn));
    }

    /// <summary>Writes the natural frequencies in radians per unit of time. They do not change during a run.</summary>
    public void CopyFrequencies(Span<double> frequencies) => _frequencies.CopyTo(frequencies);

    /// <summary>Replaces the phases by merged ones. The natural frequencies do not change.</summary>
    public void SetPhases(ReadOnlySpan<ushort> quantized)
    {
        for (var i = 0; i < Oscillators.Count; i++) _field.Phases[i] = unchecked((short)quantized[i]) / (double)Quantization.StepsPerTurn;
        Measure();
    }

    private void Measure()
    {
        _field.Measure();
        TakeOrder();
    }

    private void TakeOrder()
    {
        var (sine, cosine) = (_field.Sine, _field.Cosine);
        var r = Math.Sqrt(sine * sine + cosine * cosine) * (1.0 / Oscillators.Count);
        R = r < 1 ? r : 1;   // faster than Math.Min, which handles negative zeros; the next step waits for this value
        _psi = null;
    }

    /// <summary>Draws uniform numbers between 0 and 1 (both exclusive) from SHA-256(seed | u32 counter).</summary>
    private static void Draw(ReadOnlySpan<byte> seed, Span<double> draws)
    {
        Span<byte> input = stackalloc byte[seed.Length + sizeof(uint)];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        seed.CopyTo(input);
        var perHash = hash.Length / sizeof(ulong);
        for (var i = 0; i < draws.Length; i++)
        {
            if (i % perHash == 0)
            {
                BinaryPrimitives.WriteUInt32LittleEndian(input[seed.Length..], (uint)(i / perHash));
                SHA256.HashData(input, hash);
            }

            var bits = BinaryPrimitives.ReadUInt64LittleEndian(hash[(i % perHash * sizeof(ulong))..]) >> 12;
            draws[i] = (bits + 0.5) * (1.0 / (1L << 52));   // 53 bits, so the result is exact and never 1
        }
    }
}

/// <summary>The parameters of the simulation (spec/chain 9).</summary>
/// <param name="Boost">The factor for the coupling. The larger it is, the sooner the oscillators bloom.</param>
/// <param name="FrequencyStd">
/// The spread of the natural frequencies: their distribution is Lorentzian with scale <paramref name="FrequencyStd"/> * tau.
/// </param>
/// <param name="TimeStep">The time step dt.</param>
/// <param name="MaxRounds">The number of rounds after which a run without a bloom is abandoned.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record KuramotoProfile(double Boost, double FrequencyStd, double TimeStep, int MaxRounds)
{
    /// <summary>The profile of all networks that can be mined. At 100 rounds per second and the easiest difficulty, a bloom takes a few seconds.</summary>
    public static KuramotoProfile Standard { get; } = new(Boost: 3.07, FrequencyStd: 0.5, TimeStep: 0.02, MaxRounds: 2_000);
}
