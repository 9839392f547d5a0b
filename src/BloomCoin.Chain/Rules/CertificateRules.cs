using System.Runtime.InteropServices;
using BloomCoin.Phases;

namespace BloomCoin.Chain.Rules;

/// <summary>Rule 2: the certificate proves a bloom of at least 7 rounds above z_c, and the header matches the bloom's last round.</summary>
internal static class CertificateRules
{
    private const double LeastCoherence = Constants.CriticalCoherence - Constants.CriticalCoherenceTolerance;

    /// <summary>Checks rule 2. Returns null if it holds.</summary>
    public static RuleViolation? Check(Certificate certificate, in BlockHeader header) =>
        CheckRounds(certificate)
        ?? CheckHeaderAlone(header)
        ?? CheckOscillators(certificate, header)
        ?? CheckEnd(certificate, header);

    /// <summary>
    /// Checks the part of rule 2 that concerns the header alone, before the block is downloaded (spec/wire-protocol 5.2).
    /// </summary>
    public static RuleViolation? CheckHeaderAlone(in BlockHeader header)
    {
        if (header.OscillatorCount is < Constants.MinOscillators or > Constants.MaxOscillators)
        {
            return RuleViolation.Of(Fault.OscillatorCount,
                $"a block has {Constants.MinOscillators} to {Constants.MaxOscillators} oscillators, this one {header.OscillatorCount}");
        }
        if (!(header.OrderParameter >= LeastCoherence))
        {
            return RuleViolation.Of(Fault.OrderParameterTooLow,
                $"the order parameter is {header.OrderParameter}, below {Constants.CriticalCoherence}");
        }
        return header.OrderParameter <= 1 ? null : RuleViolation.Of(Fault.OrderParameterAboveOne,
            $"the order parameter is {header.OrderParameter}, above 1");
    }

    private static RuleViolation? CheckRounds(Certificate certificate)
    {
        var rounds = certificate.Rounds;
        var stated = (long)certificate.BloomEnd - certificate.BloomStart + 1;
        if (rounds < Constants.RequiredRounds)
            return RuleViolation.Of(Fault.TooFewRounds, $"the bloom has {rounds} rounds, fewer than {Constants.RequiredRounds}");
        if (stated != rounds)
        {
            return RuleViolation.Of(Fault.RoundsMismatch,
                $"the bloom from {certificate.BloomStart} to {certificate.BloomEnd} has {stated} rounds, the certificate {rounds}");
        }
        if (certificate.RequiredRounds != Constants.RequiredRounds)
        {
            return RuleViolation.Of(Fault.RequiredRounds,
                $"the certificate requires {certificate.RequiredRounds} rounds, not {Constants.RequiredRounds}");
        }
        return CheckThreshold(certificate);
    }

    private static RuleViolation? CheckThreshold(Certificate certificate)
    {
        var threshold = certificate.Threshold;
        if (!(threshold >= LeastCoherence))
            return RuleViolation.Of(Fault.ThresholdTooLow, $"the threshold is {threshold}, below {Constants.CriticalCoherence}");
        for (var i = 0; i < certificate.Rounds; i++)
        {
            var r = certificate.R(i);
            if (!(r >= threshold))
                return RuleViolation.Of(Fault.RoundBelowThreshold, $"r of round {i} is {r}, below the threshold {threshold}");
            if (r > 1)
                return RuleViolation.Of(Fault.OrderParameterAboveOne, $"r of round {i} is {r}, above 1");
        }
        return null;
    }

    private static RuleViolation? CheckOscillators(Certificate certificate, in BlockHeader header) =>
        certificate.OscillatorCount == header.OscillatorCount ? null : RuleViolation.Of(Fault.OscillatorCountMismatch,
            $"the certificate has {certificate.OscillatorCount} oscillators, the header says {header.OscillatorCount}");

    private static RuleViolation? CheckEnd(Certificate certificate, in BlockHeader header)
    {
        double last = certificate.R(certificate.Rounds - 1);
        if (!(Math.Abs(header.OrderParameter - last) <= Constants.CoherenceTolerance))
        {
            return RuleViolation.Of(Fault.OrderParameterMismatch,
                $"the header's order parameter is {header.OrderParameter}, the last round's r {last}");
        }
        var final = OrderParameter.Of(MemoryMarshal.Cast<byte, float>(certificate.FinalPhases)).R;
        return Math.Abs(final - last) <= Constants.CoherenceTolerance ? null : RuleViolation.Of(Fault.FinalPhasesMismatch,
            $"r of the final phases is {final}, the last round's {last}");
    }
}
