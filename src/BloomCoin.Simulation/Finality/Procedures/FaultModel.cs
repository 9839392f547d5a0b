using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Procedures;

/// <summary>
/// The cases in which consensus.md admits that a moving key can revert final payments. They are decided by what has truly happened, and
/// never by what a node believes.
/// </summary>
/// <param name="nodes">All machines.</param>
/// <param name="list">The sealers.</param>
/// <param name="areLinked">Returns whether two machines can reach each other.</param>
internal sealed class FaultModel(List<Machine> nodes, SealerList list, Func<Machine, Machine, bool> areLinked)
{
    public const string Lost = "only lost nodes have the payments";
    public const string Unknown = "the only sealer knows no node that has the payments";
    public const string Empty = "a database without a final block reaches no node that has the payments";
    public const string Unmarked = "the key returns to an unmarked database, which reaches no node that has the payments";

    /// <summary>The highest block that a quorum has prepared. It may be final on a machine that is lost.</summary>
    private LinkedBlock? _top;

    /// <summary>The first case that has applied; null while none has.</summary>
    public string? Case { get; private set; }

    /// <summary>Follows the writes of a database.</summary>
    public void Watch(Machine node) => node.Database.Written += before =>
    {
        if (ReferenceEquals(before.Finality, node.Database.State.Finality) || AnchorOf(node) is not { } anchor) return;
        if (anchor.Height > (_top?.Height ?? 0)) _top = anchor;
    };

    /// <summary>Looks at the holder while it runs with the key. Call it after each change of machines or links.</summary>
    /// <param name="holder">The holder.</param>
    /// <param name="isBlank">Whether the key has come to a database without a final block, and has not voted there.</param>
    /// <param name="lost">The machines that the operator has declared lost in this start of the holder.</param>
    public void Examine(Site holder, bool isBlank, IReadOnlyCollection<Machine> lost)
    {
        // Where one sealer may lie, the others remember for it.
        if (Case is not null || list.MayLie > 0 || HasTop(holder.Node)) return;
        var witnesses = nodes.FindAll(HasTop);
        var known = witnesses.FindAll(node => holder.Node.Dials.Contains(node) || holder.Met.Contains(node));
        var isHeard = known.Exists(node => !node.IsStopped && areLinked(node, holder.Node)
            && (holder.Node.Dials.Contains(node) || node.Dials.Contains(holder.Node)));
        if (isBlank) Case = isHeard ? null : Empty;
        else if (holder.IsDeceived) Case = isHeard ? null : Unmarked;
        else if (list.Sealers.Count == 1) Case = known.Count == 0 ? Unknown : known.TrueForAll(lost.Contains) ? Lost : null;
    }

    private static LinkedBlock? AnchorOf(Machine node) => node.Database.State.Blocks.GetValueOrDefault(node.Stored.Anchor.Hash);

    private bool HasTop(Machine node) => _top is null || AnchorOf(node)?.Contains(_top) == true;
}
