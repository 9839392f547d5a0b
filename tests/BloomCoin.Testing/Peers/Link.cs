using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace BloomCoin.Testing.Peers;

/// <summary>
/// A TCP relay between two nodes. While it is down, bytes wait as they do in a network that loses every packet: neither side sees an error.
/// </summary>
public sealed class Link : IAsyncDisposable
{
    private readonly LoopbackServer _server;
    private readonly Func<int?> _target;
    private readonly Lock _lock = new();
    private TaskCompletionSource _up = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenSource _connections = new();
    private int _dials, _silenced, _roundTrips;

    /// <param name="target">Returns the port of the node that is dialled; null while it does not run.</param>
    public Link(Func<int?> target)
    {
        _target = target;
        _up.SetResult();
        _server = new LoopbackServer(near => Join(near, _connections.Token));
    }

    public string Address => _server.Address;

    public int Port => _server.Port;

    /// <summary>The longest series of requests so far, on any connections, of which each followed the answer to the one before.</summary>
    public int RoundTrips => Volatile.Read(ref _roundTrips);

    /// <summary>The number of connections so far.</summary>
    public int Dials => Volatile.Read(ref _dials);

    /// <summary>Connections are closed at once until <see cref="Dials"/> has passed this number.</summary>
    public int RefusesUpTo { get; set; }

    /// <summary>The least time for which bytes are under way.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Loses all further packets of the open connections, as a firewall does that has forgotten them. New ones work.</summary>
    public void Silence() => Volatile.Write(ref _silenced, Dials);

    /// <summary>Lets the waiting bytes and all later ones pass, or holds them back.</summary>
    public void Set(bool isUp)
    {
        lock (_lock)
        {
            if (isUp) _up.TrySetResult();
            else if (_up.Task.IsCompleted) _up = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Closes the connections, so that the waiting bytes are lost. The node dials again.</summary>
    public Task Reset() => Interlocked.Exchange(ref _connections, new CancellationTokenSource()).CancelAsync();

    public async ValueTask DisposeAsync()
    {
        _server.Dispose();
        await Reset();
        _connections.Dispose();
    }

    private async Task Join(Socket near, CancellationToken reset)
    {
        var number = Interlocked.Increment(ref _dials);
        using var far = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        near.NoDelay = true;
        if (number <= RefusesUpTo || _target() is not { } port) return;
        await Relay(near, far, port, number, reset).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (IsSilent(number)) await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, reset);   // the connection's end is lost too
    }

    private bool IsSilent(int connection) => connection <= Volatile.Read(ref _silenced);

    /// <summary>Ends, with an exception or without, when either side has closed its connection.</summary>
    private async Task Relay(Socket near, Socket far, int port, int number, CancellationToken reset)
    {
        await far.ConnectAsync(IPAddress.Loopback, port, reset);
        var request = 0;
        await Task.WhenAny(
            Pump(near, far, number, onReceived: () => request = RoundTrips + 1, onSending: null, reset),
            Pump(far, near, number, onReceived: null, onSending: CountAnswer, reset));

        void CountAnswer()
        {
            lock (_lock) _roundTrips = Math.Max(_roundTrips, request);
        }
    }

    /// <summary>Receives while earlier bytes are under way, so that the delays do not add up.</summary>
    private async Task Pump(Socket from, Socket to, int number, Action? onReceived, Action? onSending, CancellationToken reset)
    {
        var (time, underWay) = (TimeProvider.System, Channel.CreateBounded<(byte[] Bytes, long Since)>(64));
        _ = Receive();
        await using var output = new NetworkStream(to);
        await foreach (var (bytes, since) in underWay.Reader.ReadAllAsync(reset))
        {
            if (Delay - time.GetElapsedTime(since) is { Ticks: > 0 } left) await Task.Delay(left, time, reset);
            await _up.Task.WaitAsync(reset);
            onSending?.Invoke();
            if (!IsSilent(number)) await output.WriteAsync(bytes, reset);
        }

        async Task Receive()
        {
            try
            {
                var buffer = new byte[16 * 1024];
                while (await from.ReceiveAsync(buffer, reset) is > 0 and var count)
                {
                    onReceived?.Invoke();
                    await underWay.Writer.WriteAsync((buffer[..count], time.GetTimestamp()), reset);
                }
            }
            finally
            {
                underWay.Writer.Complete();
            }
        }
    }
}
