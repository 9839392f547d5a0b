using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Phases;

namespace BloomCoin.Web.Facts;

/// <summary>Reads and converts phases.</summary>
internal static class PhasesConversion
{
    /// <summary>Decimals of a phase. The wire format has steps of 0.0001 radians, so six decimals lose nothing.</summary>
    private const int PhaseDigits = 6;

    extension(PhasesFacts)
    {
        /// <summary>
        /// Reads the phases for a height; the next block's if none is given. If there is no merge yet, returns the phases of the first miner that works
        /// on the height. This is the usual case on a node without peers, which finds blocks faster than it merges phases. Returns null if there are none.
        /// </summary>
        public static async Task<PhasesFacts?> Read(IBloomClient node, int? height, CancellationToken cancellation = default)
        {
            if (await node.Phases.GetRound(height, cancellation) is { } round) return PhasesFacts.Of(round);
            var (number, first) = (await node.Miners.ListActive(cancellation))
                .FirstOrDefault(miner => miner.Value.Phases.Length > 0 && miner.Value.Height == (height ?? miner.Value.Height));
            return first is null ? null : Convert(number, first);
        }

        public static PhasesFacts Of(PhaseRound round) => new(
            round.Merged.Height,
            round.Merged.Coherence,
            Math.Round(round.MeanPhase, PhaseDigits),
            round.Merged.Contributors,
            [.. round.Contributors.Select(contributor => ContributionFacts.Of(contributor))],
            Radians(round.Merged.Quantized));
    }

    extension(ContributionFacts)
    {
        public static ContributionFacts Of(PhaseContributor contributor) => new(
            ContributionFacts.OriginOf(contributor), contributor.Coherence, Math.Round(contributor.Share, 4),
            Math.Round(contributor.Age.TotalSeconds, 1))
        {
            Name = contributor.Name,
            Gateway = contributor.Gateway,
        };

        /// <summary>Returns the miner's name, or the peer's network prefix.</summary>
        public static string OriginOf(PhaseContributor contributor) => contributor.Miner ?? NetworkPrefix.Format(contributor.Network);
    }

    private static PhasesFacts Convert(int miner, MinerState state)
    {
        var coherence = (float)state.Coherence;
        return new(
            state.Height, coherence, Math.Round(state.MeanPhase, PhaseDigits), 1, [new(MinerName.Of(miner), coherence, 1, 0)], Radians(state.Quantized));
    }

    internal static double[] Radians(ReadOnlySpan<ushort> quantized)
    {
        var radians = new double[quantized.Length];
        for (var i = 0; i < radians.Length; i++) radians[i] = Math.Round(Quantization.ToRadians(quantized[i]), PhaseDigits);
        return radians;
    }
}
