using System.Buffers.Binary;
using System.ComponentModel;

namespace BloomCoin.Chain.Finality;

/// <summary>The answer with which a node proves its node ID (spec/finality 4.3).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NodeIdProof
{
    /// <summary>Returns what the node signs.</summary>
    /// <param name="genesisHash">The genesis hash of the network.</param>
    /// <param name="challenge">The random bytes of the question.</param>
    /// <param name="finalHeight">The height of the node's final block.</param>
    public static byte[] GetSignedBytes(Hash256 genesisHash, Hash256 challenge, uint finalHeight)
    {
        Span<byte> height = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(height, finalHeight);
        return [.. "BloomCoin node"u8, .. genesisHash.ToArray(), .. challenge.ToArray(), .. height];
    }
}
