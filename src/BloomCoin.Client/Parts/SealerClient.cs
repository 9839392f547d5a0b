using System.ComponentModel;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Ends the waits of the node's sealer, for the routes of an operator. Only a silo has this service.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ISealerClient
{
    /// <summary>
    /// Ends the wait of a sealer that may have forgotten votes of its own, and returns whether one has ended. If it has forgotten some,
    /// final blocks can be undone: use it only when all sealers were restored, or the others are lost.
    /// </summary>
    Task<bool> Resume(CancellationToken cancellation = default);

    /// <inheritdoc cref="IFinalityGrain.FindFirstStart"/>
    Task<FirstStart> FindFirstStart(CancellationToken cancellation = default);

    /// <summary>Lets a founder begin its chain on the database with an ID. The caller has used up the file for that.</summary>
    Task<FirstStart> PermitFirstStart(Hash256 nodeId, CancellationToken cancellation = default);

    /// <summary>
    /// Lets a sealer that waits stop waiting for one node, which its condition names. Final blocks that exist only on that node can be
    /// undone.
    /// </summary>
    Task<LostReport> DeclareLost(string node, CancellationToken cancellation = default);

    /// <summary>Does the same for all absent nodes of an IP address, except configured peers and seeds.</summary>
    Task<LostReport> DeclareAllLost(string host, CancellationToken cancellation = default);

    /// <summary>Returns the nodes for which a sealer on this node's database would wait after a restore.</summary>
    Task<KnownNodeList> ListKnownNodes(CancellationToken cancellation = default);

    /// <summary>Drops the absent nodes with a name, ID, key or IP address from that list. A sealer that waits refuses.</summary>
    Task<ForgetReport> ForgetNodes(string name, CancellationToken cancellation = default);
}

/// <inheritdoc cref="ISealerClient"/>
internal sealed class SealerClient(IGrainFactory grains, NodeCalls calls) : ISealerClient
{
    private IFinalityGrain Finality => grains.GetGrain<IFinalityGrain>(0);

    public Task<bool> Resume(CancellationToken cancellation = default) =>
        calls.Retry(() => Finality.Resume(), cancellation);

    public Task<FirstStart> FindFirstStart(CancellationToken cancellation = default) =>
        calls.Retry(() => Finality.FindFirstStart(), cancellation);

    public Task<FirstStart> PermitFirstStart(Hash256 nodeId, CancellationToken cancellation = default) =>
        calls.Retry(() => Finality.PermitFirstStart(nodeId), cancellation);

    public Task<LostReport> DeclareLost(string node, CancellationToken cancellation = default) =>
        calls.Retry(() => Finality.DeclareLost(node), cancellation);

    public Task<LostReport> DeclareAllLost(string host, CancellationToken cancellation = default) =>
        calls.Retry(() => Finality.DeclareAllLost(host), cancellation);

    public Task<KnownNodeList> ListKnownNodes(CancellationToken cancellation = default) =>
        calls.Retry(() => Finality.ListKnownNodes(), cancellation);

    public Task<ForgetReport> ForgetNodes(string name, CancellationToken cancellation = default) =>
        calls.Once(() => Finality.ForgetNodes(name), cancellation);
}
