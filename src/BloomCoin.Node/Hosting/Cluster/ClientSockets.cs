using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace BloomCoin.Node.Hosting;

/// <summary>Gives the port for clients Kestrel's sockets, whose buffers have limits.</summary>
/// <remarks>Orleans' own sockets read whatever a client sends, and keep whatever it does not read.</remarks>
internal static class ClientSockets
{
    /// <summary>The bytes that a connection reads ahead, and that it writes ahead.</summary>
    public const int Buffer = 256 << 10;

    /// <summary>Replaces the second of Orleans' two listeners, whose key is internal. The first one is for silos.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var own = services.Last(service => service.IsKeyedService && service.ServiceType == typeof(IConnectionListenerFactory));
        var options = new SocketTransportOptions
        {
            MaxReadBufferSize = Buffer,
            MaxWriteBufferSize = Buffer,
            CreateBoundListenSocket = Bind,
        };
        services.Remove(own);
        services.AddKeyedSingleton<IConnectionListenerFactory>(own.ServiceKey, (provider, _) =>
            new SocketTransportFactory(Options.Create(options), provider.GetRequiredService<ILoggerFactory>()));
    }

    /// <summary>Accepted sockets inherit the keepalive, which frees the place of a client whose machine has vanished.</summary>
    private static Socket Bind(EndPoint endpoint)
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 90);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 30);
        return socket;
    }
}
