using System.Diagnostics;
using System.Globalization;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>Peers in a separate process, so that this process's processor time and memory are those of the gateway only. The hidden verb "peers" starts it.</summary>
internal sealed class PeerProcess(ChildProcess process) : IDisposable
{
    public const string Verb = "peers";

    private readonly ChildProcess _process = process;

    /// <summary>The time from the first connection to the last handshake.</summary>
    public TimeSpan Took { get; private set; }

    /// <summary>Starts peers that send PHASEs over all connections as fast as the gateway reads them.</summary>
    public static PeerProcess Blast(int port, int connections) => Start("blast", port, connections);

    /// <summary>Starts peers that complete the handshake and then send nothing.</summary>
    /// <returns>The process of the peers, after the last handshake is complete.</returns>
    public static async Task<PeerProcess> Idle(int port, int connections)
    {
        var peers = Start("idle", port, connections);
        peers.Took = TimeSpan.FromSeconds(double.Parse(await peers._process.ReadLine(), CultureInfo.InvariantCulture));
        return peers;
    }

    /// <summary>Runs the peers. This is the entry point of their process.</summary>
    public static async Task Serve(string[] arguments)
    {
        var (port, connections) = (int.Parse(arguments[1], CultureInfo.InvariantCulture), int.Parse(arguments[2], CultureInfo.InvariantCulture));
        if (arguments[0] == "blast")
        {
            PeerSockets.Blast(port, connections);
            return;
        }

        var start = Stopwatch.GetTimestamp();
        var sockets = await PeerSockets.Establish(port, connections);
        Console.WriteLine(Stopwatch.GetElapsedTime(start).TotalSeconds.ToString(CultureInfo.InvariantCulture));
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System);
        GC.KeepAlive(sockets);
    }

    public void Dispose() => _process.Dispose();

    private static PeerProcess Start(string what, int port, int connections) => new(ChildProcess.StartMeasured(
        Verb, "dotnet", typeof(PeerProcess).Assembly.Location, Verb, what, $"{port}", $"{connections}"));
}
