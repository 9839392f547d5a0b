using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>Keeps all levels below a <see cref="MerkleRoot"/>, so that a <see cref="MerklePath"/> costs no further hashes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MerkleTree
{
    /// <summary>From the txids up to the root.</summary>
    private readonly List<Hash256[]> _levels;

    /// <param name="txids">The txids in the block's order.</param>
    public MerkleTree(IEnumerable<Hash256> txids)
    {
        _levels = [[.. txids]];
        for (var repeatsTail = false; _levels[^1].Length > 1;)
        {
            Hash256[] level = [.. _levels[^1]];
            _levels.Add(level[..MerkleRoot.FoldLevel(level, ref repeatsTail)]);
        }
    }

    public Hash256 Root => _levels[^1].FirstOrDefault();

    /// <summary>Returns the neighbours of a txid, from its own level up. The last hash of an odd level is its own neighbour.</summary>
    public IReadOnlyList<Hash256> PathOf(int index)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)_levels[0].Length, nameof(index));
        return [.. _levels.SkipLast(1).Select((level, up) => level[Math.Min((index >> up) ^ 1, level.Length - 1)])];
    }
}
