using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// The nodes that may have later blocks or votes of a sealer's key, and which of them have answered. Nobody waits for a removed key, or for
/// a node that the operator has declared lost (spec/finality 4).
/// </summary>
/// <param name="network">The definition of the network.</param>
/// <param name="state">The sealer's state.</param>
/// <param name="news">What the sealer knows of its peers.</param>
/// <param name="lost">The names and addresses of the lost nodes.</param>
internal sealed class Witnesses(NetworkDefinition network, FinalityState state, PeerNews news, IReadOnlySet<string> lost)
{
    private readonly NetworkKeys _keys = new(network, state.Final.Height);

    /// <summary>Whether the node has the chains of all nodes that have been connected. A full list may lack some.</summary>
    public bool HaveKnownAnswered => state.KnownNodes is not { Count: >= KnownNode.Limit } && !SilentKnown.Any();

    /// <summary>Whether the node has the chains of its configured peers and seeds.</summary>
    /// <remarks>
    /// An address does not tell whose it is. So after a removal, the keys that remain stand for the addresses: the other sealers, or else
    /// the members. The only sealer still needs its configured peers, which may be sealers that its definition lacks, unless it has
    /// just taken over on the backup of its predecessor.
    /// </remarks>
    public bool HaveDialledAnswered
    {
        get
        {
            if (news.Contact != PeerContact.Partial) return news.Contact == PeerContact.Complete;
            if (news.Silent.Count > 0 && news.Silent.All(lost.Contains)) return true;
            var mayCountMembers = news.HasConfiguredPeers || state.Wait is { IsKeyNew: true };
            var remaining = !HasRemovedKeys ? null : OtherSealers.Count > 0 ? OtherSealers : mayCountMembers ? network.Members : null;
            return remaining?.All(key => key == state.Key || news.IsConnected(key)) == true;
        }
    }

    /// <summary>The recorded nodes that have not answered, and can still be expected.</summary>
    private IEnumerable<KnownNode> SilentKnown => state.KnownNodes?.Where(node => IsExpected(node.Name) && !node.IsAmong(lost)
        && !news.Examined.Contains(node.Name) && !news.HasAnsweredAt(node.Address)) ?? [];

    /// <summary>The keys that were, are or will be sealers, except this node's.</summary>
    private IEnumerable<Hash256> Listed =>
        network.Changes.SelectMany(entry => entry.Sealers).Union(network.Sealers).Where(key => key != state.Key);

    private List<Hash256> OtherSealers => field ??= [.. Listed.Where(key => _keys.RoleOf(key) == KeyRole.Sealer)];

    private bool HasRemovedKeys => Listed.Any(key => _keys.RoleOf(key) == KeyRole.Stranger)
        || (_keys.IsPrivate && network.Amendments.Any(proof => proof.Amendment.Change.SetsMembers));

    /// <summary>Returns one name for each node that the sealer still waits for: its address if it was dialled.</summary>
    /// <remarks>The name must not depend on whether a gateway has reported yet, because the operator repeats it.</remarks>
    public IReadOnlyList<string> ListAwaited()
    {
        var dialled = HaveDialledAnswered ? [] : news.Silent.Where(name => !lost.Contains(name)).ToList();
        return [.. dialled.Union(SilentKnown.Select(node => node.Address ?? node.Name))];
    }

    /// <remarks>
    /// The only sealer has no other sealer as a witness. So it also needs the node that has had its key, and a retired sealer that can go
    /// on reading an open network.
    /// </remarks>
    private bool IsExpected(string name) => !Hash256.TryParse(name, out var key) ? !_keys.IsPrivate
        : key == state.Key ? OtherSealers.Count == 0
        : _keys.RoleOf(key) != KeyRole.Stranger || !(_keys.IsPrivate || (network.MaySeal(key) && OtherSealers.Count > 0));
}
