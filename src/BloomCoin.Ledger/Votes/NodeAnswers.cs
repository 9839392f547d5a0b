using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>Says whether a node has answered itself (spec/finality 4.3).</summary>
/// <param name="news">What the sealer knows of its peers.</param>
/// <param name="tipHeight">The height of its tip.</param>
/// <param name="known">The store's list.</param>
internal sealed class NodeAnswers(PeerNews news, int tipHeight, IReadOnlyList<KnownNode> known)
{
    /// <remarks>A stranger could pass on a node's proof, and show a shorter chain. So the height in the proof counts too.</remarks>
    private readonly List<ConnectedNode> _answers =
        [.. news.Nodes.Where(peer => peer is { IsExamined: true, IsIdPending: false } && peer.FinalHeight <= tipHeight)];

    public bool Include(string address) => _answers.Exists(peer => peer.Addresses.Contains(address));

    /// <summary>Returns whether a node with a key has answered, and has no final block above a height.</summary>
    public bool Include(Hash256 key, int finalHeight) =>
        key.ToString() is var name && _answers.Exists(peer => peer.Name == name && peer.FinalHeight <= finalHeight);

    public bool Include(KnownNode node) => node switch
    {
        { Id: null } => _answers.Exists(peer => NodesWithoutId.MayBe(node, peer, known)),
        { Copies: null } => _answers.Exists(peer => peer.Id == node.Id),
        _ => news.SharedIds.Where(shared => shared.Id == node.Id).SelectMany(shared => shared.Peers)
            .Count(copy => _answers.Exists(peer => (peer.Id, peer.Nonce) == (copy.Id, copy.Nonce))) >= node.Copies.Count,
    };
}
