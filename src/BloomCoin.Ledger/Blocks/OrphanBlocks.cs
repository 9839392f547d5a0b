using BloomCoin.Chain;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Blocks that arrived before their parents. They wait here in case the parent follows.</summary>
/// <remarks>
/// Bounded in number and bytes. The sealer with the largest share loses its oldest orphan, so that one key cannot displace the blocks of
/// others. The sync downloads missing blocks in order, so an evicted one only costs a second download.
/// </remarks>
internal sealed class OrphanBlocks
{
    /// <summary>The largest number of orphans.</summary>
    public const int MaxKept = 100;

    /// <summary>The largest size of all orphans together, in bytes.</summary>
    public const long MaxBytes = 2L * Constants.MaxBlockLength;

    /// <summary>Oldest first.</summary>
    private readonly LinkedList<CandidateBlock> _orphans = [];

    private long _bytes;

    public int Count => _orphans.Count;

    public IEnumerable<CandidateBlock> All => _orphans;

    /// <summary>Adds a block, unless it is here already or breaks a rule that needs no parent.</summary>
    public void Add(CandidateBlock orphan)
    {
        if (orphan.Violation is not null || _orphans.Any(known => known.Hash == orphan.Hash && known.Bytes.Span.SequenceEqual(orphan.Bytes.Span))) return;

        _orphans.AddLast(orphan.Copy());
        _bytes += orphan.Bytes.Length;
        while (_orphans.Count > MaxKept || _bytes > MaxBytes)
        {
            var largest = _orphans.GroupBy(one => one.Block!.Sealer)
                .MaxBy(same => _bytes > MaxBytes ? same.Sum(one => (long)one.Bytes.Length) : same.Count())!;
            Remove(_orphans.Find(largest.First())!);
        }
    }

    /// <summary>Removes and returns the children of a block, in the order of their arrival.</summary>
    public IReadOnlyList<CandidateBlock> TakeChildren(Hash256 parent)
    {
        var children = new List<CandidateBlock>();
        for (var node = _orphans.First; node is not null;)
        {
            var (here, next) = (node, node.Next);
            if (here.Value.Parent == parent)
            {
                children.Add(here.Value);
                Remove(here);
            }

            node = next;
        }

        return children;
    }

    public void Remove(CandidateBlock orphan)
    {
        if (_orphans.Find(orphan) is { } node) Remove(node);
    }

    public void Clear()
    {
        _orphans.Clear();
        _bytes = 0;
    }

    private void Remove(LinkedListNode<CandidateBlock> node)
    {
        _bytes -= node.Value.Bytes.Length;
        _orphans.Remove(node);
    }
}
