using System.ComponentModel;

namespace BloomCoin.Phases.Kuramoto;

/// <summary>Detects a bloom in a run of the oscillators: r is at least z_c for 7 consecutive rounds (spec/chain 9.3).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Bloom
{
    /// <summary>z_c = sqrt(3) / 2.</summary>
    public const double Threshold = 0.86602540378443864676;

    /// <summary>The number of consecutive rounds that a bloom must last.</summary>
    public const int RequiredRounds = 7;

    private readonly float[] _r = new float[RequiredRounds];
    private readonly float[] _psi = new float[RequiredRounds];
    private int _lasted;

    /// <summary>The first round of the current bloom.</summary>
    public int Start { get; private set; }

    /// <summary>r of its rounds so far, as f32. Rounding cannot move a value below the threshold, which is rounded too.</summary>
    public ReadOnlySpan<float> R => _r.AsSpan(0, _lasted);

    /// <summary>psi of its rounds so far, in radians.</summary>
    public ReadOnlySpan<float> Psi => _psi.AsSpan(0, _lasted);

    /// <summary>True while r is above the threshold, but not yet for enough rounds.</summary>
    public bool IsOpening => _lasted > 0;

    /// <summary>
    /// Observes the last round of the oscillators. Computes psi only if r is high enough. Returns true when the round completes a bloom.
    /// </summary>
    public bool Observe(KuramotoOscillators oscillators) =>
        Observe(oscillators.Round, oscillators.R < Threshold ? new OrderParameter(oscillators.R, 0) : oscillators.Order);

    /// <summary>Observes the next round. Returns true when it completes a bloom; do not call it again after that.</summary>
    public bool Observe(int round, OrderParameter order)
    {
        if (order.R < Threshold)
        {
            _lasted = 0;
            return false;
        }

        if (_lasted == 0) Start = round;
        (_r[_lasted], _psi[_lasted]) = ((float)order.R, (float)order.Psi);
        return ++_lasted == RequiredRounds;
    }
}
