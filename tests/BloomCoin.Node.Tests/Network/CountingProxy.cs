using System.Net;
using System.Net.Sockets;

namespace BloomCoin.Node.Tests.Network;

/// <summary>
/// A TCP proxy that counts bytes, so that a test can act after an exact number of them. It can be stopped and restarted like a server.
/// </summary>
internal sealed class CountingProxy : IDisposable
{
    private readonly int _target;
    private readonly Lock _lock = new();
    private LoopbackServer _server;
    private long _left = long.MaxValue;
    private Action? _atZero;

    public CountingProxy(int targetPort) => (_target, _server) = (targetPort, new LoopbackServer(Join));

    public int Port => _server.Port;

    public string Address => _server.Address;

    /// <summary>Calls <paramref name="action"/> once after a number of further bytes, counted in both directions.</summary>
    public void After(long bytes, Action action)
    {
        lock (_lock) (_left, _atZero) = (bytes, action);
    }

    /// <summary>Closes all connections and rejects new ones.</summary>
    public void Cut() => _server.Dispose();

    /// <summary>Listens on the same port again.</summary>
    public void Mend() => _server = new LoopbackServer(Join, Port);

    public void Dispose() => Cut();

    private async Task Join(Socket near)
    {
        using var far = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        near.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, _target);
        await Task.WhenAny(Pump(near, far), Pump(far, near));
    }

    private async Task Pump(Socket from, Socket to)
    {
        var buffer = new byte[64 * 1024];
        await using var output = new NetworkStream(to);
        while (await from.ReceiveAsync(buffer) is > 0 and var count)
        {
            for (var sent = 0; sent < count;)
            {
                var part = Reserve(count - sent);
                await output.WriteAsync(buffer.AsMemory(sent, part));
                sent += part;
                Spend(part);
            }
        }
    }

    /// <summary>Returns how many bytes may be forwarded before the action is due: at least one.</summary>
    private int Reserve(int count)
    {
        lock (_lock) return (int)Math.Clamp(_left, 1, count);
    }

    private void Spend(int count)
    {
        Action? due = null;
        lock (_lock)
        {
            _left -= count;
            if (_left <= 0) (due, _atZero) = (_atZero, null);
            if (_left <= 0) _left = long.MaxValue;
        }

        due?.Invoke();
    }
}
