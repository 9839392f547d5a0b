using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Tests.Protocol;

/// <summary>Converts expected bytes that are written as hexadecimal digits, with spaces between fields.</summary>
internal static class Hex
{
    public static byte[] Bytes(string text) => Convert.FromHexString(text.Replace(" ", "", StringComparison.Ordinal));

    /// <summary>Repeats a byte, for hashes that are easy to distinguish.</summary>
    public static string Repeat(string octet, int times) => string.Concat(Enumerable.Repeat(octet, times));

    public static byte[] Filled(byte value, int length)
    {
        var bytes = new byte[length];
        bytes.AsSpan().Fill(value);
        return bytes;
    }
}
