using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>Applies the rules of <see cref="KnownNodes"/> to the steps of one writer. Called under the writer's lock.</summary>
/// <param name="key">The sealer's key; null if the node has none.</param>
/// <param name="time">The clock.</param>
internal sealed class NodeRecorder(Hash256? key, TimeProvider time)
{
    /// <summary>The identities of the nodes that the operator has dropped since the last step.</summary>
    private readonly HashSet<string> _forgotten = [];

    /// <summary>The state that a restored or copied store has brought; null once a step has taken note of it.</summary>
    private FinalityState? _copied;

    /// <summary>The news from which the stored list follows. Most steps bring none.</summary>
    private (PeerNews? News, IReadOnlyList<KnownNode>? Known) _recorded;

    /// <summary>Lets the next step note that the store is a backup or a copy.</summary>
    public void NoteCopy(FinalityState state) => _copied = state;

    /// <summary>Lets the next step drop all absent nodes that a word names, except those that the node would still dial.</summary>
    /// <remarks>A connected node that is named by its ID gets a new record, which ends the memory of its copies.</remarks>
    public ForgetReport Forget(string word, IReadOnlyList<KnownNode> known, PeerNews news)
    {
        var connected = KnownNodes.ListConnected(news);
        var named = known.Select(node => (Node: node, Entry: ListedNode.Of([node], known, connected)))
            .Where(one => one.Entry.Label == word || one.Entry.HasId(word) || one.Entry.Aliases.Contains(word)).ToList();
        var dropped = named.FindAll(one => one.Entry.IsConnected
            ? one.Node.Copies is not null && (one.Entry.Label == word || one.Entry.HasId(word))
            : !IsSilentAddress(one.Node.Address));
        _forgotten.UnionWith(dropped.Select(one => one.Node.Identity));
        return new ForgetReport([.. dropped.Select(one => one.Entry.Label)], dropped.Count > 0 ? null
            : IsSilentAddress(word) || named.Exists(one => !one.Entry.IsConnected)
                ? "a sealer waits for each configured peer and seed: first remove the address from Bloom:Gateway:Connect or from the seeds"
            : named.Count > 0 ? "that node is connected"
            : "the node knows no node of that name; bloom nodes lists them");

        bool IsSilentAddress(string? address) => news.Dialled.Any(peer => peer.Address == address && peer.Name is null);
    }

    /// <summary>Returns the list from which a step begins; the same object if nothing has changed.</summary>
    public IReadOnlyList<KnownNode>? Prepare(NetworkDefinition network, FinalityState state, BlockId tip)
    {
        var known = state.KnownNodes;
        if (_copied is not null && SealerRecovery.IsEveryNodeAWitness(state.ScopeAt(tip).InCharge(network, tip.Height + 1)))
        {
            var original = DescribeOriginal(_copied);
            if (known is not null || original is not null) known = KnownNodes.Inherit(known ?? [], original);
        }

        // An original that voted with this key is the node that this one replaces.
        bool IsDropped(KnownNode node) =>
            (node.IsOriginal && key is not null && node.Key == key) || (_forgotten.Count > 0 && _forgotten.Contains(node.Identity));
        return known?.Any(IsDropped) == true ? [.. known.Where(node => !IsDropped(node))] : known;
    }

    /// <summary>Returns the list after a step. Where the other sealers are a quorum, a sealer needs only them.</summary>
    /// <param name="network">The definition of the step.</param>
    /// <param name="step">The step.</param>
    /// <param name="known">The result of <see cref="Prepare"/>.</param>
    /// <param name="lost">The identities of the nodes that the operator has declared lost.</param>
    /// <param name="news">The news of peers.</param>
    public IReadOnlyList<KnownNode>? Record(
        NetworkDefinition network, FinalityStep step, IReadOnlyList<KnownNode>? known, IReadOnlyList<string> lost, PeerNews news)
    {
        if (ReferenceEquals(_recorded.News, news) && ReferenceEquals(_recorded.Known, known) && lost.Count == 0) return known;
        var lists = step.State.ScopeAt(step.Tip).InCharge(network, step.Tip.Height + 1);
        var isSealer = key is { } own && network.MaySeal(own);
        var recordsAll = SealerRecovery.IsEveryNodeAWitness(lists) || (isSealer && lists.Count == 0);
        if (!recordsAll && !isSealer) return null;

        // A sealer records only while it votes, so its wait is over.
        var before = (known ?? []).Select(node => isSealer ? node with { IsInherited = null } : node).ToList();
        var keys = new NetworkKeys(network, step.State.Final.Height);
        var updated = KnownNodes.Update(before, news, keys, time.GetUtcNow())
            .Where(node => !lost.Contains(node.Identity) && (recordsAll || (node.Key is { } other && network.MaySeal(other)))).ToList();
        updated = KnownNodes.Trim(updated, news, keys);
        _recorded = (news, updated.SequenceEqual(known ?? []) ? known : updated);
        return _recorded.Known;
    }

    /// <summary>Takes over a step that is stored.</summary>
    public void Apply()
    {
        _copied = null;
        _forgotten.Clear();
    }

    /// <remarks>A store that waits may have run without its key, so only one that does not wait names the key of its node.</remarks>
    private KnownNode? DescribeOriginal(FinalityState state) => state.IdSeed is not { } seed ? null
        : new(state is { Key: { } voter, Wait: null or { Cause: WaitCause.NewKey } } ? $"{voter}" : KnownNode.Backup, time.GetUtcNow())
        {
            Id = NodeIdKey.Of(seed).Id,
        };
}
