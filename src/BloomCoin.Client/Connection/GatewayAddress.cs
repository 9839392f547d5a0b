using BloomCoin.Chain;

namespace BloomCoin.Client.Connection;

/// <summary>The address of a node's Orleans client port: a host name or IP address, and a port. IPv6 addresses are written in brackets.</summary>
internal readonly record struct GatewayAddress(string Host, int Port)
{
    /// <summary>Describes the accepted format in error messages.</summary>
    public const string Form = "HOST:PORT with a port from 1 to 65535, as in 127.0.0.1:30000 or [::1]:30000";

    /// <summary>The client port of a node on this machine with the default configuration.</summary>
    public static readonly GatewayAddress Default = new("127.0.0.1", 30000);

    public static bool TryParse(ReadOnlySpan<char> text, out GatewayAddress address)
    {
        address = HostAndPort.TryParse(text.ToString(), defaultPort: null, out var read) && read.Host.Contains(':') == text.Contains('[')
            ? new(read.Host, read.Port)
            : default;
        return address != default;
    }

    public override string ToString() => HostAndPort.Format(Host, Port);
}
