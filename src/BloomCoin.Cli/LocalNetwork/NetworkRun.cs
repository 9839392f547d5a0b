using System.ComponentModel;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.LocalNetwork;

/// <summary>Runs a node for each sealer's key in the folder of a network.</summary>
/// <param name="context">The environment of the command.</param>
/// <param name="folder">The folder, as <c>bloom network new</c> writes it.</param>
/// <param name="settings">Further arguments for each node.</param>
internal sealed class NetworkRun(CommandContext context, string folder, string[] settings)
{
    /// <summary>The environment variable that is added to all ports, so that several networks can run at the same time.</summary>
    public const string OffsetVariable = "BLOOM_NETWORK_OFFSET";

    /// <summary>How far all ports move while one of them is in use.</summary>
    public const int PortStep = 100;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly List<RunningNode> _nodes = [];

    /// <summary>The numbers of the keys in the folder, in ascending order. Each node has the number of its key.</summary>
    private int[] _numbers = [];

    private string Definition => Path.Combine(folder, NewNetwork.FileName);

    /// <summary>Runs the nodes until they have all ended, or stops them on cancellation. Returns the exit code.</summary>
    public async Task<int> Run(CancellationToken cancellation)
    {
        if (!File.Exists(Definition)) return Fail($"there is no {Definition}: bloom network new {folder} --sealers 3 --coins 1000000");
        _numbers = FindKeys();
        var count = _numbers.Length;
        if (count == 0) return Fail($"there is no {NewNetwork.KeyPath(folder, 1)}");
        if (NodeProgram.Find(context.Variable) is not { } program)
        {
            return Fail("bloomcoin is not installed: run ./dev install --node in a clone, or install a package (docs/install.md). "
                + "With dotnet run, first run dotnet build src/BloomCoin.Node. "
                + $"If you have bloomcoin, put its folder on the PATH, or name it in {NodeProgram.Variable}");
        }

        if (ChoosePorts(count) is not { } first) return ExitCode.Refused;
        WarnOfMissingKeys();

        try
        {
            for (var index = 0; index < count; index++)
                _nodes.Add(new RunningNode([.. program, .. SettingsOf(index, first)], LogOf(_numbers[index])));
            var running = await ReportWhenReady(first, cancellation);
            if (running.Count == 0) return Fail("no node has started");
            Print($"Logs are in {folder}. Ctrl+C stops all.");
            await ReportEnds(running, cancellation);
            return _nodes.TrueForAll(node => node.ExitCode == 0) ? ExitCode.Done : Fail("no node runs any more");
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            context.Error.WriteLine();
            Warn("stopping");
            return ExitCode.Done;
        }
        catch (Exception exception) when (exception is Win32Exception or IOException or UnauthorizedAccessException && _nodes.Count < count)
        {
            return Fail($"cannot start node-{_numbers[_nodes.Count]}: {exception.Message}");
        }
        finally
        {
            _nodes.ForEach(node => node.Stop());
            foreach (var node in _nodes) await node.DisposeAsync();
        }
    }

