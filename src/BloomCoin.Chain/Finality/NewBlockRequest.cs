using System.Buffers.Binary;
using System.ComponentModel;

namespace BloomCoin.Chain.Finality;

/// <summary>The request of a waiting sealer for a new block. It is signed, so that any node can pass it on (spec/finality 4).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NewBlockRequest
{
    /// <summary>Returns what the sealer signs at a time, in Unix seconds.</summary>
    public static byte[] GetSignedBytes(Hash256 genesisHash, uint time)
    {
        Span<byte> seconds = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(seconds, time);
        return [.. "BloomCoin need"u8, .. genesisHash.ToArray(), .. seconds];
    }
}
