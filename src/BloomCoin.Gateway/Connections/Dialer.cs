using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Outbound;

namespace BloomCoin.Gateway.Connections;

/// <summary>Opens TCP connections with a timeout of 10 s.</summary>
internal static class Dialer
{
    public static readonly TimeSpan Timeout = RedialPolicy.DialTimeout;

    /// <summary>The time after which the next address of a name is dialled too, as RFC 8305 recommends.</summary>
    public static readonly TimeSpan Stagger = TimeSpan.FromMilliseconds(250);

    /// <summary>Connects to an address.</summary>
    /// <exception cref="SocketException">The target refuses the connection or does not answer in time.</exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public static async Task<Socket> Dial(IPEndPoint target, TimeProvider time, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(target, either.Token);
            return socket;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            socket.Dispose();
            throw new SocketException((int)SocketError.TimedOut, $"no connection within {Timeout.TotalSeconds:0} s");
        }
        catch (NotSupportedException)
        {
            socket.Dispose();
            throw new SocketException((int)SocketError.AddressFamilyNotSupported, "this machine has no IPv6");
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects to the first of several addresses that answers. A silent address delays the next one only briefly.</summary>
    /// <inheritdoc cref="Dial(IPEndPoint, TimeProvider, CancellationToken)"/>
    public static async Task<Socket> Dial(IEnumerable<IPAddress> addresses, int port, TimeProvider time, CancellationToken cancellation)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (waiting, dials) = (new Queue<IPAddress>(addresses), new List<Task<Socket>>());
        if (waiting.Count == 0) throw new SocketException((int)SocketError.NoData);
        try
        {
            while (true)
            {
                if (waiting.TryDequeue(out var next)) dials.Add(Dial(new IPEndPoint(next, port), time, race.Token));
                var pause = Task.Delay(waiting.Count > 0 ? Stagger : System.Threading.Timeout.InfiniteTimeSpan, time, race.Token);
                await Task.WhenAny([.. dials, pause]);
                cancellation.ThrowIfCancellationRequested();
                if (dials.Find(dial => dial.IsCompleted) is not { } ended) continue;
                dials.Remove(ended);
                if (ended.IsCompletedSuccessfully || dials.Count + waiting.Count == 0) return await ended;
                await Discard(ended);
            }
        }
        finally
        {
            await race.CancelAsync();
            foreach (var dial in dials) await Discard(dial);
        }
    }

    private static async Task Discard(Task<Socket> dial)
    {
        await ((Task)dial).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (dial.IsCompletedSuccessfully) (await dial).Dispose();
    }
}
