using System.Runtime.InteropServices;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.HostileHour;

/// <summary>Creates the frames of the attacks.</summary>
internal static class Frames
{
    private const int ChecksumAt = FrameHeader.Size - 1;

    public static byte[] WithWrongMagic()
    {
        var frame = Wire.Ping(1);
        frame[0] ^= 1;
        return frame;
    }

    public static byte[] WithWrongChecksum()
    {
        var frame = Wire.Ping(1);
        frame[ChecksumAt] ^= 1;
        return frame;
    }

    /// <summary>Creates a header that announces 4 GiB, without a payload.</summary>
    public static byte[] WithWrongLength() => Wire.Header(MessageType.Block, uint.MaxValue);

    /// <summary>Creates 63 phases with their correct coherence.</summary>
    public static byte[] Phase(uint height, ushort[] phases) =>
        Wire.Phase(height, (float)BloomCoin.Phases.OrderParameter.Of(phases).R, MemoryMarshal.AsBytes<ushort>(phases));

    public static byte[] GetBlocks(params ReadOnlySpan<Hash256> hashes) => Wire.GetBlocks(Hash256.Join(hashes));

    public static byte[] Repeated(int times, byte[] frame) => [.. Enumerable.Repeat(frame, times).SelectMany(bytes => bytes)];
}
