using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Listening;

/// <summary>Learns a peer's address from the PROXY header of a balancer that the operator has named. Thread-safe.</summary>
/// <remarks>Such a balancer must send the header. Otherwise a peer behind the balancer could send one with any address.</remarks>
internal sealed class TrustedProxies(IEnumerable<string> networks, TrustedNetworks trusted, LastingRefusals refusals, TimeProvider time)
{
    /// <summary>The most connections that wait for their header. Further ones are closed.</summary>
    public const int MaxWaiting = 4096;

    private readonly TrustedNetworks _networks = TrustedNetworks.Parse(string.Join(',', networks));
    private int _waiting;

    public bool Contains(IPAddress address) => _networks.Contains(address);

    /// <summary>Consumes the header, and returns the peer that it names; null if the connection must be closed.</summary>
    /// <remarks>A peer that the header does not name has the balancer's address, unless it would be trusted for that address.</remarks>
    public async Task<IPEndPoint?> ReadPeer(Socket socket, IPEndPoint balancer)
    {
        try
        {
            if (Interlocked.Increment(ref _waiting) > MaxWaiting) return null;
            using var deadline = new CancellationTokenSource(Handshake.Timeout, time);
            var (header, length) = (new byte[128], 0);
            int? missing;
            while ((missing = ProxyHeader.CountMissing(header.AsSpan(0, length))) > 0)
            {
                if (length + missing > header.Length) Array.Resize(ref header, length + missing.Value);
                var received = await socket.ReceiveAsync(header.AsMemory(length, missing.Value), deadline.Token);
                if (received == 0) return null;   // a health check
                length += received;
            }

            if (missing != 0 || !ProxyHeader.TryRead(header.AsSpan(0, length), out var peer))
            {
                refusals.AddMissingHeader(balancer.Address);
                return null;
            }

            if (peer is null && !await Speaks(socket, deadline.Token)) return null;
            if (peer is null && trusted.Contains(balancer.Address))
            {
                refusals.AddNamelessPeer(balancer.Address);
                return null;
            }

            refusals.Remove(PeerAddress.AccountOf(balancer.Address));
            return peer ?? balancer;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    /// <summary>Returns false for a health check, which closes or resets its connection after the header.</summary>
    private static async Task<bool> Speaks(Socket socket, CancellationToken deadline)
    {
        try
        {
            return await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, deadline) > 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
