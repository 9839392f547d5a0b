using System.Security.Cryptography;

namespace BloomCoin.Gateway.Sessions;

/// <summary>
/// The nonce in VERSION. On a sealed network its upper half is the time of the node's start, by which two nodes with one key agree on which
/// of them came later (spec/members 3).
/// </summary>
internal static class NodeNonce
{
    /// <param name="start">The time of the start; null for a nonce that is all random.</param>
    public static ulong Create(DateTimeOffset? start)
    {
        var random = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        return start is { } time ? ((ulong)time.ToUnixTimeSeconds() << 32) | (uint)random : random;
    }
}
