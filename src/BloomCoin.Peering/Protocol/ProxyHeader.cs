using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace BloomCoin.Peering.Protocol;

/// <summary>The header with which a TCP balancer names the peer behind a connection: versions 1 and 2 of the PROXY protocol.</summary>
public static class ProxyHeader
{
    /// <summary>The longest header that is accepted. Version 2 can have extensions, which are ignored.</summary>
    public const int MaxLength = 4096;

    /// <summary>The bytes by which <see cref="Begins"/> recognises a header.</summary>
    public const int PrefixLength = 5;

    private const int MaxLine = 107, FixedLength = 16;
    private const byte Local = 0x20, Proxied = 0x21, TcpOverIPv4 = 0x11, TcpOverIPv6 = 0x21;

    private static ReadOnlySpan<byte> LinePrefix => "PROXY"u8;

    private static ReadOnlySpan<byte> Signature => "\r\n\r\n\0\r\nQUIT\n"u8;

    /// <summary>Returns whether the first bytes of a connection are those of a header.</summary>
    public static bool Begins(ReadOnlySpan<byte> first) => first.StartsWith(LinePrefix) || first.StartsWith(Signature[..PrefixLength]);

    /// <summary>Returns how many more bytes certainly belong to the header: 0 if it is complete, and null if it is no header.</summary>
    public static int? CountMissing(ReadOnlySpan<byte> received)
    {
        if (received.Length < PrefixLength) return PrefixLength - received.Length;
        if (!Begins(received)) return null;
        if (received.StartsWith(LinePrefix))
            return received.EndsWith("\r\n"u8) ? 0 : received.Length >= MaxLine ? null : received[^1] == '\r' ? 1 : 2;
        if (received.Length < FixedLength) return FixedLength - received.Length;
        var length = FixedLength + BinaryPrimitives.ReadUInt16BigEndian(received[(FixedLength - sizeof(ushort))..]);
        return received.StartsWith(Signature) && length <= MaxLength ? length - received.Length : null;
    }

    /// <summary>Reads a complete header. Returns false if it is malformed.</summary>
    /// <param name="header">Bytes for which <see cref="CountMissing"/> returns 0.</param>
    /// <param name="source">The peer; null if the balancer names none, as for its own health check.</param>
    public static bool TryRead(ReadOnlySpan<byte> header, out IPEndPoint? source)
    {
        source = null;
        if (header.StartsWith(LinePrefix)) return TryReadLine(Encoding.ASCII.GetString(header[..^2]).Split(' '), out source);
        var (command, family) = (header[Signature.Length], header[Signature.Length + 1]);
        if (command != Proxied) return command == Local;
        if (family is not (TcpOverIPv4 or TcpOverIPv6)) return true;

        // Two addresses, then two ports. The source comes first in both pairs.
        var size = family == TcpOverIPv4 ? 4 : 16;
        var body = header[FixedLength..];
        if (body.Length < 2 * (size + sizeof(ushort))) return false;
        source = new IPEndPoint(new IPAddress(body[..size]), BinaryPrimitives.ReadUInt16BigEndian(body[(2 * size)..]));
        return true;
    }

    private static bool TryReadLine(string[] words, out IPEndPoint? source)
    {
        source = null;
        if (words is ["PROXY", "UNKNOWN", ..]) return true;
        if (words is not ["PROXY", "TCP4" or "TCP6", var text, _, var number, _]
            || !Chain.HostAndPort.TryParseIP(text, out var address)
            || (words[1] == "TCP4") != (address.AddressFamily == AddressFamily.InterNetwork)
            || !ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var port))
        {
            return false;
        }

        source = new IPEndPoint(address, port);
        return true;
    }
}
