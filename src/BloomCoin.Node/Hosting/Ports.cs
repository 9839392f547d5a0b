using System.Net;
using System.Net.Sockets;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Node.Hosting;

/// <summary>Checks all ports before the node starts, so that an error names the key of a port that is in use.</summary>
internal static class Ports
{
    /// <summary>How a line of a failed start ends if another process has the port.</summary>
    public const string Taken = "the port is in use";

    public static IEnumerable<string> InUse(SiloRoles roles, ClusterOptions cluster, GatewayOptions gateway, HttpOptions http)
    {
        var silo = cluster.AdvertisedAddress is null ? IPAddress.Loopback : IPAddress.Any;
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

    /// <summary>Listens on a port, and adds the socket to those that the caller closes. Returns why it cannot.</summary>
    private static string? TryBind(IPEndPoint endPoint, List<Socket> taken)
    {
        try
        {
            var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            taken.Add(socket);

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
