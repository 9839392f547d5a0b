using System.Net;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Processes;

/// <summary>A node as a process: <c>dotnet BloomCoin.Node.dll</c> with its own store and ports.</summary>
internal sealed class NodeProcess : TestNode
{
    /// <summary>The token of each node. Without one, a node allows nothing to the test process, which could be a proxy: it accepts connections too.</summary>
    public const string Token = "a token for all nodes";

    /// <summary>The path of the node that the tests start. It is compiled ahead of time.</summary>
    public static readonly string Program = Path.Combine(AppContext.BaseDirectory, "BloomCoin.Node.dll");

    private readonly ChildProcess _process;

    private NodeProcess(ChildProcess process, NodePorts ports)
        : base(ports) => _process = process;

    public ChildProcess Process => _process;

    /// <summary>Whether another process took one of the ports after it was chosen.</summary>
    private bool PortIsTaken => _process.Errors.Any(IsPortTaken);

    /// <summary>Starts a node and waits until it is ready.</summary>
    public static async Task<NodeProcess> Start(NodeSettings settings, NodePorts? ports = null)
    {
        for (var attempt = 1; ; attempt++)
        {
            var node = Launch(settings, ports ?? NodePorts.Free());
            try
            {
                if (await node.BecomeReady()) return node;
            }
            catch
            {
                await node.DisposeAsync();   // a remaining process would slow down later tests
                throw;
            }

            var (isTaken, output) = (node.PortIsTaken, node.Process.Everything);
            await node.DisposeAsync();
            if (!isTaken || attempt == PortAttempts)
                throw new InvalidOperationException($"the node did not start{Environment.NewLine}{output}");
            ports = null;
        }
    }

    /// <summary>Starts a node without waiting. It may fail or be killed during the start.</summary>
    public static NodeProcess Launch(NodeSettings settings, NodePorts ports) =>
        new(ChildProcess.Start(
            settings.Program, [$"--Bloom:Http:Token={Token}", .. settings.Arguments, .. ports.Arguments], under: settings.Under,
            environment: settings.IsUnderLoad ? [("DOTNET_TC_CallCounting", "1")] : []), ports);

    /// <summary>Starts a node that may never become ready, and waits until it prints a text.</summary>
    public static async Task<NodeProcess> LaunchUntil(NodeSettings settings, string line)
    {
        for (var attempt = 1; ; attempt++)
        {
            var node = Launch(settings, NodePorts.Free());
            await Eventually.True($"the node prints \"{line}\" or exits", () => node.Process.HasExited || node.Process.Says(line));
            if (node.Process.Says(line)) return node;

            await node.Process.Exit();
            var (isTaken, output) = (node.PortIsTaken, node.Process.Everything);
            await node.DisposeAsync();
            if (!isTaken || attempt == PortAttempts) throw new InvalidOperationException($"the node exited without printing \"{line}\"{Environment.NewLine}{output}");
        }
    }

    /// <summary>Returns the content of /metrics.</summary>
    public Task<string> Metrics() => Http.GetStringAsync(new Uri($"http://{Ports.Address}:{Ports.Http}/metrics"));

    /// <summary>Kills the process with SIGKILL and waits until it has ended.</summary>
    public async Task Kill()
    {
        _process.Kill();
        Assert.Equal(ChildProcess.Killed, await _process.Exit());
    }

    public override ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task<bool> BecomeReady()
    {
        var isReady = false;
        await Eventually.True("the node is ready or exits", async () =>
            _process.HasExited || (isReady = await Health("ready") == HttpStatusCode.OK));
        return isReady;
    }
}

/// <summary>The settings of a node.</summary>
/// <param name="Store">The store.</param>
/// <param name="Network">mainnet, to which the reference chain belongs, or devnet.</param>
/// <param name="Connect">A peer to stay connected to.</param>
/// <param name="RoundsPerSecond">The speed of its miner; null to disable mining.</param>
internal sealed record NodeSettings(NodeStore Store, string Network = "mainnet", string? Connect = null, int? RoundsPerSecond = null)
{
    /// <summary>The token with which the Orleans clients of tests operate. As a named one, it leaves local programs their rights.</summary>
    public const string ClientToken = "a token for Orleans clients";

    public bool HasClientToken { get; init; } = true;

    /// <summary>The program to run; the current version by default.</summary>
    public string Program { get; init; } = "BloomCoin.Node";

    /// <summary>Whether the node names its slow parts, as in production. Tests fill the processors, so by default it does not.</summary>
    public bool NamesSlowParts { get; init; }

    /// <summary>A command that runs the program, such as ip netns exec; none by default.</summary>
    public IReadOnlyList<string> Under { get; init; } = [];

    /// <summary>Whether the runtime should optimise frequently used code, which only pays off in longer tests.</summary>
    public bool IsUnderLoad { get; init; }

    /// <summary>The setting for trusted peers. By default there are none, so that local peers are treated like remote ones.</summary>
    public string Trust { get; init; } = "Trusted=";

    /// <summary>Whether a <see cref="HostedNode"/> exports its metrics. A process always does.</summary>
    public bool HasMetrics { get; init; }

    /// <summary>Whether a <see cref="HostedNode"/> declares silent silos dead, as a process does. A busy machine can silence one.</summary>
    public bool DetectsFailures { get; init; }

    /// <summary>Changes the services of a <see cref="HostedNode"/>.</summary>
    public Action<IServiceCollection>? Services { get; init; }

    /// <summary>Additional arguments.</summary>
    public IReadOnlyList<string> More { get; init; } = [];

    public IEnumerable<string> Arguments =>
    [
        $"--Bloom:Network={Network}",
        "--Logging:LogLevel:BloomCoin.Gateway=Information",   // logs connections and how they ended, which Production does not
        $"--Bloom:Gateway:{Trust}",
        "--Bloom:Gateway:BandwidthLimit=0",   // no limit, because tests transfer whole chains; other tests cover the limit
        RoundsPerSecond is { } pace ? $"--Bloom:Mining:RoundsPerSecond={pace}" : "--Bloom:Mining:Enabled=false",
        .. NamesSlowParts ? Array.Empty<string>() : ["--Bloom:SlowAfterMs=0"],
        .. !HasClientToken ? Array.Empty<string>()
            : [$"--Bloom:Http:Tokens:tests:Token={ClientToken}", "--Bloom:Http:Tokens:tests:Rights=operate"],
        .. More,
        .. Store.Arguments,
        .. Connect is null ? Array.Empty<string>() : [$"--Bloom:Gateway:Connect:0={Connect}"],
    ];
}
