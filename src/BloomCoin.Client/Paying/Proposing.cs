using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;

namespace BloomCoin.Client;

/// <summary>Proposes changes of a network to its sealers (spec/amendments.md).</summary>
internal static class Proposing
{
    /// <summary>Leaves a margin, because a node whose clock is behind refuses an end that is more than seven days away.</summary>
    private static readonly TimeSpan Life = Amendment.LongestLife - TimeSpan.FromMinutes(1);

    /// <summary>Proposes a change for seven days, and approves it as <see cref="IChainClient.Approve"/> does.</summary>
    /// <param name="chain">The node of a sealer.</param>
    /// <param name="change">The whole new value of each field that changes.</param>
    /// <param name="cancellation">Ends the wait, not the approval.</param>
    /// <exception cref="FormatException">It changes nothing, or a value is out of its range.</exception>
    public static async Task<ApprovalReport> Propose(
        this IChainClient chain, NetworkChange change, CancellationToken cancellation = default)
    {
        var network = await chain.FindDefinition(cancellation);
        if (AmendmentRules.FindList(network) is not { } list) return new ApprovalReport(null, "the network has no votes");
        var genesis = (await chain.GetIdentity(cancellation)).Genesis;
        return await chain.Approve(Draft(genesis, list.Hash, change, TimeProvider.System.GetUtcNow()), cancellation);
    }

    internal static Amendment Draft(Hash256 genesis, Hash256 replaces, NetworkChange change, DateTimeOffset now) =>
        new(genesis, replaces, (uint)(now + Life).ToUnixTimeSeconds(), change);

    /// <summary>Returns the ids of the proposals that the node's sealer can approve, and has not.</summary>
    internal static async Task<string[]> ListUnapproved(this IChainClient chain, CancellationToken cancellation) =>
        await chain.GetAmendments(cancellation) is { Key: { } key, Obstacle: null } view
            ? [.. view.Open.Where(proposal => !proposal.Keys.Contains(key)).Select(proposal => proposal.Amendment.Id.ToString())]
            : [];
}
