using System.ComponentModel;
using Orleans.Concurrency;

namespace BloomCoin.Abstractions;

/// <summary>
/// The merge of the phases of one height: a sum from each gateway, which merges the phases of its trusted peers, and the phases of
/// this node's miners (spec/networks 4.2). Key: the height. Never persisted; the grain is collected when the last contribution has
/// expired.
/// </summary>
/// <remarks>
/// Called once per batch of a gateway, at equal cost however many peers there are, once per gossip round of a gateway or miner, and
/// by clients for display. Contributions expire after 60 s (phase_ttl).
/// </remarks>
[Alias("phase.height.v1")]
public interface IPhaseHeightGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Replaces the sum of the calling silo, and returns the new merge, which has no contributors if none of the height's
    /// contributions counts.
    /// </summary>
    [Alias("contribute"), Needs(Right.Operate), EditorBrowsable(EditorBrowsableState.Never)]
    Task<MergedPhases?> Contribute(PhaseUpdate update);

    /// <summary>Adds the phases of a miner of this node. The miner is notified when the merged coherence crosses a threshold.</summary>
    /// <param name="miner">The key of the miner's grain.</param>
    /// <param name="coherence">The order parameter of its phases.</param>
    /// <param name="phases">The phases, encoded as in a PHASE message with 126 bytes.</param>
    [Alias("contribute-own"), Needs(Right.Operate), EditorBrowsable(EditorBrowsableState.Never)]
    Task<MergedPhases> ContributeOwn(string miner, float coherence, byte[] phases);

    /// <summary>Returns the merge; null if no contribution counts.</summary>
    [Alias("merged"), Needs(Right.Read)]
    Task<MergedPhases?> GetMerged();

    /// <summary>Returns the merge and all contributions for display, which it requests from the gateways; null if there are none.</summary>
    [Alias("describe"), AlwaysInterleave, Needs(Right.Read)]
    Task<PhaseRound?> Describe();
}
