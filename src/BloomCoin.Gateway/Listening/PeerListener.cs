using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Listening;

/// <summary>Accepts inbound connections and runs the sessions of those that <see cref="Admission"/> admits.</summary>
internal sealed class PeerListener(GatewayContext context, IOptions<GatewayOptions> options, Admission admission, SessionHost host) : IDisposable
{
    private const int Backlog = 512;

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
                _ = Hold(await socket.AcceptAsync(stopping));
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

    private async Task Hold(Socket socket)
    {
        try
        {
            using var slot = admission.Admit((IPEndPoint)socket.RemoteEndPoint!);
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

/// <summary>Runs the session of a connected socket from its first byte to its last, and reports it to the peer's grain.</summary>
internal sealed class SessionHost(GatewayContext context, SessionRegistry sessions, MessageTable messages, Admission admission)
{
    /// <summary>The interval at which a dialled peer's grain receives the figures of an open connection.</summary>
    private static readonly TimeSpan ReportEvery = TimeSpan.FromMinutes(5);

    /// <summary>Runs the session of a connection that this node opened.</summary>
    /// <param name="socket">The connected socket.</param>
    /// <param name="isFeeler">True to end the connection after the handshake, without reporting it.</param>
    /// <param name="begun">Receives the session before its first byte.</param>
    /// <param name="onEstablished">Receives the session when the handshake is complete.</param>
    public async Task<HeldSession> HoldOutbound(
        Socket socket, bool isFeeler = false, Action<PeerSession>? begun = null, Action<PeerSession>? onEstablished = null)
    {
        using var slot = admission.Dialled((IPEndPoint)socket.RemoteEndPoint!);
        return await Hold(socket, slot, isFeeler, begun, onEstablished);
    }

    /// <summary>Runs the session of an admitted connection. Completes when it has ended.</summary>
    public async Task<HeldSession> Hold(
        Socket socket, ConnectionSlot slot, bool isFeeler = false, Action<PeerSession>? begun = null, Action<PeerSession>? onEstablished = null)
    {
        Activity.Current = null;   // the activity of whoever dialled ends long before the connection
        var reported = Task.CompletedTask;
        using var connection = new PeerConnection(socket, context.Time, context.Bandwidth, context.Metrics.Traffic);
        var session = new PeerSession(connection, slot.Outbound, context, messages, OnEstablished) { IsFeeler = isFeeler };
        begun?.Invoke(session);
        sessions.Add(session);
        slot.Session = session;
        try
        {
            var cause = await session.Run();
            context.Metrics.Disconnected(cause.Reason, slot.Outbound);
            context.Log.Disconnected(session.Key, SessionMetrics.DirectionOf(slot.Outbound), cause.Reason, cause.Detail);
            if (cause.Fault is { } fault) context.Log.SessionFailed(fault);
            if (session.EstablishedAt is not { } established) return new HeldSession(null, default, cause);

            var held = new HeldSession(context.Time.GetElapsedTime(established), session.Peer!.Services, cause);
            await reported;
            await session.Report.End(cause);
            return held;
        }
        finally
        {
            sessions.Remove(session);
        }

        void OnEstablished(PeerSession established)
        {
            onEstablished?.Invoke(established);
            slot.Establish();
            context.Log.Established(
                established.Key, SessionMetrics.DirectionOf(established.Outbound), established.Peer!.UserAgent, established.ClaimedHeight);
            if (established.Outbound) reported = ReportWhileConnected(established);
            sessions.SignalChange();
        }
    }

    /// <summary>Reports the connection of a dialled peer at its start, at intervals and at its end.</summary>
    private async Task ReportWhileConnected(PeerSession session)
    {
        await session.Report.Begin();
        while (session.Connection.IsOpen)
        {
            await Task.Delay(ReportEvery, context.Time, session.Connection.Closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await session.Report.Repeat();
        }
    }
}

/// <summary>A session that has ended.</summary>
/// <param name="Established">How long it was established; null if the handshake was never complete.</param>
/// <param name="Services">The services that the peer's VERSION offered.</param>
/// <param name="Cause">Why it ended.</param>
internal sealed record HeldSession(TimeSpan? Established, NodeServices Services, CloseCause Cause)
{
    public DisconnectReason Reason => Cause.Reason;
}
