using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>Keeps most levels below a <see cref="MerkleRoot"/>, so that a <see cref="MerklePath"/> costs at most 15 hashes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MerkleTree
{
    /// <summary>The lowest level above the txids that is kept. Those between would nearly double the memory.</summary>
    private const int FirstKept = 4, Group = 1 << FirstKept;

    private readonly Hash256[] _txids;

    /// <summary>The levels from <see cref="FirstKept"/> up to the one below the root.</summary>
    private readonly List<Hash256[]> _upper = [];

    private readonly int _depth;

    /// <param name="txids">The txids in the block's order.</param>
    public MerkleTree(IEnumerable<Hash256> txids)
    {
        _txids = [.. txids];
        Span<Hash256> level = _txids.ToArray();
        for (var repeatsTail = false; level.Length > 1; _depth++)
        {
            if (_depth >= FirstKept) _upper.Add(level.ToArray());
            level = level[..MerkleRoot.FoldLevel(level, ref repeatsTail)];
        }

        Root = level.IsEmpty ? default : level[0];
    }

    public Hash256 Root { get; }

    /// <summary>The bytes of the hashes that it keeps.</summary>
    public int Bytes => Hash256.Length * (_txids.Length + _upper.Sum(level => level.Length));

    /// <summary>Returns the position of a txid; -1 if the tree lacks it.</summary>
    public int IndexOf(Hash256 txid) => _txids.AsSpan().IndexOf(txid);

    /// <summary>Returns the neighbours of a txid, from its own level up. The last hash of an odd level is its own neighbour.</summary>
    public IReadOnlyList<Hash256> PathOf(int index)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)_txids.Length, nameof(index));
        var (path, first, repeatsTail) = (new Hash256[_depth], index - (index % Group), false);
        Span<Hash256> group = _txids.AsSpan(first, Math.Min(Group, _txids.Length - first)).ToArray();
        for (var up = 0; up < Math.Min(_depth, FirstKept); up++)
        {
            path[up] = Neighbour(group, (index - first) >> up);
            group = group[..MerkleRoot.FoldLevel(group, ref repeatsTail)];
        }

        for (var up = FirstKept; up < _depth; up++) path[up] = Neighbour(_upper[up - FirstKept], index >> up);
        return path;
    }

    private static Hash256 Neighbour(ReadOnlySpan<Hash256> level, int position) => level[Math.Min(position ^ 1, level.Length - 1)];
}
