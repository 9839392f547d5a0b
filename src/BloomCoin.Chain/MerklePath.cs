using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>Proves that a txid is in the tree of a <see cref="MerkleRoot"/>, with its neighbour on each level.</summary>
/// <remarks>
/// An inner node cannot pass for a txid, nor a txid for an inner node: an inner node is the hash of 64 bytes, and the signing bytes of the
/// shortest transaction have 92.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MerklePath
{
    /// <summary>The most levels. No block has room for that many transactions.</summary>
    public const int MaxLength = 30;

    /// <summary>Returns the root to which a path leads; null if no tree has a txid with these neighbours at this position.</summary>
    public static Hash256? FindRoot(Hash256 txid, int index, IReadOnlyList<Hash256> path)
    {
        if (path.Count > MaxLength || index < 0 || index >> path.Count != 0) return null;
        var hash = txid;
        foreach (var neighbour in path)
        {
            // A hash on the right that equals its neighbour is only the copy that fills an odd level.
            var isRight = (index & 1) == 1;
            if (isRight && neighbour == hash) return null;
            (hash, index) = (isRight ? HashPair(neighbour, hash) : HashPair(hash, neighbour), index >> 1);
        }

        return hash;
    }

    private static Hash256 HashPair(Hash256 left, Hash256 right) => DoubleSha256.Of(Hash256.Join([left, right]));
}
