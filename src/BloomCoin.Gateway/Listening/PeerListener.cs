using System.Net;
using System.Net.Sockets;
using BloomCoin.Gateway.Sessions;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Listening;

/// <summary>Accepts inbound connections and runs the sessions of those that <see cref="Admission"/> admits.</summary>
internal sealed class PeerListener(GatewayContext context, IOptions<GatewayOptions> options, Admission admission, SessionHost host) : IDisposable
{
    /// <summary>
    /// The peers of a lost gateway arrive together. A connection that does not fit waits for seconds, until TCP tries again.
    /// </summary>
    private const int Backlog = 4096;

    private readonly TrustedProxies _proxies = new(options.Value.TrustedProxies, context.Trusted, admission.Lasting, context.Time);
    private Socket? _socket;

    /// <summary>The address that peers connect to, with the real port; null before <see cref="Bind"/>.</summary>
    public IPEndPoint? LocalEndPoint => (IPEndPoint?)_socket?.LocalEndPoint;

    /// <summary>Binds the configured port. Throws if it is in use.</summary>
    public void Bind()
    {
        var listen = EndpointAttribute.Parse(options.Value.Listen);
        _socket = new Socket(listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (listen.Address.Equals(IPAddress.IPv6Any)) _socket.DualMode = true;
        _socket.Bind(listen);
        _socket.Listen(Backlog);
    }

    /// <summary>Accepts connections until cancelled.</summary>
    public async Task Run(CancellationToken stopping)
    {
        var socket = _socket!;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                _ = Hold(await socket.AcceptAsync(stopping), stopping);
            }
            catch (SocketException exception) when (!stopping.IsCancellationRequested)
            {
                // The peer gave up before it was accepted, or the process has no file handle left.
                context.Log.AcceptFailed(exception);
                await Task.Delay(TimeSpan.FromMilliseconds(100), context.Time, stopping);
            }
            catch (Exception exception) when (exception is OperationCanceledException or SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    /// <summary>Closes the port. Peers that connect from now on are refused.</summary>
    public void Dispose() => _socket?.Dispose();

    private async Task Hold(Socket socket, CancellationToken stopping)
    {
        try
        {
            var remote = (IPEndPoint?)socket.RemoteEndPoint;
            if (_proxies.Contains(remote!.Address)) remote = await _proxies.ReadPeer(socket, remote);
            using var slot = remote is null || stopping.IsCancellationRequested ? null : admission.Admit(remote);
            if (slot is not null) await host.Hold(socket, slot);
            else socket.Dispose();
        }
        catch (SocketException exception)
        {
            context.Log.AcceptFailed(exception);
            socket.Dispose();
        }
        catch (Exception exception)
        {
            context.Log.SessionFailed(exception);
        }
    }
}
