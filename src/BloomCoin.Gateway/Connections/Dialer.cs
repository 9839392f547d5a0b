using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Outbound;

namespace BloomCoin.Gateway.Connections;

/// <summary>Opens TCP connections with a timeout of 10 s.</summary>
internal static class Dialer
{
    public static readonly TimeSpan Timeout = RedialPolicy.DialTimeout;

    /// <summary>Connects to an address or name.</summary>
    /// <exception cref="SocketException">The target refuses the connection or does not answer in time.</exception>
    /// <exception cref="OperationCanceledException">The gateway is stopping.</exception>
    public static Task<Socket> Dial(EndPoint target, TimeProvider time, CancellationToken stopping) =>
        Dial((socket, deadline) => socket.ConnectAsync(target, deadline), time, stopping);

    /// <summary>Connects to the first of several addresses that answers.</summary>
    /// <inheritdoc cref="Dial(EndPoint, TimeProvider, CancellationToken)"/>
    public static Task<Socket> Dial(IPAddress[] addresses, int port, TimeProvider time, CancellationToken stopping) =>
        Dial((socket, deadline) => socket.ConnectAsync(addresses, port, deadline), time, stopping);

    private static async Task<Socket> Dial(Func<Socket, CancellationToken, ValueTask> connect, TimeProvider time, CancellationToken stopping)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stopping);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await connect(socket, either.Token);
            return socket;
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            socket.Dispose();
            throw new SocketException((int)SocketError.TimedOut, $"no connection within {Timeout.TotalSeconds:0} s");
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
