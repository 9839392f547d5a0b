using System.ComponentModel;

namespace BloomCoin.Abstractions;

/// <summary>Peers and scores in pages. The same stateless worker as <see cref="IPeersGrain"/>. Key: 0.</summary>
[Alias("peer.pages.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerPagesGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the peers that follow the first <paramref name="offset"/> ones in an order.</summary>
    [Alias("page"), Needs(Right.Read)]
    Task<PeerList> ListPage(PeerOrder order, bool descending, int offset, int count);

    /// <summary>Returns up to <see cref="IPeersGrain.Limit"/> addresses that have a score or a ban, connected or not, by score.</summary>
    [Alias("scores"), Needs(Right.Read)]
    Task<ReputationList> ListScores(bool descending, int offset, int count);
}
