using System.Buffers;
using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>
/// Computes merkle roots as Bitcoin does: pairs are hashed with double SHA-256, and the last hash of an odd level is paired with itself.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MerkleRoot
{
    /// <summary>Computes the root of a list of txids. An empty list has the root zero; a single txid is its own root.</summary>
    /// <param name="txids">The txids in the block's order.</param>
    /// <param name="repeatsTail">
    /// True if the two hashes of some pair are equal. The list without the repeated tail has the same root then (CVE-2012-2459).
    /// </param>
    public static Hash256 Compute(ReadOnlySpan<Hash256> txids, out bool repeatsTail)
    {
        repeatsTail = false;
        if (txids.Length <= 1)
            return txids.IsEmpty ? default : txids[0];

        var rented = ArrayPool<Hash256>.Shared.Rent(txids.Length);
        var level = rented.AsSpan(0, txids.Length);
        txids.CopyTo(level);
        while (level.Length > 1)
            level = level[..FoldLevel(level, ref repeatsTail)];
        var root = level[0];
        ArrayPool<Hash256>.Shared.Return(rented);
        return root;
    }

    /// <summary>Replaces a level by the one above it and returns the new length.</summary>
    internal static int FoldLevel(Span<Hash256> level, ref bool repeatsTail)
    {
        Span<byte> pair = stackalloc byte[2 * Hash256.Length];
        for (var i = 0; i < level.Length; i += 2)
        {
            var left = level[i];
            var right = i + 1 < level.Length ? level[i + 1] : left;
            repeatsTail |= i + 1 < level.Length && left == right;
            left.CopyTo(pair);
            right.CopyTo(pair[Hash256.Length..]);
            level[i / 2] = DoubleSha256.Of(pair);
        }
        return (level.Length + 1) / 2;
    }
}
