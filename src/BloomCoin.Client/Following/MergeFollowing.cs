using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;

namespace BloomCoin.Client;

/// <summary>Follows the merges of phases.</summary>
public static class MergeFollowing
{
    /// <summary>
    /// Returns the last merge of each height with its contributors, about half a second after the height's block. Heights only rise, and
    /// those to which nobody has contributed are left out. Continues after an outage of any length.
    /// </summary>
    /// <remarks>The node has merges only in memory, and only for the last <see cref="IMergeLogGrain.Heights"/> heights.</remarks>
    /// <param name="node">The node.</param>
    /// <param name="after">The height of the last merge that was handled; null to begin with the next block.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public static IAsyncEnumerable<PhaseRound> FollowMerges(
        this IBloomClient node, int? after = null, CancellationToken cancellation = default)
    {
        var phases = node.Phases as PhasesClient ?? throw new NotSupportedException("this client does not follow merges");
        return EventsClient.OutagesOf(node.Events).Follow(
            async stop => after ?? (await node.Chain.GetTip(stop)).Height, last => Read(phases, last, default),
            round => round.Merged.Height, cancellation);
    }

    private static async IAsyncEnumerable<PhaseRound> Read(
        PhasesClient phases, int last, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            foreach (var round in await phases.ReadMerges(last, cancellation))
            {
                last = round.Merged.Height;
                yield return round;
            }
        }
    }
}
