using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace BloomCoin.Chain;

/// <summary>Reads the address of a node: a host name or IP address, and a port.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HostAndPort
{
    /// <summary>The port for peers (spec/wire-protocol 1).</summary>
    public const int DefaultPort = 8333;

    /// <summary>Describes what is accepted as a seed.</summary>
    public const string SeedForm = "a host, or a host and port, such as seed.example.org or 203.0.113.7:8333";

    /// <summary>Returns whether a text can be the seed of a network: a host, whose port is <see cref="DefaultPort"/> unless the text has one.</summary>
    public static bool IsSeed(string text) => TryParse(text, DefaultPort, out _);

    /// <summary>Parses a host with a port. An IPv6 address with a port needs brackets.</summary>
    /// <param name="text">The text. Blanks around it do not count.</param>
    /// <param name="defaultPort">The port of a host without one; null if a port is required.</param>
    /// <param name="address">The host and its port.</param>
    public static bool TryParse(string text, int? defaultPort, [NotNullWhen(true)] out DnsEndPoint? address)
    {
        address = null;
        text = text.Trim();
        if (defaultPort is { } usual && IsHost(text)) address = new DnsEndPoint(text.Trim('[', ']'), usual);
        else if (text.LastIndexOf(':') is > 0 and var colon
            && ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
            && IsHost(text[..colon]))
            address = new DnsEndPoint(text[..colon].Trim('[', ']'), port);
        return address is not null;
    }

    /// <summary>Parses an IP address with or without a port, by the rules of <see cref="TryParseIP"/>. A missing port is 0.</summary>
    public static bool TryParseEndpoint(string text, [NotNullWhen(true)] out IPEndPoint? endpoint) =>
        IPEndPoint.TryParse(text, out endpoint)
        && (endpoint.AddressFamily != AddressFamily.InterNetwork || TryParseIP(text.Split(':')[0], out _));

    /// <summary>Returns a host and port as <see cref="TryParse"/> reads them, with an IPv6 address in brackets.</summary>
    public static string Format(string host, int port) => host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}";

    /// <summary>Parses an IP address. Rejects forms that .NET reads in another way than people: 010 as the octal number of 8, and 10.1 as 10.0.0.1.</summary>
    public static bool TryParseIP(string text, [NotNullWhen(true)] out IPAddress? address) =>
        IPAddress.TryParse(text, out address) && (address.AddressFamily != AddressFamily.InterNetwork || address.ToString() == text);

    /// <summary>Returns whether a text is a host name or IP address. Names do not end with a number, so such a text must be an IP address.</summary>
    public static bool IsHost(string text)
    {
        var endsWithNumber = !text.AsSpan(text.LastIndexOf('.') + 1).ContainsAnyExceptInRange('0', '9');
        return Uri.CheckHostName(text) != UriHostNameType.Unknown && (!endsWithNumber || TryParseIP(text, out _));
    }
}
