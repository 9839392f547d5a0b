using System.Buffers.Binary;
using System.Globalization;
using System.Net;

namespace BloomCoin.Web.Facts;

/// <summary>Formats the network prefix of a peer, which tells where phases and connections come from without naming an address.</summary>
/// <remarks>
/// The gateway encodes a prefix as an integer: 0 for a trusted peer; (4 &lt;&lt; 32 | the 16 bits of the /16 &lt;&lt; 16) for IPv4;
/// (6 &lt;&lt; 32 | the 32 bits of the /32) for IPv6. In both cases the low 32 bits are the first four bytes of the network address.
/// </remarks>
internal static class NetworkPrefix
{
    /// <summary>Shown for trusted peers, which have no prefix.</summary>
    public const string None = "trusted";

    /// <summary>Returns the prefix of an address, including loopback addresses.</summary>
    public static string Of(IPAddress address)
    {
        var bytes = (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes();
        var length = bytes.Length == 4 ? 2 : 4;
        bytes.AsSpan(length).Clear();
        return string.Create(CultureInfo.InvariantCulture, $"{new IPAddress(bytes)}/{length * 8}");
    }

    /// <summary>Formats an encoded prefix, such as 203.0.0.0/16 or 2001:db8::/32. Returns the hexadecimal value if the encoding is unknown.</summary>
    public static string Format(ulong key)
    {
        if (key == 0) return None;
        Span<byte> address = stackalloc byte[16];
        address.Clear();
        BinaryPrimitives.WriteUInt32BigEndian(address, (uint)key);
        return (key >> 32, key & 0xFFFF) switch
        {
            (4, 0) => $"{new IPAddress(address[..4])}/16",
            (6, _) => $"{new IPAddress(address)}/32",
            _ => $"0x{key:x}",
        };
    }
}
