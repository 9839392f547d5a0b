namespace BloomCoin.Abstractions;

/// <summary>What a miner must know to decide on which block it works, and whether that is due.</summary>
/// <param name="Version">Identifies this state.</param>
/// <param name="End">The end of the best chain.</param>
/// <param name="HasPayments">Whether transactions wait for a block.</param>
[GenerateSerializer, Immutable, Alias("mempool.work.v1")]
internal sealed record MiningWork([property: Id(0)] Guid? Version, [property: Id(1)] ChainEnd End, [property: Id(2)] bool HasPayments)
{
    /// <summary>The time since the tip arrived at this node; zero if that is not known.</summary>
    [Id(3)]
    public TimeSpan TipAge { get; init; }
}
