using System.Globalization;
using System.Text.Json;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>Ordinary peers in as many processes as the limit of open files requires. They spread evenly over some ports.</summary>
internal sealed class CrowdProcesses : IDisposable
{
    public const string Verb = "crowd";

    private const int PeersOfAProcess = 15_000;

    private const string Join = "join", Ports = "ports", Report = "report";

    private readonly ChildProcess[] _processes;

    /// <summary>Starts the peers. They connect one after the other, during <paramref name="arrival"/>.</summary>
    public CrowdProcesses(ScaledCluster cluster, int peers, IEnumerable<int> ports, TimeSpan arrival)
    {
        _processes = [.. Enumerable.Range(0, ((peers - 1) / PeersOfAProcess) + 1).Select(_ => cluster.StartChild(Verb))];
        Use(ports);
        foreach (var (first, process) in _processes.Index())
            process.WriteLine($"{Join} {first} {_processes.Length} {peers} {(int)arrival.TotalMilliseconds}");
    }

    /// <summary>Runs the peers of one process. This is its entry point.</summary>
    public static void Serve()
    {
        var (chain, log, peers) = (ScaledCluster.ReadChain(), new CrowdLog(), new List<OrdinaryPeer>());
        int[] ports = [];
        foreach (var words in ScaledCluster.ReadCommands(chain).Where(words => words.Length > 0))
        {
            var numbers = Array.ConvertAll(words[1..], word => int.Parse(word, CultureInfo.InvariantCulture));
            if (words[0] == Ports) ports = numbers;
            if (words[0] == Report) Console.WriteLine(JsonSerializer.Serialize(log.Take(peers)));
            if (words[0] != Join || numbers is not [var first, var step, var all, var milliseconds]) continue;
            foreach (var number in Enumerable.Range(0, all).Where(number => number % step == first))
            {
                peers.Add(new OrdinaryPeer(number, chain, () => Choose(ports, number / step), log));
                _ = RunAfter(TimeSpan.FromMilliseconds(milliseconds) * number / all, peers[^1]);
            }
        }
    }

    /// <summary>Sets the ports for new connections, as a load balancer would.</summary>
    public void Use(IEnumerable<int> ports) =>
        Array.ForEach(_processes, process => process.WriteLine($"{Ports} {string.Join(' ', ports)}"));

    /// <summary>Returns what the peers have experienced since the last call.</summary>
    public async Task<CrowdReport> TakeReport() => CrowdReport.Join(await Task.WhenAll(_processes.Select(async process =>
    {
        process.WriteLine(Report);
        return JsonSerializer.Deserialize<CrowdReport>(await process.ReadLine())!;
    })));

    public void Dispose() => Array.ForEach(_processes, process => process.Dispose());

    private static int Choose(int[] ports, int peer) => ports[peer % ports.Length];

    private static async Task RunAfter(TimeSpan delay, OrdinaryPeer peer)
    {
        await Task.Delay(delay, TimeProvider.System);
        await peer.Run(CancellationToken.None);
    }
}
