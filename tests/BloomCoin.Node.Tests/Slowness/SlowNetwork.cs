using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Orleans.Configuration;

namespace BloomCoin.Node.Tests.Slowness;

/// <summary>The node that has a slow part.</summary>
public enum SlowNode
{
    OnlySealer,
    OneOfFour,

    /// <summary>A node without a key.</summary>
    Reader,

    /// <summary>The gateway of an only sealer that is a cluster.</summary>
    Gateway,
}

/// <summary>The part that is slow.</summary>
public enum SlowPart
{
    /// <summary>Each answer of PostgreSQL.</summary>
    Answers,

    /// <summary>Each commit of PostgreSQL, by up to 100 ms.</summary>
    Commits,

    /// <summary>Each flush of SQLite.</summary>
    Disk,

    /// <summary>The process stands still for the delay, after each 20 ms in which it has run.</summary>
    Processor,

    /// <summary>Each round trip between the two silos.</summary>
    SiloLink,

    /// <summary>Each round trip to the node's peers.</summary>
    PeerLink,
}

/// <summary>Real nodes with five blocks a second that trust no address. One part of the last node can be slowed.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal sealed class SlowNetwork(SlowNode role, SlowPart part, PostgreSqlServer server) : IAsyncDisposable
{
    private readonly List<TestNode> _nodes = [];
    private readonly List<NodeStore> _stores = [];

    /// <summary>The links that have the delay, half of it in each direction.</summary>
    private readonly List<Link> _links = [];

    private string? _database;
    private CancellationTokenSource? _slowed;
    private Task _slowing = Task.CompletedTask;

    public OwnNetwork Files { get; } = new(role == SlowNode.OneOfFour ? 4 : 1, change: plain => plain with
    {
        Quorum = NetworkDefinition.SmallestQuorum(plain.Sealers.Count),
        MinBlockTimeMs = 200,
        IdleTime = NetworkDefinition.MaxIdleTime,
        Reward = 0,
        Allocations = [.. Enumerable.Repeat(new TransactionOutput(SteadyPayer.Coin, plain.Sealers[0]), SteadyPayer.Coins)],
    });

    public TestNode Slow => _nodes[^1];

    /// <summary>The node that gets the payments: a healthy one, if there is another sealer.</summary>
    public TestNode Paid => role == SlowNode.Gateway ? Slow : _nodes[0];

    /// <summary>The link to the database of the slow node.</summary>
    public Link DatabaseLink => _links[0];

    public async Task Start()
    {
        var isCluster = role == SlowNode.Gateway;
        if (isCluster || part is SlowPart.Answers or SlowPart.Commits) _database = await server.CreateDatabase();
        var others = role switch { SlowNode.OnlySealer => 0, SlowNode.OneOfFour => 3, _ => 1 };
        for (var number = 0; number < others; number++)
        {
            var sealer = Files.Sealer(number, Add(isCluster ? _database : null), roundsPerSecond: 400);
            await Launch(sealer, isCluster ? ["--Bloom:Roles=Compute"] : Dial(isSlow: false));
        }

        var store = Add(part == SlowPart.Answers ? DelayDatabase(_database!) : _database);
        var settings = role is SlowNode.Reader or SlowNode.Gateway
            ? new NodeSettings(store, Files.Network)
            : Files.Sealer(others, store, roundsPerSecond: 400);
        await Launch(settings, isCluster ? ["--Bloom:Roles=Gateway"] : Dial(isSlow: part == SlowPart.PeerLink));
    }

    /// <summary>Slows the part from now on; zero ends that.</summary>
    public async Task SetDelay(TimeSpan delay)
    {
        await EndSlowing();
        _links.ForEach(link => link.Delay = delay / 2);
        if (part == SlowPart.Commits)
        {
            await Sql.Run(_database!, "ALTER SYSTEM SET commit_siblings = 0");
            await Sql.Run(_database!, $"ALTER SYSTEM SET commit_delay = {delay.Ticks / TimeSpan.TicksPerMicrosecond}");
            await Sql.Run(_database!, "SELECT pg_reload_conf()");
        }

        if (delay == TimeSpan.Zero || part is not (SlowPart.Disk or SlowPart.Processor)) return;
        _slowed = new CancellationTokenSource();
        var (process, end) = (((NodeProcess)Slow).Process, _slowed.Token);
        _slowing = part == SlowPart.Disk ? DelayFlushes(process.Id, delay, end) : Throttle(process, delay, end);
    }

    public async ValueTask DisposeAsync()
    {
        await EndSlowing();
        _links.ForEach(link => link.Delay = TimeSpan.Zero);
        foreach (var node in Enumerable.Reverse(_nodes)) await node.DisposeAsync();
        foreach (var link in _links) await link.DisposeAsync();
        _stores.ForEach(store => store.Dispose());
        Files.Dispose();
    }

    private static async Task DelayFlushes(int process, TimeSpan delay, CancellationToken end)
    {
        var inject = $"--inject=all:delay_enter={delay.TotalMilliseconds}ms";
        await using var strace = ChildProcess.StartCommand(
            "strace", ["strace", "-f", "-o", "/dev/null", "--trace=fsync,fdatasync", inject, "-p", $"{process}"]);
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await strace.Terminate();
        await strace.Exit();
    }

    /// <remarks>A shell sends the signals, because starting a program for each one would take longer than the process may run.</remarks>
    private static async Task Throttle(ChildProcess process, TimeSpan delay, CancellationToken end)
    {
        const string Script = "exec 3<> <(:); while kill -STOP $0; do read -rt $1 -u 3; kill -CONT $0; read -rt 0.02 -u 3; done";
        await using (ChildProcess.StartCommand("bash", ["bash", "-c", Script, $"{process.Id}", $"{delay.TotalSeconds}"]))
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!process.HasExited) await process.Continue();
    }

    private async Task EndSlowing()
    {
        using var slowed = _slowed;
        _slowed = null;
        if (slowed is not null) await slowed.CancelAsync();
        await _slowing;
    }

    private NodeStore Add(string? database)
    {
        _stores.Add(database is null ? NodeStore.Sqlite() : NodeStore.PostgreSql(database));
        return _stores[^1];
    }

    private Link AddLink(int port)
    {
        _links.Add(new Link(() => port));
        return _links[^1];
    }

    private string DelayDatabase(string database)
    {
        var settings = new NpgsqlConnectionStringBuilder(database);
        (settings.Host, settings.Port) = ("127.0.0.1", AddLink(settings.Port).Port);
        return settings.ToString();
    }

    private string[] Dial(bool isSlow) => [.. _nodes.Select((peer, number) =>
        $"--Bloom:Gateway:Connect:{number}=127.0.0.1:{(isSlow ? AddLink(peer.Ports.Gateway).Port : peer.Ports.Gateway)}")];

    private async Task Launch(NodeSettings settings, string[] more)
    {
        var name = $"--Bloom:Cluster:SiloName=silo-{_nodes.Count}";
        settings = settings with
        {
            NamesSlowParts = true,
            IsUnderLoad = true,
            More = [.. settings.More, .. more, "--Bloom:Gateway:AllowPrivateAddresses=false", name],
        };
        _nodes.Add(part == SlowPart.SiloLink
            ? await HostedNode.Start(settings with
            {
                DetectsFailures = true,
                Services = services => services.PostConfigure<EndpointOptions>(ListenBehindLink),
            })
            : await NodeProcess.Start(settings));
    }

    private void ListenBehindLink(EndpointOptions endpoints)
    {
        endpoints.SiloListeningEndpoint = new IPEndPoint(IPAddress.Loopback, endpoints.SiloPort);
        endpoints.SiloPort = AddLink(endpoints.SiloPort).Port;
    }
}
