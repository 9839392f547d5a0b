namespace BloomCoin.Benchmarks.Payments;

/// <summary>The network that a <see cref="Deployment"/> starts.</summary>
/// <param name="Sealers">The number of sealers.</param>
/// <param name="MinBlockTimeMs">The time of fast blocks; null for none.</param>
/// <param name="Delay">The delay each way between two sealers on SQLite; null for direct connections.</param>
internal sealed record NetworkPlan(int Sealers, uint? MinBlockTimeMs = null, TimeSpan? Delay = null)
{
    /// <summary>The number of gateways of a sealer that is a cluster.</summary>
    public int Gateways { get; init; } = 2;

    /// <summary>The block time in seconds.</summary>
    public uint BlockTime { get; init; } = 2;

    public bool HasVotes { get; init; } = true;

    /// <summary>The BloomCoin.Node.dll of an earlier release; null for this build.</summary>
    public string? Baseline { get; init; }

    /// <summary>What gets the sealers' keys; null if the keys stay in their files.</summary>
    public SealerAgents? Agents { get; init; }
}
