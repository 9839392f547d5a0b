using System.Net;
using System.Net.Sockets;

namespace BloomCoin.Testing;

/// <summary>A port of this machine that refuses connections. No other program can listen on it until it is disposed.</summary>
public sealed class ClosedPort : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public ClosedPort() => _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));   // without Listen, the system refuses connections

    public int Number => ((IPEndPoint)_socket.LocalEndPoint!).Port;

    public override string ToString() => _socket.LocalEndPoint!.ToString()!;

    public void Dispose() => _socket.Dispose();
}
