using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>The constants and limits that all networks share (spec/chain 1).</summary>
public static class Constants
{
    /// <summary>(1 + sqrt 5) / 2.</summary>
    public const double Phi = 1.6180339887498948482;

    /// <summary>phi - 1 = 1 / phi: the exponent of a retarget.</summary>
    public const double Tau = Phi - 1;

    /// <summary>z_c = sqrt(3) / 2: the order parameter above which oscillators have bloomed.</summary>
    public const double CriticalCoherence = 0.86602540378443864676;

    /// <summary>How far a threshold or order parameter may be below <see cref="CriticalCoherence"/>, because f32 rounds it.</summary>
    public const double CriticalCoherenceTolerance = 1e-6;

    /// <summary>The largest allowed difference between two order parameters of the same state.</summary>
    public const double CoherenceTolerance = 0.01;

    /// <summary>The number of consecutive rounds above the threshold that seal a block: the Lucas number L4.</summary>
    // A block without payments is stored in 592 bytes. Tests: CertificateRuleTests, JudgementCostTests.
    public const int RequiredRounds = 7;

    /// <summary>The number of oscillators in a genesis block and in the blocks that this node mines.</summary>
    public const int Oscillators = 63;

    /// <summary>The fewest oscillators of a valid block.</summary>
    public const int MinOscillators = 7;

    /// <summary>The most oscillators of a valid block.</summary>
    public const int MaxOscillators = 4096;

    /// <summary>The number of blocks between two retargets: the Lucas number L10.</summary>
    public const int DifficultyInterval = 123;

    /// <summary>The easiest target in compact form. Genesis blocks have it.</summary>
    public const uint EasiestDifficulty = 0x1d00ffff;

    /// <summary>A coinbase output may be spent by the 7th block after its own, and later.</summary>
    public const int CoinbaseMaturity = 7;

    /// <summary>The number of units in one BLOOM.</summary>
    public const ulong UnitsPerBloom = 100_000_000;

    /// <summary>The largest amount of one output, in units: 21 000 000 BLOOM.</summary>
    public const ulong MaxAmount = 21_000_000 * UnitsPerBloom;

    /// <summary>The largest block, in bytes: 32 MiB.</summary>
    public const int MaxBlockLength = 32 * 1024 * 1024;

    /// <summary>The largest transaction, in bytes, in a block and on the wire.</summary>
    public const int MaxTransactionLength = 100_000;

    /// <summary>
    /// The most bytes that the signatures of one block may cover in total: 64 MiB. Verifying an input hashes its whole transaction.
    /// </summary>
    public const long MaxSignedBytes = 64L * 1024 * 1024;
}

/// <summary>The coherences at which the network changes its behaviour.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CoherenceThresholds
{
    /// <summary>Above this coherence the adaptive strategy pushes phases eagerly (spec/wire-protocol 4.5).</summary>
    public const double Eager = 0.8;

    /// <summary>z_c: oscillators with at least this coherence are in bloom.</summary>
    public const double Critical = Constants.CriticalCoherence;
}

/// <summary>Lucas numbers modulo 2^32: L_0 = 2, L_1 = 1, L_n = L_(n-1) + L_(n-2).</summary>
internal static class Lucas
{
    /// <summary>The first 1000 numbers are precomputed, because every block hash needs L(nonce mod 1000).</summary>
    public const int Period = 1000;

    private static readonly uint[] Table = Precompute();

    /// <summary>Returns L_n mod 2^32. From n = 1000 on it needs n - 999 additions.</summary>
    public static uint At(uint n)
    {
        if (n < Period)
            return Table[n];
        var (previous, current) = (Table[^2], Table[^1]);
        for (var i = (uint)Period; i <= n && i != 0; i++)
            (previous, current) = (current, unchecked(previous + current));
        return current;
    }

    private static uint[] Precompute()
    {
        var table = new uint[Period];
        (table[0], table[1]) = (2, 1);
        for (var n = 2; n < Period; n++)
            table[n] = unchecked(table[n - 1] + table[n - 2]);
        return table;
    }
}
