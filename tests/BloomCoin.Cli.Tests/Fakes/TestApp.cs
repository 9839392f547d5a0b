using BloomCoin.Chain;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Client;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Fakes;

/// <summary>The command line with a node in memory, and a folder for its files.</summary>
internal sealed class TestApp(IBloomClient? node) : IDisposable
{
    private static readonly ClosedPort Closed = new();

    /// <summary>An address at which no node answers.</summary>
    public static string Nowhere => $"{Closed}";

    /// <summary>Alice's address as she hands it out.</summary>
    public static string Alice => AddressText.Format(TestBlocks.Alice);

    /// <summary>Bob's address as he hands it out.</summary>
    public static string Bob => AddressText.Format(TestBlocks.Bob);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-cli-");
    private readonly LineSignal _output = new();
    private readonly LineSignal _error = new();
    private NodeServer? _server;
    private int _healthChecks;

    /// <summary>The clock.</summary>
    public CommandTime Time { get; } = new();

    /// <summary>The environment variables. Without an address, the commands use the node in memory.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>The answers of the user.</summary>
    public TextReader Input { get; set; } = TextReader.Null;

    /// <summary>Why the node is degraded, one reason per line; empty while it is healthy.</summary>
    public string Reasons { get; set; } = "";

    /// <summary>How often the node has been asked for its health.</summary>
    public int HealthChecks => Volatile.Read(ref _healthChecks);

    /// <summary>The node's network; null for the devnet.</summary>
    public ChainParameters? Network { get; set; }

    public string Output => _output.ToString();

    /// <summary>The error of writing the output; null if it succeeds.</summary>
    public string? OutputFault { set => _output.Fault = value; }

    public string Error => _error.ToString();

    public Task<int> Run(params string[] arguments) => Run(CancellationToken.None, arguments);

    /// <summary>Runs a command until it ends or is cancelled.</summary>
    public async Task<int> Run(CancellationToken stop, params string[] arguments)
    {
        if (node is not null) _server ??= await NodeServer.Start(node, reasons: CheckHealth, network: Network, settings: KnowCaller);
        Variables.TryAdd(NodeAddress.Variable, _server?.Address ?? Nowhere);
        var context = new CommandContext(new LineView(_output, TimeProvider.System), _output, _error) { Time = Time, Input = Input, Variable = name => Variables.GetValueOrDefault(name) };
        return await new BloomApp(context).Run(arguments, stop);
    }

    /// <summary>Runs a command, and lets the time pass for which it waits.</summary>
    public async Task<int> RunInTime(params string[] arguments)
    {
        var running = Run(arguments);
        await Time.SkipPauses(until: () => running.IsCompleted);
        return await running;
    }

    /// <summary>Connects to the node in memory.</summary>
    public async Task<NodeApi> Connect() =>
        new(new Uri((_server ??= await NodeServer.Start(node!, network: Network)).Address), token: null, Time);

    /// <summary>Completes when a number of lines have been written.</summary>
    public Task WaitForLines(int count) => _output.WaitForLines(count);

    public string FileWith(byte[] bytes)
    {
        var path = PathOf("with.blocks");
        File.WriteAllBytes(path, bytes);
        return path;
    }

    /// <summary>Returns the value of a fact in the output; null if it is missing.</summary>
    public string? Fact(string name) => Output.Split(Environment.NewLine)
        .Where(line => line.StartsWith(name + " ", StringComparison.Ordinal))
        .Select(line => line[name.Length..].Trim())
        .FirstOrDefault();

    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    public void Dispose()
    {
        _server?.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Spares the server reading all sockets of the machine for each connection. Web.Tests covers that.</summary>
    private static Web.WebSettings KnowCaller(Web.WebSettings settings) => settings with { IsFromOwnUser = _ => true };

    private string CheckHealth()
    {
        Interlocked.Increment(ref _healthChecks);
        return Reasons;
    }
}
