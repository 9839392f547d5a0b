using System.Net;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>A cluster of compute silos and gateways on one PostgreSQL database. By default each is a process.</summary>
internal sealed class SiloCluster : IAsyncDisposable
{
    /// <summary>
    /// The collections of tests with a cluster, on this host and on separate ones. Each runs one test at a time: more than two clusters would start too
    /// many processes at once, and two <see cref="NetworkLab"/>s would use the same addresses.
    /// </summary>
    public const string OneAtATime = "clusters of processes", OnSeparateHosts = "clusters on separate hosts";

    private readonly List<ClusterSilo> _silos = [];

    private SiloCluster(string database) => Database = database;

    public string Database { get; }

    public IReadOnlyList<ClusterSilo> Silos => _silos;

    /// <summary>The gateway of a cluster inside the test process.</summary>
    public HostedNode Gateway => (HostedNode)this["gateway-1"].Running;

    public ClusterSilo this[string name] => _silos.Single(silo => silo.Name == name);

    /// <summary>Starts compute-1, compute-2, ..., gateway-1, ... in parallel, and waits until all are ready.</summary>
    /// <param name="database">An empty database.</param>
    /// <param name="settings">The settings of all silos, except the store.</param>
    /// <param name="compute">The number of compute silos.</param>
    /// <param name="gateways">The number of gateways.</param>
    public static Task<SiloCluster> Start(string database, Func<NodeStore, NodeSettings> settings, int compute = 2, int gateways = 2) => Start(
        database,
        [
            .. Enumerable.Range(1, compute).Select(number => new ClusterSilo($"compute-{number}", database, settings)),
            .. Enumerable.Range(1, gateways).Select(number => new ClusterSilo($"gateway-{number}", database, settings)),
        ]);

    /// <summary>Starts a compute silo and a gateway inside the test process, for tests that kill and pause neither.</summary>
    /// <param name="database">An empty database.</param>
    /// <param name="settings">The settings of both silos, except the store.</param>
    /// <param name="detectsFailures">True if they must declare other silos dead. Otherwise a busy machine cannot end a silo.</param>
    public static Task<SiloCluster> StartHosted(string database, Func<NodeStore, NodeSettings> settings, bool detectsFailures = false)
    {
        return Start(database, [Hosted("compute-1"), Hosted("gateway-1")]);

        ClusterSilo Hosted(string name) =>
            new(name, database, store => settings(store) with { DetectsFailures = detectsFailures }) { IsHosted = true };
    }

    /// <summary>Starts silos, and waits until all are ready.</summary>
    public static async Task<SiloCluster> Start(string database, IEnumerable<ClusterSilo> silos)
    {
        var cluster = new SiloCluster(database);
        try
        {
            await cluster.Add(silos);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts additional silos, those that are processes in parallel, and waits until they are ready.</summary>
    public async Task Add(params IEnumerable<ClusterSilo> silos)
    {
        List<ClusterSilo> added = [.. silos];
        _silos.AddRange(added);
        foreach (var silo in added.Where(silo => silo.IsHosted)) await silo.Start();
        await Task.WhenAll(added.Where(silo => !silo.IsHosted).Select(silo => silo.Start()));
    }

    /// <summary>Connects a client that knows all silos.</summary>
    public Task<ConnectedClient> Connect() => Bloom.Connect([.. _silos.Select(silo => silo.Running)]);

    /// <summary>Returns whether every silo answers the health check live or ready with this status.</summary>
    public async Task<bool> AllAnswer(string check, HttpStatusCode status) =>
        (await Task.WhenAll(_silos.Select(silo => silo.Running.Health(check)))).All(answer => answer == status);

    public async ValueTask DisposeAsync()
    {
        foreach (var silo in Enumerable.Reverse(_silos)) await silo.DisposeAsync();
    }
}

/// <summary>A silo that can be killed and started again at the same ports.</summary>
internal sealed class ClusterSilo : IAsyncDisposable
{
    private readonly NodeStore _store;
    private readonly NodePorts? _ports;
    private readonly NodeSettings _settings;
    private TestNode? _node;

    /// <param name="name">The name: compute or gateway, which is its role, and a number.</param>
    /// <param name="database">The database of the cluster.</param>
    /// <param name="settings">The settings, except the role.</param>
    /// <param name="ports">The ports; free ones by default.</param>
    public ClusterSilo(string name, string database, Func<NodeStore, NodeSettings> settings, NodePorts? ports = null)
    {
        (Name, _ports) = (name, ports);
        _store = NodeStore.PostgreSql(database);
        _settings = WithRole(settings);
    }

    public string Name { get; }

    public bool IsGateway => Name.StartsWith("gateway", StringComparison.Ordinal);

    /// <summary>Whether it runs inside the test process.</summary>
    public bool IsHosted { get; init; }

    public TestNode Running => _node!;

    public NodeProcess Node => (NodeProcess)Running;

    /// <summary>The port for peers.</summary>
    public int Port => Running.Ports.Gateway;

    public async Task Start()
    {
        var before = _node;
        _node = IsHosted ? await HostedNode.Start(_settings, _ports) : await NodeProcess.Start(_settings, before?.Ports ?? _ports);
        if (before is not null) await before.DisposeAsync();
    }

    private NodeSettings WithRole(Func<NodeStore, NodeSettings> settings)
    {
        var given = settings(_store);
        return given with { More = [$"--Bloom:Roles={(IsGateway ? "Gateway" : "Compute")}", .. given.More] };
    }

    public async ValueTask DisposeAsync()
    {
        if (_node is not null) await _node.DisposeAsync();
        _store.Dispose();
    }
}
