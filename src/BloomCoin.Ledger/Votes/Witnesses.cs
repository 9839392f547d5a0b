using BloomCoin.Abstractions;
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

    /// <summary>Whether no node is awaited. A full list may lack some.</summary>
    public bool HaveAnswered => HaveDialledAnswered && _known.Count < KnownNode.Limit && !SilentNodes.Any();

    /// <summary>Whether no configured peer or seed is awaited.</summary>
    /// <remarks>Without any of those, a partial contact means that the node is alone although its address book has entries.</remarks>
    public bool HaveDialledAnswered => news.Contact != PeerContact.Trying && !SilentAddresses.Any()
        && (news.Contact == PeerContact.Complete || news.Dialled.Count + lost.Count > 0);

    /// <summary>Whether the key can make a block final alone, so that any node may be the only one with that block.</summary>
    public bool IsOnlySealer => OtherSealers.Count == 0 || (network.SealersAt(state.Final.Height + 1) is [var only] && only == state.Key);

    /// <summary>Whether the sealer has the chains of other sealers, and of all of them. Every quorum then includes one of those.</summary>
    public bool HaveSealersAnswered => !IsOnlySealer && OtherSealers.TrueForAll(news.IsConnected);

    private List<Hash256> OtherSealers => field ??=
    [
        .. network.Changes.SelectMany(entry => entry.Sealers).Union(network.Sealers)
            .Where(key => key != state.Key && _keys.RoleOf(key) == KeyRole.Sealer),
    ];

    /// <remarks>A stranger could pass on a node's proof, and show a shorter chain. So the height in the proof counts too.</remarks>
    private List<ConnectedNode> Answers => field ??=
        [.. news.Nodes.Where(peer => peer is { IsExamined: true, IsIdPending: false } && peer.FinalHeight <= tipHeight)];

    /// <summary>The recorded nodes and the connected chosen peers that have not answered.</summary>
    private IEnumerable<KnownNode> SilentNodes => _known.Where(node => !HasHandedOver(node) && !IsRemoved(node))
        .UnionBy(news.Nodes.Where(peer => !peer.IsExamined).Select(KnownNodes.Describe), node => node.Identity)
        .Where(node => !lost.Contains(node.Identity)
            && !Answers.Exists(peer => node.Id is null ? NodesWithoutId.MayBe(node, peer, _known) : peer.Id == node.Id));

    private IEnumerable<string> SilentAddresses => news.Dialled.Select(peer => peer.Address).Where(address => !lost.Contains(address)
        && !Answers.Exists(peer => peer.Addresses.Contains(address)) && !_known.Any(node => node.Address == address && IsRemoved(node)));

    /// <summary>Returns one entry for each node that the sealer still waits for.</summary>
    /// <remarks>A label must not depend on who has answered so far, because the operator repeats it.</remarks>
    public IReadOnlyList<AwaitedNode> ListAwaited()
    {
        var nodes = SilentNodes.ToList();
        var unknown = SilentAddresses.Where(address => !nodes.Exists(node => node.Address == address));
        return
        [
            .. unknown.Select(address => new AwaitedNode(address, [address], [])),
            .. nodes.GroupBy(LabelOf).Select(same => new AwaitedNode(
                same.Key,
                [.. same.SelectMany(node => new[] { node.Identity, node.Address }).OfType<string>()],
                [.. same.SelectMany(node => new[] { node.Name, node.Host, node.Address, node.Id?.ToString() }).OfType<string>()])),
        ];
    }

    private string LabelOf(KnownNode node) => node.Id is not { } id ? node.Address ?? node.Name
        : node.Address is { } address && _known.All(other => other.Id == id || other.Address != address) ? address
        : $"{AwaitedNode.Shorten(id)}@{node.Address ?? node.Host}";

    /// <summary>Returns whether a sealer's key is now on another node. Among several sealers, each remembers for the others.</summary>
    private bool HasHandedOver(KnownNode node) => !IsOnlySealer && node.Key is { } key
        && (key == state.Key || (OtherSealers.Contains(key) && news.IsConnected(key)));

    /// <summary>Returns whether a node has left with its key. The only sealer must first rule out that it has got another key.</summary>
    private bool IsRemoved(KnownNode node) => _keys.RoleOf(node.Key) == KeyRole.Stranger && (IsOnlySealer
        ? network.Members?.All(key => key == state.Key || news.IsConnected(key)) == true
        : _keys.IsPrivate || (node.Key is { } retired && network.MaySeal(retired)));
}

/// <summary>A node that a sealer waits for.</summary>
/// <param name="Label">Its entry in the status.</param>
/// <param name="Identities">What counts as lost with it.</param>
/// <param name="Aliases">Other words for it, which further nodes may share.</param>
internal sealed record AwaitedNode(string Label, IReadOnlyList<string> Identities, IReadOnlyList<string> Aliases)
{
    /// <summary>Returns the first 64 bits of a node ID, which no stranger can match.</summary>
    public static string Shorten(Hash256 id) => id.ToString()[..16];
}
