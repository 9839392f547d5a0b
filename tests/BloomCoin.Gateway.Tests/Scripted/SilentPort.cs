using System.Net;
using System.Net.Sockets;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>A port that drops connections, as a firewall does. Linux ignores them while the listener's backlog is full.</summary>
internal sealed class SilentPort : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _waiting = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public SilentPort()
    {
        _listener.Bind(new IPEndPoint(ScriptedPeer.NewAddress(), 0));
        _listener.Listen(0);
        _waiting.Connect(EndPoint);
    }

    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndPoint!;

    public void Dispose()
    {
        _waiting.Dispose();
        _listener.Dispose();
    }
}
