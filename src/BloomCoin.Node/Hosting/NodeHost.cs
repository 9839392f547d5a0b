using System.Data.Common;
using System.Net.Sockets;
using BloomCoin.Chain;
using BloomCoin.Client.Tls;
using BloomCoin.Gateway;
using BloomCoin.Gateway.Connections;
using BloomCoin.Grains;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Configuration;
using Orleans.Runtime.MembershipService;

namespace BloomCoin.Node.Hosting;

/// <summary>Checks the configuration, opens the storage, and starts the node that <see cref="NodeComposition"/> builds.</summary>
internal sealed class NodeHost : IAsyncDisposable
{
    private readonly ChainStorage _storage;

    private NodeHost(WebApplication application, ChainStorage storage) => (Application, _storage) = (application, storage);

    public WebApplication Application { get; }

    /// <summary>Starts a node.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="adjust">Changes the services before the node is built, as a test does to give it another clock.</param>
    /// <exception cref="StartupException">The configuration is invalid, a port is in use, or the storage cannot be used.</exception>
    public static async Task<NodeHost> Start(string[] args, Action<IServiceCollection>? adjust = null)
    {
        var node = await Create(args, adjust);
        var joining = node.Application.Services.GetRequiredService<JoinFailure>();
        try
        {
            await CheckPeerTls(node.Application.Services);
            await node.Application.StartAsync();
            return node;
        }
        catch (Exception exception)
        {
            await node.DisposeAsync();
            if (IsPortTaken(exception))
                throw new StartupException($"another process took one of the node's ports while it started: {Ports.Taken}", exception);
            if (exception is OrleansClusterConnectivityCheckFailedException)
                throw new StartupException(joining.Line, exception);
            if (exception is DbException) throw new StartupException($"the store cannot be used: {exception.Message}", exception);
            throw;
        }
    }

    /// <summary>
    /// Completes when the node begins to stop, with the exception of the background service that made it stop; null if none did.
    /// </summary>
    /// <remarks>The host stops gracefully after such an exception, which a supervisor could not tell from a stop on request.</remarks>
    public Task<Exception?> WatchForFailure()
    {
        var services = Application.Services.GetServices<IHostedService>().OfType<BackgroundService>().ToList();
        var failure = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Application.Lifetime.ApplicationStopping.Register(() => failure.SetResult(
            services.Select(service => service.ExecuteTask?.Exception?.InnerException).FirstOrDefault(e => e is not null)));
        return failure.Task;
    }

    /// <summary>Returns the address of a started node's pages. One that listens on all addresses can be reached as localhost.</summary>
    public static Uri PageOf(WebApplication node) => new(node.Urls.First()
        .Replace("//0.0.0.0:", "//localhost:", StringComparison.Ordinal).Replace("[::]", "localhost", StringComparison.Ordinal));

    public async ValueTask DisposeAsync()
    {
        await Application.DisposeAsync();
        await _storage.DisposeAsync();
    }

    /// <summary>Finds out whether a gateway can offer TLS, and refuses a network whose nodes it could never reach.</summary>
    private static async Task CheckPeerTls(IServiceProvider services)
    {
        if (services.GetService<TlsSupport>() is not { } tls) return;
        await tls.Probe();
        if (tls.FindFault(services.GetRequiredService<ChainParameters>().Definition) is { } fault) throw new StartupException(fault);
    }

    private static bool IsPortTaken(Exception? failure) =>
        failure is not null
        && (failure is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } || IsPortTaken(failure.InnerException));

    /// <summary>Checks the configuration, opens the storage and composes the node. Does not listen on any port yet.</summary>
    private static async Task<NodeHost> Create(string[] args, Action<IServiceCollection>? adjust)
    {
        var configuration = NodeConfiguration.ReadChecked(args, out var parameters);
        var node = configuration.Bind<NodeOptions>(NodeOptions.Section);
        var cluster = configuration.Bind<ClusterOptions>(ClusterOptions.Section);
        var gateway = configuration.Bind<GatewayOptions>(GatewayOptions.Section);
        var http = configuration.Bind<HttpOptions>(HttpOptions.Section);
        var mining = configuration.Bind<MiningOptions>(MiningOptions.Section);
        var tls = TlsIdentity.Read(cluster.Tls, ClusterOptions.TlsSection, TlsSide.Silo, TimeProvider.System, out var tlsFaults);
        var unusable = tlsFaults.Concat(Ports.InUse(node.Roles, cluster, gateway, http)).ToList();
        if (unusable.Count > 0) throw new StartupException(unusable);

        var storage = await NodeStorage.Open(configuration, parameters, CancellationToken.None);
        try
        {
            var plan = MiningPlan.From(mining, configuration.Bind<GossipOptions>(GossipOptions.Section), node.Roles, parameters)
                .GuardFirstStart(node, parameters.GenesisHash);
            var key = KeyFiles.ReadNodeKey(node, mining, plan.Settings.Key);
            var limits = Surroundings.OfProcess();
            if (storage.DataDirectory is null)
            {
                var others = await RunningSilos.Check(storage.Orleans, cluster, TimeProvider.System);
                await RunningSilos.RequireSameDatabase(storage.Orleans, cluster, Console.Error.WriteLine, TimeProvider.System);
                limits = limits with { Database = await DatabaseLimit.Read(storage.Orleans, silos: others + 1) };
            }

            var check = await NodeStorage.CheckRestored(configuration, storage, parameters);
            var previous = await SiloMembership.NewestGeneration(storage.Orleans, cluster, CancellationToken.None);
            var application = new NodeComposition(configuration, parameters, storage, check, plan, key)
                .Build(previous, SiloTls.Of(tls, storage, cluster.Id), adjust);
            new StartupWarnings(application, configuration, parameters, plan).Report(tls, limits);
            return new NodeHost(application, storage);
        }
        catch (Exception exception)
        {
            await storage.DisposeAsync();
            if (exception is DbException) throw new StartupException($"the store cannot be used: {exception.Message}", exception);
            throw;
        }
    }
}
