using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>A known node or a dialled address, as the operator sees and names it.</summary>
/// <param name="Label">Its entry in the status. It does not depend on who has answered so far, because the operator repeats it.</param>
/// <param name="Identities">What counts as lost with it.</param>
/// <param name="Aliases">Other words for it, which further nodes may share.</param>
internal sealed record ListedNode(string Label, IReadOnlyList<string> Identities, IReadOnlyList<string> Aliases)
{
    private const int ShortLength = 16;

    /// <summary>Its record; null for an address at which no known node is.</summary>
    public KnownNode? Record { get; private init; }

    public bool IsConnected { get; private init; }

    /// <summary>Returns the first 64 bits of a node ID, which no stranger can match.</summary>
    public static string Shorten(Hash256 id) => id.ToString()[..ShortLength];

    public static ListedNode Of(string address) => new(address, [address], []);

    /// <param name="same">Nodes with one label. Only those without an ID can share one.</param>
    /// <param name="known">The store's list.</param>
    /// <param name="connected">The identities of the connected nodes.</param>
    public static ListedNode Of(IReadOnlyList<KnownNode> same, IReadOnlyList<KnownNode> known, IReadOnlySet<string> connected) => new(
        LabelOf(same[0], known),
        [.. same.SelectMany(node => new[] { node.Identity, node.Address }).OfType<string>()],
        [.. same.SelectMany(node => new[] { node.Name, node.Host, node.Address, node.Id?.ToString() }).OfType<string>()])
    {
        Record = same[0],
        IsConnected = same.Any(node => connected.Contains(node.Identity)),
    };

    public static string LabelOf(KnownNode node, IReadOnlyList<KnownNode> known) => node.Id is not { } id ? node.Address ?? node.Name
        : node.Address is { } address && known.All(other => other.Id == id || other.Address != address) ? address
        : $"{Shorten(id)}@{node.Address ?? node.Host ?? KnownNode.Backup}";

    /// <summary>Returns whether a word is its node ID, or the start of that ID as in a label.</summary>
    public bool HasId(string word) => Record?.Id is { } id && (word == Shorten(id) || word == id.ToString());
}
