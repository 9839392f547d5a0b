using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace BloomCoin.Testing.Processes;

/// <summary>Hands out TCP ports that no other test gets, in any process, also while their node has not started yet or is stopped.</summary>
/// <remarks>A process owns a block of ports by holding the UDP port with the block's first number until it ends.</remarks>
public static class ReservedPorts
{
    private const int BlockLength = 64;

    /// <summary>
    /// The ports to choose from. The test of <c>./dev network</c> has those below and above, and the system takes still higher ones for
    /// outgoing connections.
    /// </summary>
    private const int Lowest = 13_500, Highest = 30_000;

    private static readonly Lock Lock = new();
    private static readonly List<Socket> Claims = [];
    private static int _next, _left;

    /// <summary>Returns the first of up to 64 consecutive ports.</summary>
    public static int Take(int count = 1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, BlockLength);
        using var locked = Lock.EnterScope();
        if (count > _left) (_next, _left) = (ClaimBlock(), BlockLength);
        (_next, _left) = (_next + count, _left - count);
        return _next - count;
    }

    /// <summary>Returns an address of this machine with such a port.</summary>
    public static string TakeEndPoint(string address = "127.0.0.1") => $"{address}:{Take()}";

    private static int ClaimBlock()
    {
        var taken = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port).ToHashSet();
        int[] blocks = [.. Enumerable.Range(0, (Highest - Lowest) / BlockLength).Select(block => Lowest + (block * BlockLength))];
        RandomNumberGenerator.Shuffle<int>(blocks);
        return blocks.First(first => !Enumerable.Range(first, BlockLength).Any(taken.Contains) && TryClaim(first));
    }

    private static bool TryClaim(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            Claims.Add(socket);
            return true;
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket.Dispose();
            return false;
        }
    }
}
