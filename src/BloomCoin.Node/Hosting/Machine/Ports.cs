using System.Net;
using System.Net.Sockets;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Node.Hosting;

/// <summary>Says where the node listens, and checks all ports before it starts, so that an error names the key of a port.</summary>
internal static class Ports
{
    /// <summary>How a line of a failed start ends if another process has the port.</summary>
    public const string Taken = "the port is in use";

    private static readonly string[] ListenKeys =
    [
        $"{GatewayOptions.Section}:{nameof(GatewayOptions.Listen)}",
        $"{HttpOptions.Section}:{nameof(HttpOptions.Listen)}",
        $"{HttpOptions.Section}:{nameof(HttpOptions.Entrance)}",
    ];

    /// <summary>Returns the address on which the ports for silos and clients listen.</summary>
    public static IPAddress SiloListener(ClusterOptions cluster) =>
        cluster.AdvertisedAddress is null ? IPAddress.Loopback : IsIPv6(cluster.AdvertisedAddress) ? IPAddress.IPv6Any : IPAddress.Any;

    /// <summary>Replaces 0.0.0.0 with [::], which includes IPv4, in the settings of a silo that advertises an IPv6 address.</summary>
    /// <remarks>[::] is no default, because some machines have no IPv6, and others have a firewall only for IPv4.</remarks>
    public static IConfigurationRoot FollowAdvertisedAddress(IConfigurationRoot settings)
    {
        if (!IsIPv6(settings[$"{ClusterOptions.Section}:{nameof(ClusterOptions.AdvertisedAddress)}"])) return settings;
        foreach (var key in ListenKeys)
        {
            if (settings[key] is { } text && EndpointAttribute.TryParse(text, out var listen) && listen.Address.Equals(IPAddress.Any))
                settings[key] = new IPEndPoint(IPAddress.IPv6Any, listen.Port).ToString();
        }

        return settings;
    }

    public static IEnumerable<string> InUse(SiloRoles roles, ClusterOptions cluster, GatewayOptions gateway, HttpOptions http)
    {
        var silo = SiloListener(cluster);
        (string Key, IPEndPoint EndPoint)[] wanted =
        [
            .. roles.HasFlag(SiloRoles.Gateway) ? [($"{GatewayOptions.Section}:{nameof(gateway.Listen)}", EndpointAttribute.Parse(gateway.Listen))] : Array.Empty<(string, IPEndPoint)>(),
            ($"{HttpOptions.Section}:{nameof(http.Listen)}", EndpointAttribute.Parse(http.Listen)),
            .. http.Entrance is { } entrance
                ? [($"{HttpOptions.Section}:{nameof(http.Entrance)}", EndpointAttribute.Parse(entrance))]
                : Array.Empty<(string, IPEndPoint)>(),
            ($"{ClusterOptions.Section}:{nameof(cluster.SiloPort)}", new IPEndPoint(silo, cluster.SiloPort)),
            ($"{ClusterOptions.Section}:{nameof(cluster.ClientPort)}", new IPEndPoint(silo, cluster.ClientPort)),
        ];
        var taken = new List<Socket>();
        foreach (var (key, endPoint) in wanted)
        {
            if (TryBind(endPoint, taken) is { } problem) yield return $"{key} = {endPoint}: {problem}";
        }

        taken.ForEach(socket => socket.Dispose());
    }

    private static bool IsIPv6(string? text) =>
        IPAddress.TryParse(text, out var address) && address.AddressFamily == AddressFamily.InterNetworkV6;

    /// <summary>Listens on a port, and adds the socket to those that the caller closes. Returns why it cannot.</summary>
    private static string? TryBind(IPEndPoint endPoint, List<Socket> taken)
    {
        try
        {
            var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            taken.Add(socket);
            if (endPoint.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;

            // Without ReuseAddress, which .NET extends to SO_REUSEPORT: Orleans' listeners have it, and two silos could then share a port.
            socket.Bind(endPoint);
            socket.Listen();
            return null;
        }
        catch (SocketException exception)
        {
            return exception.SocketErrorCode switch
            {
                SocketError.AddressAlreadyInUse => Taken,
                SocketError.AccessDenied => "this process has no permission to use the port",
                SocketError.AddressNotAvailable => "this machine does not have this address",
                SocketError.AddressFamilyNotSupported => "this machine has no IPv6; use an IPv4 address, such as 0.0.0.0",
                _ => exception.Message,
            };
        }
    }
}
