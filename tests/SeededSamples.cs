using System.Globalization;
using CsCheck;

namespace BloomCoin;

/// <summary>Gives a property-based test the same inputs in every run. CsCheck's parameter <c>seed</c> fixes only the first.</summary>
/// <remarks>
/// To repeat a failure, run the test again. The seed that CsCheck prints has no effect. BLOOM_TEST_SEED selects other inputs.
/// </remarks>
internal static class SeededSamples
{
    private static readonly uint Seed =
        uint.Parse(Environment.GetEnvironmentVariable("BLOOM_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);

    public static Gen<T> Seeded<T>(this Gen<T> inputs) => new Sequence<T>(inputs);

    /// <summary>Derives each input from its number, so that the inputs do not depend on which thread asks for them.</summary>
    private sealed class Sequence<T>(Gen<T> inputs) : Gen<T>
    {
        /// <summary>2^64 divided by the golden ratio. Its multiples are far apart.</summary>
        private const ulong Spread = 0x9E37_79B9_7F4A_7C15;

        private ulong _count;

        public override T Generate(PCG pcg, Size? min, out Size size) =>
            inputs.Generate(new PCG(Seed, unchecked(Interlocked.Increment(ref _count) * Spread)), min, out size);
    }
}