    private int[] FindKeys() =>
    [
        .. from path in Directory.EnumerateFiles(folder, "sealer-*.key", new EnumerationOptions())
           let digits = Path.GetFileNameWithoutExtension(path)["sealer-".Length..]
           let number = int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var parsed) ? parsed : 0
           where number > 0 && Path.GetFileName(path) == Path.GetFileName(NewNetwork.KeyPath(folder, number))
           orderby number
           select number,
    ];

    /// <summary>Names the keys that the folder lacks. Their sealers may run on other machines, or have been replaced.</summary>
    private void WarnOfMissingKeys()
    {
        var sealers = NetworkName.Read(Definition).Parameters?.Definition?.Sealers.Count ?? 0;   // the nodes report a faulty definition
        foreach (var number in Enumerable.Range(1, sealers).Except(_numbers))
            Warn($"there is no {NewNetwork.KeyPath(folder, number)}, so node-{number} does not run here");
    }

    /// <summary>Returns the ports of the first node; null, after a message, if there are none.</summary>
    private NetworkPorts? ChoosePorts(int count)
    {
        var text = context.Variable(OffsetVariable) is { Length: > 0 } given ? given : "0";
        if (!int.TryParse(text, CultureInfo.InvariantCulture, out var offset)
            || offset is < NetworkPorts.MinOffset or > NetworkPorts.MaxOffset)
        {
            Warn($"{OffsetVariable} = \"{text}\" is not a whole number from {NetworkPorts.MinOffset} to {NetworkPorts.MaxOffset}");
            return null;
        }

        for (; offset <= NetworkPorts.MaxOffset; offset += PortStep)
        {
            if (new NetworkPorts(offset).FindTaken(count) is not { } taken) return new NetworkPorts(offset);
            Warn($"port {taken} is in use, so all nodes take ports that are {PortStep} higher");
        }

        Warn("found no free ports");
        return null;
    }

    /// <summary>Returns the settings of a node, which connects to all nodes before it.</summary>
    private string[] SettingsOf(int index, NetworkPorts first)
    {
        var (number, ports) = (_numbers[index], first.After(index));
        return
        [
            $"--Bloom:Network={Definition}",
            $"--Bloom:Mining:KeyFile={NewNetwork.KeyPath(folder, number)}",
            $"--Bloom:DataDirectory={Path.Combine(folder, $"node-{number}")}",
            $"--Bloom:Gateway:Listen=127.0.0.1:{ports.Peers}",
            $"--Bloom:Http:Listen=127.0.0.1:{ports.Http}",
            $"--Bloom:Cluster:SiloPort={ports.Silo}",
            $"--Bloom:Cluster:ClientPort={ports.Client}",
            .. Enumerable.Range(0, index).Select(other => $"--Bloom:Gateway:Connect:{other}=127.0.0.1:{first.After(other).Peers}"),
            .. settings,
        ];
    }

    /// <summary>Prints a line for each node when it is ready or has ended. Returns the indexes of those that are ready.</summary>
    private async Task<List<int>> ReportWhenReady(NetworkPorts first, CancellationToken cancellation)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = ProbeTimeout };
        var ready = new List<int>();
        foreach (var (index, node) in _nodes.Index())
        {
            var (number, ports) = (_numbers[index], first.After(index));
            var page = new Uri($"http://127.0.0.1:{ports.Http}/");
            if (await node.WaitUntilReady(http, page, cancellation))
            {
                Print($"node-{number,-3} process {node.Id,-8} peers 127.0.0.1:{ports.Peers,-6} bloom --node {page}");
                ready.Add(index);
                continue;
            }

            foreach (var line in node.ReadLog().TakeLast(3)) context.Error.WriteLine(line);
            Warn($"node-{number} ended: see {LogOf(number)}");
        }

        return ready;
    }

    /// <summary>Prints a line for each of these nodes when it ends, and returns after the last one.</summary>
    private async Task ReportEnds(List<int> running, CancellationToken cancellation)
    {
        var ends = running.ToDictionary(index => _nodes[index].Ended);
        await foreach (var end in Task.WhenEach(ends.Keys).WithCancellation(cancellation))
        {
            var (node, number) = (_nodes[ends[end]], _numbers[ends[end]]);
            Warn($"node-{number} ended with exit code {node.ExitCode}: see {LogOf(number)}");
        }
    }

    private string LogOf(int number) => Path.Combine(folder, $"node-{number}.log");

    private void Print(string line)
    {
        try
        {
            context.Output.WriteLine(line);
            context.Output.Flush();
        }
        catch (OutputException failure) when (failure.IsUnread)
        {
            // A script has read the lines that it needs, and goes on using the nodes.
        }
    }

    private void Warn(string line) => context.Error.WriteLine($"network: {line}");

    private int Fail(string line)
    {
        Warn(line);
        return ExitCode.Refused;
    }
}
