using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Ends the waits of the node's sealer, for the routes of an operator. Applications do not see these calls.</summary>
internal sealed class SealerClient(IGrainFactory grains, NodeCalls calls)
{
    private IFinalityGrain Finality => grains.GetGrain<IFinalityGrain>(0);

    /// <summary>
    /// Ends the wait of a sealer that may have forgotten votes of its own, and returns whether it was waiting. If it has forgotten some,
    /// final blocks can be undone: use it only when all sealers were restored, or the others are lost.
    /// </summary>
    public Task<bool> Resume(CancellationToken cancellation) =>
        calls.Retry(() => Finality.Resume(), cancellation);

    /// <summary>
    /// Lets such a sealer stop waiting for one node, which its condition names. Final blocks that exist only on that node can be undone.
    /// </summary>
    public Task<LostReport> DeclareLost(string node, CancellationToken cancellation) =>
        calls.Retry(() => Finality.DeclareLost(node), cancellation);

    /// <summary>Does the same for all absent nodes of an IP address, except configured peers and seeds.</summary>
    public Task<LostReport> DeclareAllLost(string host, CancellationToken cancellation) =>
        calls.Retry(() => Finality.DeclareAllLost(host), cancellation);

    /// <summary>Returns the nodes for which a sealer on this node's database would wait after a restore.</summary>
    public Task<KnownNodeList> ListKnownNodes(CancellationToken cancellation) =>
        calls.Retry(() => Finality.ListKnownNodes(), cancellation);

    /// <summary>Drops the absent nodes with a name, ID, key or IP address from that list. A sealer that waits refuses.</summary>
    public Task<ForgetReport> ForgetNodes(string name, CancellationToken cancellation) =>
        calls.Once(() => Finality.ForgetNodes(name), cancellation);
}
