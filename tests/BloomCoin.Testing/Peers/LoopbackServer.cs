using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;

namespace BloomCoin.Testing.Peers;

/// <summary>Accepts connections at 127.0.0.1, and gives each to a function. Disposing the server closes them all.</summary>
public sealed class LoopbackServer : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    [SuppressMessage("Usage", "CA2213", Justification = "It has no timer, and a connection that is accepted late still needs its token.")]
    private readonly CancellationTokenSource _disposed = new();

    /// <param name="serve">Serves one connection. It need not close the socket, or catch the socket's errors.</param>
    /// <param name="port">The port; a free one by default.</param>
    public LoopbackServer(Func<Socket, Task> serve, int port = 0)
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, port));
        _listener.Listen();
        Port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
        _ = Task.Run(async () =>
        {
            while (true) _ = Hold(await _listener.AcceptAsync(), serve);   // throws when the server is disposed
        });
    }

    public int Port { get; }

    public string Address => $"127.0.0.1:{Port}";

    public void Dispose()
    {
        _listener.Dispose();
        _disposed.Cancel();
    }

    private async Task Hold(Socket socket, Func<Socket, Task> serve)
    {
        using (socket)
        await using (_disposed.Token.Register(socket.Dispose))
            await Task.Run(() => serve(socket)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
