using System.Globalization;
using BloomCoin.Benchmarks.Scale;
using BloomCoin.Client;
using BloomCoin.Peering;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Benchmarks;

/// <summary>A node in a separate process. Its log shows when it was ready and when a sync started and ended.</summary>
internal sealed class NodeUnderTest : IDisposable
{
    /// <summary>The node of this build, or the program that BLOOM_BENCH_NODE names, such as that of a package.</summary>
    public static readonly string[] Program =
        Environment.GetEnvironmentVariable("BLOOM_BENCH_NODE") is { Length: > 0 } other ? [other] : ["dotnet", Path.Combine(AppContext.BaseDirectory, "BloomCoin.Node.dll")];

    /// <summary>The variables that make the runtime compile each method once and optimised.</summary>
    private static readonly string[] Optimised = ["DOTNET_TieredCompilation=0", "DOTNET_ReadyToRun=0"];

    private readonly NodePorts _ports = NodePorts.Free();
    private readonly ChildProcess _process;
    private IHost? _app;

    private NodeUnderTest(string[] program, IEnumerable<string> arguments)
    {
        _process = ChildProcess.StartMeasured(
            "the node",
            [
                .. program, "--Bloom:Network=mainnet", "--Bloom:Mining:Enabled=false", "--Bloom:Cluster:ClientRights=operate",
                .. _ports.Arguments, .. arguments,
            ]);
    }

    /// <summary>
    /// The command that runs this program with the node's settings of the runtime. It compiles each method once and optimised, also
    /// those of libraries: under a light load, compiling again would go on for many minutes, and cost more than the load.
    /// </summary>
    public static string[] AsNode =>
    [
        "env", .. Optimised, "dotnet", "exec",
        "--runtimeconfig", Path.Combine(AppContext.BaseDirectory, "BloomCoin.Node.runtimeconfig.json"), Environment.GetCommandLineArgs()[0],
    ];

    /// <summary>The port for clients.</summary>
    public int ClientPort => _ports.Client;

    /// <summary>The port for peers.</summary>
    public int PeerPort => _ports.Gateway;

    /// <summary>The HTTP port, which serves /metrics.</summary>
    public int HttpPort => _ports.Http;

    public ChildProcess Process => _process;

    /// <summary>The lines of the log so far, without the audit trail of requests.</summary>
    public int LogLines => _process.Output.Count(line => !line.Contains("[4010]", StringComparison.Ordinal));

    /// <summary>The processor time that the node has used so far.</summary>
    public TimeSpan Cpu => _process.Cpu;

    /// <summary>The resident memory of the node's process in bytes.</summary>
    public long Memory => _process.WorkingSet;

    /// <summary>Throws with the node's output if it has ended.</summary>
    public void RequireRunning()
    {
        if (_process.HasExited) throw new InvalidOperationException($"a node has ended{Environment.NewLine}{_process.Everything}");
    }

    /// <summary>Starts a node and waits until it is ready.</summary>
    public static Task<NodeUnderTest> Ready(IEnumerable<string> arguments) => WhenReady(new(Program, arguments));

    /// <summary>The same with another command, such as that of an earlier version.</summary>
    public static Task<NodeUnderTest> Ready(string[] program, IEnumerable<string> arguments) => WhenReady(new(program, arguments));

    /// <summary>The same for a <see cref="CountedSilo"/>.</summary>
    public static Task<NodeUnderTest> ReadyCounted(IEnumerable<string> arguments) =>
        WhenReady(new([.. AsNode, CountedSilo.Verb], arguments));

    private static async Task<NodeUnderTest> WhenReady(NodeUnderTest node)
    {
        try
        {
            await node._process.ReadLine("is ready on");
            return node;
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    /// <summary>Returns the arguments of a node that connects to others.</summary>
    public static IEnumerable<string> ConnectTo(IEnumerable<NodeUnderTest> nodes) => nodes.Select((node, i) => $"--Bloom:Gateway:Connect:{i}=127.0.0.1:{node.PeerPort}");

    /// <summary>Returns the address of a route of the API.</summary>
    public Uri Api(string route) => new($"http://127.0.0.1:{HttpPort}/api/v1/{route}");

    /// <summary>Returns the metrics. A starved node answers 408 at first.</summary>
    public async Task<Samples> ReadMetrics(HttpClient http) =>
        new(await Transient.Read("/metrics", () => http.GetStringAsync(new Uri($"http://127.0.0.1:{HttpPort}/metrics"))));

    /// <summary>Returns why some gateways have closed connections since their start, as in "3 HandshakeTimeout".</summary>
    public static async Task<string> DescribeClosed(IEnumerable<NodeUnderTest> gateways, HttpClient http)
    {
        var metrics = await Task.WhenAll(gateways.Select(gateway => gateway.ReadMetrics(http)));
        var counts = Enum.GetValues<DisconnectReason>().Except([DisconnectReason.RemoteClosed, DisconnectReason.Reconnecting])
            .Select(reason => (Reason: reason, Count: metrics.Sum(samples => samples.Disconnects(reason))));
        return string.Join(", ", counts.Where(one => one.Count > 0).Select(one => $"{one.Count} {one.Reason}").DefaultIfEmpty("none"));
    }

    /// <summary>Pauses the process for some time. Its sockets stay open.</summary>
    public async Task Pause(TimeSpan duration)
    {
        await _process.Pause();
        await Task.Delay(duration, TimeProvider.System);
        await _process.Continue();
    }

    public async Task<IBloomClient> Client() => (await App()).GetRequiredService<IBloomClient>();

    /// <summary>Returns the services of a client app, which connects at the first call and ends with the node.</summary>
    public async Task<IServiceProvider> App()
    {
        if (_app is not null) return _app.Services;
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddBloomCoinClient(
            new ConfigurationBuilder().AddInMemoryCollection([new("Bloom:Client:Gateways:0", $"127.0.0.1:{ClientPort}")]).Build());
        _app = builder.Build();
        await _app.StartAsync();
        return _app.Services;
    }

    /// <summary>Starts a node that connects to peers, and waits until it has synced to a height.</summary>
    /// <returns>The time from the first request to the last block in the store, and the processor time that the node used meanwhile.</returns>
    public static async Task<(TimeSpan Took, TimeSpan Cpu)> Sync(IEnumerable<string> storage, IReadOnlyList<string> peers, int height)
    {
        using var node = new NodeUnderTest(Program, [.. storage, .. peers.Select((peer, i) => $"--Bloom:Gateway:Connect:{i}={peer}")]);
        var (started, cpu) = (TimeOf(await node._process.ReadLine("Syncing from")), node.Cpu);
        return (TimeOf(await node._process.ReadLine($"ended at height {height}")) - started, node.Cpu - cpu);
    }

    /// <summary>Stops the node with SIGTERM, as a service supervisor does.</summary>
    public async Task Stop()
    {
        await _process.Terminate();
        await _process.Exit();
    }

    public void Dispose()
    {
        _app?.StopAsync().GetAwaiter().GetResult();
        _app?.Dispose();
        _process.Dispose();
    }

    private static DateTimeOffset TimeOf(string line) =>
        DateTimeOffset.Parse(line.AsSpan(0, line.IndexOf(' ', StringComparison.Ordinal)), CultureInfo.InvariantCulture);
}
