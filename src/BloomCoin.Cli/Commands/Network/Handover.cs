using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Cli.Http;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>What a change of the definition means for the votes (spec/finality 2 and 5).</summary>
internal static class Handover
{
    /// <summary>
    /// Returns the quorum for another number of sealers: the smallest if the network has the smallest now. Null if it stays, or if the
    /// operator must choose.
    /// </summary>
    public static int? QuorumFor(NetworkDefinition network, int sealers)
    {
        var (now, smallest) = (SealerList.At(network, int.MaxValue), NetworkDefinition.SmallestQuorum(sealers));
        return now is not null && now.Quorum != smallest && now.Quorum == NetworkDefinition.SmallestQuorum(now.Sealers.Count)
            ? smallest
            : null;
    }

    /// <summary>
    /// Returns the node's newest final block; null on a network without votes, or if none of its last 50 blocks is final.
    /// </summary>
    public static async Task<BlockSummaryFacts?> FindFinal(NodeApi node, NetworkDefinition network, CancellationToken cancellation) =>
        network.QuorumAt(int.MaxValue) is null
            ? null
            : (await node.Get("blocks?limit=50", ApiJson.Default.BlockPage, cancellation)).Blocks
                .FirstOrDefault(block => block.Confirmations?.Final != false);

    /// <summary>Says when a change needs <c>--parent</c>; null if nothing suggests that.</summary>
    /// <param name="file">The definition before the change.</param>
    /// <param name="change">The change.</param>
    /// <param name="node">The definition that the node has.</param>
    /// <param name="tip">The height of its chain.</param>
    /// <param name="final">Its final block.</param>
    public static string? Advise(NetworkDefinition file, SealerChange change, NetworkFacts node, int tip, BlockSummaryFacts? final)
    {
        if (SealerList.At(file, int.MaxValue) is not { } old) return null;
        var remedy = $"run: bloom network change FILE --parent {final?.Hash ?? "HASH"}";
        if (file.Changes.FirstOrDefault(one => one.Height <= tip && node.Changes.All(known => known.Height != one.Height)) is { } late)
            return Invariant(
                $"Warning: the node lacks the file's change at height {late.Height}, which its chain has passed. To repair that, {remedy}");
        return old.IsQuorum(change.Sealers.Where(old.Contains))
            ? null
            : Invariant(
                $"Warning: {old.Quorum} of the old sealers must run until they have handed over, and fewer stay. If they cannot, {remedy}");
    }

    /// <summary>Says which final blocks <c>--parent</c> undoes; null if it undoes none.</summary>
    public static string? Warn(HeaderFacts parent, BlockSummaryFacts? final) =>
        final is null || (parent.Branch == "best" && parent.Height >= final.Height)
        ? null
        : Invariant($"WARNING: the node calls block {final.Height} final, which this file can undo, with its payments. To keep it, use --parent {final.Hash}");

    /// <summary>
    /// Returns the definition with a change that has a parent. It replaces the sealers and quorums of entries from its height on; their
    /// rewards and fee rates stay at their heights.
    /// </summary>
    public static NetworkDefinition Impose(NetworkDefinition network, SealerChange change)
    {
        var same = network.Changes.FirstOrDefault(one => one.Height == change.Height);
        var later = network.Changes.Where(one => one.Height > change.Height && one is not { Reward: null, FeeRate: null })
            .Select(one => new SealerChange(one.Height, change.Sealers) { Reward = one.Reward, FeeRate = one.FeeRate });
        var imposed = change with
        {
            Quorum = change.Quorum ?? network.QuorumAt(int.MaxValue),
            Reward = change.Reward ?? same?.Reward,
            FeeRate = change.FeeRate ?? same?.FeeRate,
        };
        return network with { Changes = [.. network.Changes.Where(one => one.Height < change.Height), imposed, .. later] };
    }
}
