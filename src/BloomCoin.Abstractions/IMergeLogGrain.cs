using System.ComponentModel;

namespace BloomCoin.Abstractions;

/// <summary>
/// The last merge of each of the newest heights. Key: <see cref="Key"/>. Placed on a compute silo. Never persisted.
/// </summary>
/// <remarks>
/// Only readers call it, once for each answer. While a reader waits, the grain asks each <see cref="IPhaseHeightGrain"/> once, for all
/// readers together. Merges are no <see cref="NodeEvent"/>, because running readers of events could not deserialize a new kind.
/// </remarks>
[Alias("merges.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public interface IMergeLogGrain : IGrainWithStringKey
{
    /// <summary>The key of the only grain.</summary>
    const string Key = "merges";

    /// <summary>The number of heights up to the tip whose merges a reader can get.</summary>
    const int Heights = 100;

    /// <summary>The most readers that can wait for a merge.</summary>
    const int MaxWaiting = 1000;

    /// <summary>The longest time that a reader waits for a merge.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the merges of the heights after one, lowest first, each with the contributors that count. If there are none, waits for the
    /// next one, up to <see cref="LongestWait"/>. A height to which nobody has contributed has no merge.
    /// </summary>
    /// <exception cref="LimitExceededException"><see cref="MaxWaiting"/> readers are waiting.</exception>
    [Alias("read"), Needs(Right.Read)]
    Task<PhaseRound[]> Read(int after);
}
