namespace BloomCoin.Abstractions;

/// <summary>
/// Verifies and merges the phases of the caller's peers, and sends their sum to <see cref="IPhaseHeightGrain"/>. A stateless worker on
/// the caller's silo. Key: 0.
/// </summary>
/// <remarks>Called once per batch of a gateway, which has at most 100 contributions and is sent after at most 100 ms.</remarks>
[Alias("phase.merge.v1")]
internal interface IPhaseMergeGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Verifies the stated coherences, merges the valid contributions and returns the verdicts. The caller may reuse the blob when the
    /// call completes.
    /// </summary>
    [Alias("merge"), Needs(Right.Operate)]
    Task<PhaseVerdicts> Merge(PhaseBatch batch);

    /// <summary>Returns the contributions of this silo's peers to a height, and their merge.</summary>
    [Alias("describe"), Needs(Right.Read)]
    Task<PhaseRound> Describe(int height);
}
