using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>A pair of connected sockets. Each frame between them is recorded.</summary>
internal sealed class Wiretap : IDisposable
{
    private readonly Stranger[] _inner;

    private Wiretap(Socket[] outer, Stranger[] inner)
    {
        (Ends, _inner) = (outer, inner);
        _ = Forward(inner[0], inner[1]);
        _ = Forward(inner[1], inner[0]);
    }

    /// <summary>The two sockets.</summary>
    public Socket[] Ends { get; }

    /// <summary>The types of all frames, in both directions.</summary>
    public ConcurrentQueue<MessageType> Seen { get; } = new();

    public static async Task<Wiretap> Make()
    {
        var (first, second) = (await Connect(), await Connect());
        return new Wiretap([first.Outer, second.Outer], [new(first.Inner), new(second.Inner)]);
    }

    public int Count(MessageType type) => Seen.Count(seen => seen == type);

    public void Dispose()
    {
        foreach (var socket in _inner) socket.Dispose();
    }

    private static async Task<(Socket Outer, Socket Inner)> Connect()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var inner = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await inner.ConnectAsync(listener.LocalEndPoint!, TestContext.Current.CancellationToken);
        return (await listener.AcceptAsync(TestContext.Current.CancellationToken), inner);
    }

    /// <summary>Ends with the connection, or with an exception when the test has ended.</summary>
    private async Task Forward(Stranger from, Stranger to)
    {
        while (await from.Next(CancellationToken.None) is { } message)
        {
            Seen.Enqueue(message.Type);
            await to.Send(Wire.Frame(message.Type, message.Payload), CancellationToken.None);
        }
    }
}
