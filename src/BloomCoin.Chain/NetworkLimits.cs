namespace BloomCoin.Chain;

/// <summary>The ranges that definitions, votes and amendments share (spec/networks 1.1).</summary>
internal static class NetworkLimits
{
    public const int MaxSealers = 100, MaxMembers = 1000;

    public const ulong MaxReward = 1_000 * Constants.UnitsPerBloom, MaxFeeRate = 1_000_000;

    public static int SmallestQuorum(int sealers) => (sealers / 2) + 1;
}
