using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Phases.Kuramoto;
using OrderParameter = BloomCoin.Phases.OrderParameter;

namespace BloomCoin.Ledger.Sealing;

/// <summary>The work on one template: a series of attempts, each with its own nonce and oscillators, until one blooms.</summary>
/// <remarks>Only the nonces make the oscillators of miners with the same key differ, so each miner starts with a different Lucas number.</remarks>
internal sealed class MiningRun
{
    /// <summary>
    /// The upper bound of the random index of the first nonce. Computing the Lucas number of an index below it takes at most 30 us.
    /// </summary>
    public const int MaxFirst = 1 << 16;

    private readonly KuramotoProfile _profile;
    private readonly int _first;
    private uint _difficulty;
    private Bloom _bloom = new();

    /// <param name="template">The block to mine.</param>
    /// <param name="profile">The parameters of the oscillators.</param>
    /// <param name="now">The current time, from which the difficulty follows.</param>
    /// <param name="first">The index of the first nonce, which is the Lucas number L(first).</param>
    public MiningRun(BlockTemplate template, KuramotoProfile profile, DateTimeOffset now, int first = 0)
    {
        (Template, _profile, _first, _difficulty) = (template, profile, first, template.DifficultyAt(now));
        Oscillators = template.Begin(Nonce, profile, _difficulty);
    }

    /// <summary>The block. Another one of the same height can take its place, because no rule ties a bloom to a parent.</summary>
    public BlockTemplate Template { get; set; }

    public KuramotoOscillators Oscillators { get; private set; }

    /// <summary>The number of the current attempt, counted from 0.</summary>
    public int Attempt { get; private set; }

    /// <summary>The number of rounds of all attempts together.</summary>
    public int Rounds { get; private set; }

    /// <summary>True after a bloom. The oscillators stand still then, because the block contains their phases.</summary>
    public bool IsBloomed { get; private set; }

    /// <summary>Returns the phases as peers get them.</summary>
    public byte[] Quantize()
    {
        var phases = new byte[PhaseContribution.PhasesLength];
        Oscillators.CopyPhases(MemoryMarshal.Cast<byte, ushort>(phases.AsSpan()));
        return phases;
    }

    /// <summary>L(first + attempt) mod 2^32.</summary>
    private uint Nonce => Lucas.At((uint)(_first + Attempt));

    /// <summary>
    /// Runs rounds until the oscillators bloom, and returns whether they have. An attempt without a bloom is followed by the next one. If it is others' turn to
    /// seal, the oscillators run only to share their phases, and bloom only on a network with fast blocks.
    /// </summary>
    public bool Advance(int rounds)
    {
        for (; rounds > 0 && !IsBloomed; rounds--)
        {
            if (Oscillators.Round >= _profile.MaxRounds) Begin(Attempt + 1);
            Oscillators.Step();
            Rounds++;
            IsBloomed = (Template.Wait is not null || Template.HasFastBlocks) && _bloom.Observe(Oscillators);
        }

        return IsBloomed;
    }

    /// <summary>Adapts the coupling of the oscillators to the difficulty, which falls with every second.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="isLate">Whether to use the strongest coupling instead. No rule checks the coupling.</param>
    public void Retarget(DateTimeOffset now, bool isLate = false)
    {
        var difficulty = isLate ? Constants.EasiestDifficulty : Template.DifficultyAt(now);
        if (difficulty == _difficulty) return;
        _difficulty = difficulty;
        Oscillators.SetDifficulty(CompactTarget.DifficultyOf(difficulty));
    }

    /// <summary>
    /// Sets the oscillators to merged phases if those are more coherent. So sharing never holds a miner back, and never interrupts a bloom.
    /// </summary>
    /// <returns>Whether the phases were set.</returns>
    public bool Adopt(ReadOnlySpan<ushort> phases)
    {
        if (IsBloomed || OrderParameter.Of(phases).R <= Oscillators.R) return false;
        Oscillators.SetPhases(phases);
        return true;
    }

    /// <summary>Sets the oscillators to the last phases of an earlier run, if those are more coherent.</summary>
    public void Continue(MiningRun earlier) => Adopt(MemoryMarshal.Cast<byte, ushort>(earlier.Quantize().AsSpan()));

    /// <summary>Creates the block. Valid only after a bloom.</summary>
    public Block Seal(BlockSelection? payments, DateTimeOffset now, ChainEnd? end = null) =>
        Template.Seal(payments, Nonce, _bloom, Oscillators, now, end);

    private void Begin(int attempt)
    {
        Attempt = attempt;
        _bloom = new Bloom();
        Oscillators = Template.Begin(Nonce, _profile, _difficulty);
    }
}
