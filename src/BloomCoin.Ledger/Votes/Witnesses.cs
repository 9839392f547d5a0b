using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>A sealer waits until each node that it knows has answered itself, or was declared lost (spec/finality 4.3).</summary>
/// <param name="network">The definition of the network.</param>
/// <param name="state">The sealer's state.</param>
/// <param name="tipHeight">The height of its tip.</param>
/// <param name="news">What the sealer knows of its peers.</param>
/// <param name="lost">The identities and addresses of the lost nodes.</param>
internal sealed class Witnesses(NetworkDefinition network, FinalityState state, int tipHeight, PeerNews news, IReadOnlySet<string> lost)
{
    private readonly NetworkKeys _keys = new(network, state.Final.Height);
    private readonly IReadOnlyList<KnownNode> _known = state.KnownNodes ?? [];
    private readonly NodeAnswers _answers = new(news, tipHeight, state.KnownNodes ?? []);

    /// <summary>Whether no node is awaited. A full list may lack some, so the operator must have dropped one.</summary>
    public bool HaveAnswered =>
        HaveDialledAnswered && _known.Count(node => !lost.Contains(node.Identity)) < KnownNode.Limit && !SilentNodes.Any();

    /// <summary>Whether no configured peer or seed is awaited.</summary>
    /// <remarks>Without any of those, a partial contact means that the node is alone although its address book has entries.</remarks>
    public bool HaveDialledAnswered => news.Contact != PeerContact.Trying && !SilentAddresses.Any()
        && (news.Contact == PeerContact.Complete || news.Dialled.Count + lost.Count > 0);

    /// <summary>Whether the key can make a block final alone, so that any node may be the only one with that block.</summary>
    public bool IsOnlySealer => OtherSealers.Count == 0 || (network.SealersAt(state.Final.Height + 1) is [var only] && only == state.Key);

    /// <summary>Whether the sealer has the chains of other sealers, and of all of them. Every quorum then includes one of those.</summary>
    public bool HaveSealersAnswered => !IsOnlySealer && OtherSealers.TrueForAll(news.IsConnected);

    /// <summary>The addresses of the configured peers that have not answered. Seeds are left out: one can be this node itself.</summary>
    public IEnumerable<string> SilentConfiguredPeers =>
        SilentAddresses.Intersect(news.Dialled.Where(peer => peer.IsConfigured).Select(peer => peer.Address));

    private List<Hash256> OtherSealers => field ??=
    [
        .. network.Changes.SelectMany(entry => entry.Sealers).Union(network.Sealers)
            .Where(key => key != state.Key && _keys.RoleOf(key) == KeyRole.Sealer),
    ];

    /// <summary>The recorded nodes and the connected chosen peers that have not answered.</summary>
    private IEnumerable<KnownNode> SilentNodes => _known.Where(node => !HasHandedOver(node) && !IsRemoved(node))
        .UnionBy(news.Nodes.Where(peer => !peer.IsExamined).Select(KnownNodes.Describe), node => node.Identity)
        .Where(node => !lost.Contains(node.Identity) && !_answers.Include(node));

    private IEnumerable<string> SilentAddresses => news.Dialled.Select(peer => peer.Address).Where(address => !lost.Contains(address)
        && !_answers.Include(address) && !_known.Any(node => node.Address == address && IsRemoved(node)));

    /// <summary>Returns one entry for each node that the sealer still waits for.</summary>
    public IReadOnlyList<ListedNode> ListAwaited()
    {
        if (state.Wait?.IsAfterStop == true) return [.. SilentConfiguredPeers.Select(ListedNode.Of)];
        var (nodes, connected) = (SilentNodes.ToList(), KnownNodes.ListConnected(news));
        return
        [
            .. SilentAddresses.Where(address => !nodes.Exists(node => node.Address == address)).Select(ListedNode.Of),
            .. nodes.GroupBy(node => ListedNode.LabelOf(node, _known)).Select(same => ListedNode.Of([.. same], _known, connected)),
        ];
    }

    /// <summary>Returns the sealers whose answers must show that the key is unused, and that have not answered.</summary>
    /// <remarks>The votes of a sealer's final block count too, so the node must have reached that block as its own final one.</remarks>
    public IReadOnlyList<Hash256> ListUnheardSealers(IReadOnlyList<SealerList> inCharge) =>
    [
        .. inCharge.Where(list => list.ToleratesOnlyCrashes && list.Contains(state.Key!.Value)).SelectMany(list => list.Sealers).Distinct()
            .Where(key => key != state.Key && !_answers.Include(key, state.Final.Height)),
    ];

    /// <summary>Returns whether a sealer's key is now on another node. Among several sealers, each remembers for the others.</summary>
    private bool HasHandedOver(KnownNode node) => !IsOnlySealer && node.Key is { } key
        && (key == state.Key || (OtherSealers.Contains(key) && news.IsConnected(key)));

    /// <summary>Returns whether a node has left with its key. The only sealer must first rule out that it has got another key.</summary>
    private bool IsRemoved(KnownNode node) => _keys.RoleOf(node.Key) == KeyRole.Stranger && (IsOnlySealer
        ? network.Members?.All(key => key == state.Key || news.IsConnected(key)) == true
        : _keys.IsPrivate || (node.Key is { } retired && network.MaySeal(retired)));
}
