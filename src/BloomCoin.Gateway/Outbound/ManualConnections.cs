using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Outbound;

/// <summary>Opens the connections that an operator requests. Each is dialled once and not replaced when it ends.</summary>
internal sealed class ManualConnections(GatewayContext context, SessionHost host)
{
    /// <summary>The time for the name, the dial and the handshake. It ends before the HTTP request, which would blame this node.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    /// <summary>Connects to a peer. Completes with its address when the handshake is complete.</summary>
    /// <exception cref="PeerUnavailableException">The connection or the handshake failed; the message says why.</exception>
    public async Task<string> Connect(string name, int port)
    {
        var (target, limit) = (Chain.HostAndPort.Format(name, port), $"within {Timeout.TotalSeconds:0} s");
        using var deadline = new CancellationTokenSource(Timeout, context.Time);
        Socket socket;
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(name, deadline.Token).WaitAsync(deadline.Token);
            socket = await Dialer.Dial(addresses, port, context.Time, deadline.Token);
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException or OperationCanceledException)
        {
            var why = exception is OperationCanceledException ? $"no connection {limit}" : exception.Message;
            throw new PeerUnavailableException($"{target} does not answer: {why}", exception);
        }

        var established = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var late = deadline.Token.Register(() => established.TrySetCanceled(deadline.Token));
        var holding = Hold(socket, established);
        await Task.WhenAny(established.Task, holding);
        if (established.Task.IsCompletedSuccessfully) return await established.Task;
        var cause = established.Task.IsCanceled ? $"it was not complete {limit}" : await holding;
        throw new PeerUnavailableException($"{target} answers, but the handshake failed: {cause}");
    }

    /// <summary>Runs the session, and returns why it ended.</summary>
    private async Task<string> Hold(Socket socket, TaskCompletionSource<string> established)
    {
        try
        {
            var held = await host.HoldOutbound(socket, onEstablished: Report, overridesBan: true);
            return $"{held.Reason}: {held.Cause.Detail}";
        }
        catch (SocketException exception)
        {
            return exception.Message;   // of the second dial
        }
        catch (Exception exception)
        {
            context.Log.SessionFailed(exception);
            return exception.Message;
        }

        void Report(PeerSession session)
        {
            if (!established.TrySetResult(PeerAddress.Display(session.Key)))
                session.Connection.Close(DisconnectReason.HandshakeTimeout, "the operator was told that it has failed");
        }
    }
}
