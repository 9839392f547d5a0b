using System.Net.Sockets;
using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Connections;

internal sealed partial class PeerConnection
{
    /// <summary>Null on a plain connection.</summary>
    private TlsChannel? _tls;

    /// <summary>The hash of the certificate that the peer showed in this connection; null on a plain connection.</summary>
    public Hash256? PeerCertificate => _tls?.PeerCertificate;

    public bool IsEncrypted => _tls is not null;

    /// <summary>Whether <see cref="BeginsWithTls"/> has seen the PROXY header of a balancer instead.</summary>
    public bool HasProxyHeader { get; private set; }

    /// <summary>
    /// Waits for the peer's first bytes without consuming them, and returns whether they begin TLS. False if the connection ends.
    /// </summary>
    public async ValueTask<bool> BeginsWithTls()
    {
        var first = new byte[ProxyHeader.PrefixLength];
        try
        {
            var received = await _socket.ReceiveAsync(first, SocketFlags.Peek, Closing);
            HasProxyHeader = ProxyHeader.Begins(first.AsSpan(0, received));
            return received > 0 && first[0] == PeerTls.FirstByte;
        }
        catch (Exception exception) when (IsEndOfSocket(exception))
        {
            Close(DisconnectReason.RemoteClosed, exception.Message);
            return false;
        }
    }

    /// <summary>Runs the TLS handshake, and closes the connection if it fails. Call it before <see cref="Run"/>.</summary>
    public async Task Encrypt(PeerTls tls, bool isClient)
    {
        await Task.Yield();   // a handshake takes milliseconds of the processor, in which the listener must go on accepting
        try
        {
            _tls = await tls.Open(_socket, isClient, Closing);
            _tls.Wire.OnDelivered();
        }
        catch (Exception exception)   // the peer's bytes decide which exception the parsers of TLS and X.509 throw
        {
            Close(DisconnectReason.TlsFailed, $"no TLS handshake: {exception.GetBaseException().Message}");
        }
    }

    /// <summary>
    /// The receive loop inside TLS. It is separate, so that the plain loop keeps its synchronous reads and its small state.
    /// </summary>
    private async Task ReceiveEncrypted(IFrameSink sink, TlsChannel tls)
    {
        using var buffer = _buffer;
        var nextTurn = new PoolSignal();
        var inTurn = 0;
        try
        {
            while (IsOpen)
            {
                if (inTurn >= TurnBytes)
                {
                    inTurn = 0;
                    var turn = nextTurn.Wait();
                    nextTurn.Set();
                    await turn;
                }

                if (buffer.IsEmpty)
                {
                    buffer.Dispose();   // an idle connection holds no array
                    _ = await tls.Stream.ReadAsync(Memory<byte>.Empty, Closing);
                }

                int received;
                using (LeasePartialFrame(buffer))
                {
                    received = !buffer.IsEmpty && _needed > ReceiveBuffer.Ahead
                        ? await ReceiveUnlessAskedAgain(buffer)
                        : await tls.Stream.ReadAsync(buffer.Room(_needed), Closing);
                }

                if (!Accept(buffer, received)) return;
                if (received > 0) inTurn += tls.Wire.OnDelivered();
                while (!Handle(sink, buffer)) await WaitForSink(sink, buffer);
            }
        }
        catch (Exception exception) when (IsEndOfSocket(exception))
        {
            Close(DisconnectReason.RemoteClosed, exception.GetBaseException().Message);
        }
    }

    private async ValueTask<int> SendEncrypted(TlsChannel tls, ReadOnlyMemory<byte> bytes)
    {
        var sending = Write();
        return sending.IsCompleted ? await sending : await WaitForReader(sending);

        async ValueTask<int> Write()
        {
            await tls.Stream.WriteAsync(bytes, Closing);
            return bytes.Length;
        }
    }
}
