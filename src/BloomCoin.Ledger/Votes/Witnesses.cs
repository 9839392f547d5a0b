using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>The nodes whose chains a sealer needs if it may have forgotten. Nobody waits for a removed key (spec/finality 4).</summary>
internal sealed class Witnesses(NetworkDefinition network, FinalityState state)
{
    private readonly NetworkKeys _keys = new(network, state.Final.Height);

    /// <summary>The nodes that have been connected, and can still be expected.</summary>
    public IReadOnlyList<KnownNode> Known => [.. state.KnownNodes?.Where(node => IsExpected(node.Name)) ?? []];

    /// <summary>The keys that were, are or will be sealers, except this node's.</summary>
    private IEnumerable<Hash256> Listed =>
        network.Changes.SelectMany(entry => entry.Sealers).Union(network.Sealers).Where(key => key != state.Key);

    private List<Hash256> OtherSealers => field ??= [.. Listed.Where(key => _keys.RoleOf(key) == KeyRole.Sealer)];

    private bool HasRemovedKeys => Listed.Any(key => _keys.RoleOf(key) == KeyRole.Stranger)
        || (_keys.IsPrivate && network.Amendments.Any(proof => proof.Amendment.Change.SetsMembers));

    /// <summary>Returns whether the node has the chains of all nodes that have been connected. A full list may lack some.</summary>
    public bool HaveKnownAnswered(PeerNews news) =>
        state.KnownNodes is not { Count: >= KnownNode.Limit } && Known.All(node => news.Examined.Contains(node.Name));

    /// <summary>Returns whether the node has the chains of its configured peers and seeds.</summary>
    /// <remarks>
    /// An address does not tell whose it is. So after a removal, the keys that remain stand for the addresses: the other sealers, or else
    /// the members. The only sealer still needs its configured peers, which may be sealers that its definition lacks, unless it has
    /// just taken over on the backup of its predecessor.
    /// </remarks>
    public bool HaveDialledAnswered(PeerNews news)
    {
        if (news.Contact != PeerContact.Partial || !HasRemovedKeys) return news.Contact == PeerContact.Complete;
        var mayCountMembers = news.HasConfiguredPeers || state.Wait is { IsKeyNew: true };
        var remaining = OtherSealers.Count > 0 ? OtherSealers : mayCountMembers ? network.Members : null;
        return remaining?.All(key => key == state.Key || news.Examined.Contains(key.ToString())) == true;
    }

    /// <remarks>On an open network a retired sealer can go on reading, and the only sealer has no better witness.</remarks>
    private bool IsExpected(string name) => !Hash256.TryParse(name, out var key) ? !_keys.IsPrivate
        : key != state.Key
            && (_keys.RoleOf(key) != KeyRole.Stranger || !(_keys.IsPrivate || (network.MaySeal(key) && OtherSealers.Count > 0)));
}
