using System.Data.Common;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Tls;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Peers;
using BloomCoin.Ledger.Restore;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;
using BloomCoin.Web;
using BloomCoin.Web.Access;
using BloomCoin.Web.Api;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Orleans.Runtime.MembershipService;

namespace BloomCoin.Node.Hosting;

/// <summary>Composes a node from its configuration, storage, silo, gateway and HTTP server.</summary>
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
            await node.Application.StartAsync();
            await RunningSilos.RequireSupportedVersions(node.Application, TimeProvider.System);
            return node;
        }
        catch (Exception exception)
        {
            await node.DisposeAsync();
            if (IsPortTaken(exception))
                throw new StartupException($"another process took one of the node's ports while it started: {Ports.Taken}", exception);
            if (exception is OrleansClusterConnectivityCheckFailedException)
                throw new StartupException(joining.Line, exception);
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

    private static bool IsPortTaken(Exception? failure) =>
        failure is not null && (failure is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } || IsPortTaken(failure.InnerException));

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
            var plan = MiningPlan.From(mining, configuration.Bind<GossipOptions>(GossipOptions.Section), node.Roles, parameters);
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
            var application = Compose(
                configuration, node.Roles, cluster, previous, tls, gateway, http, parameters, storage, check, plan, key, adjust);
            LogTls(application.Logger, cluster, tls);
            if (mining.KeyFile is not null && plan.Settings.Key is not null && ClientAccess.BypassesTokens(cluster, http))
                application.Logger.ClientsMayOperate(cluster.ClientPort);
            foreach (var (setting, change) in FormerSettings.In(configuration)) application.Logger.FormerSetting(setting, change);
            foreach (var (setting, consequence) in IneffectiveSettings.In(configuration, parameters))
                application.Logger.SettingWithoutEffect(setting, consequence);
            if (IgnoredSettings.Misplaced(configuration) is [_, ..] misplaced)
            {
                application.Services.GetRequiredService<SiloConditions>()
                    .Report(ConditionKind.SiloSettingMisplaced, string.Join("; ", misplaced));
            }

            foreach (var shortage in limits.FindShortages(node.Roles, gateway, http)) application.Logger.LimitTooLow(shortage);
            if (!mining.GuardEmptyStore && parameters.Definition is { } network
                && plan.Settings.MayHaveLostChain(network, (await storage.Chain.ReadTip())!.Height, TimeProvider.System.GetUtcNow()))
                application.Logger.EmptyStore(network.Name);
            return new NodeHost(application, storage);
        }
        catch (Exception exception)
        {
            await storage.DisposeAsync();
            if (exception is DbException) throw new StartupException($"the store cannot be used: {exception.Message}", exception);
            throw;
        }
    }

    private static WebApplication Compose(
        IConfiguration configuration, SiloRoles roles, ClusterOptions cluster, int previousGeneration, TlsIdentity? tls, GatewayOptions gateway, HttpOptions http,
        ChainParameters parameters, ChainStorage storage, RestoreCheck? restored, MiningPlan mining,
        NodeKey key, Action<IServiceCollection>? adjust)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions
        {
            EnvironmentName = NodeConfiguration.Environment,

            // By default the host reads settings in the working directory, and watches every folder below it for changes, the database included.
            ContentRootPath = AppContext.BaseDirectory,
            Args = ["--hostBuilder:reloadConfigOnChange=false"],
        });
        builder.Configuration.Sources.Clear();
        builder.Configuration.AddConfiguration(configuration);
        builder.Logging.AddBloomConsole(configuration.Bind<LoggingOptions>(LoggingOptions.Section));
        OrleansLog.AddTo(builder.Services);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(EndpointAttribute.Parse(http.Listen));
            if (http.Entrance is { } entrance) kestrel.ListenAsEntrance(EndpointAttribute.Parse(entrance));
        });
        builder.Services.AddSingleton<IHostLifetime, Signals>();
        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.Configure<GatewayOptions>(configuration.GetSection(GatewayOptions.Section));
        builder.Services.Configure<GossipOptions>(configuration.GetSection(GossipOptions.Section));
        builder.AddBloomTelemetry(configuration.Bind<TelemetryOptions>(TelemetryOptions.Section), parameters, roles, cluster.SiloName);
        if (gateway.AllowPrivateAddresses is { } allowPrivate) builder.Services.AddSingleton(new AddressBookSettings(allowPrivate));
        builder.UseOrleans(silo =>
        {
            var shared = SharedSettings.In(configuration, parameters, key.Key?.Address);
            SiloSetup.Configure(silo, roles, cluster, previousGeneration, tls, parameters, storage, mining.Settings.Key?.Address, shared);
            ClientAccess.Configure(silo, cluster, http);
            if (http.Dashboard || storage.DataDirectory is null)
                SiloSetup.AddDashboard(silo, timesCalls: http.Dashboard, showsLog: builder.Environment.IsDevelopment());
        });

        // What calls grains is registered after the silo, so that it starts later and stops earlier.
        builder.Services.AddSingleton<SyncLag>().AddHealthChecks()
            .AddCheck<ReadyCheck>("ready", tags: [NodeHealth.Transient], timeout: ReadyCheck.Timeout)
            .AddCheck<ConditionsCheck>("conditions")
            .AddCheck<SyncLag>("sync", tags: [NodeHealth.Transient]).AddCheck<LiveCheck>(LiveCheck.Name);
        builder.Services.AddBloomCoinSiloClient();
        builder.Services.AddSingleton(storage.State).AddSingleton(configuration.Bind<StorageOptions>(StorageOptions.Section))
            .AddHostedService<DatabaseWatch>();
        if (restored is not null) builder.Services.AddSingleton(restored).AddHostedService<RestoreWatch>();
        StoreCalls? calls = null;
        var (local, link) = (new LocalChain(), new DashboardLink(http));
        builder.Services.AddSingleton(local).AddSingleton(link).AddBloomCoinWeb(new WebSettings(
            IPAddress.IsLoopback(EndpointAttribute.Parse(http.Listen).Address), http.Token,
            [.. http.TrustedProxies.Select(proxy => NetworkListAttribute.Parse(proxy))], http.Dashboard, http.RequestsPerSecond)
        {
            CopyDatabase = storage.DataDirectory is { } folder ? () => SqliteBackup.Copy(folder, damage => calls!.Damage = damage) : null,
            DashboardLinkToken = link.Token,
            Tokens = [.. http.Tokens.Select(token => new NamedToken(token.Key, token.Value.Token!, token.Value.Rights!.Value))],
            MaxStreams = http.MaxStreams,
            MaxStreamsPerAddress = http.MaxStreamsPerAddress,
            IsClosed = () => !http.Public && parameters.Definition?.Members is not null,
            ReadLocalEnd = () => local.End,
            ReadCheckedHeight = () => restored?.CheckedHeight,
        });
        builder.Services.AddSingleton(mining).AddSingleton(mining.Settings).AddSingleton(key);
        if (roles.HasFlag(SiloRoles.Compute)) builder.Services.AddHostedService<MinerHost>();
        if (parameters != ChainParameters.Mainnet && parameters != ChainParameters.Devnet)
        {
            var file = configuration.Bind<NodeOptions>(NodeOptions.Section).Network;
            builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<DefinitionWatch>(services, file));
        }

        adjust?.Invoke(builder.Services);
        var application = builder.Build();
        calls = application.Services.GetRequiredService<StoreMetrics>().Calls;
        application.MapHealthChecks("/health/live", new() { Predicate = check => check.Name == LiveCheck.Name }).AllowAnonymous();
        application.MapHealthChecks("/health/ready", new HealthCheckOptions { ResponseWriter = ReadyCheck.WriteReason }).AllowAnonymous();
        application.MapBloomMetrics();
        application.MapBloomCoinWeb();
        return application;
    }

    /// <summary>Logs how the silo's ports are protected.</summary>
    private static void LogTls(ILogger log, ClusterOptions cluster, TlsIdentity? tls)
    {
        if (tls is not null) log.TlsEnabled(tls.Certificate.Subject, tls.Expires);
        else if (cluster.AdvertisedAddress is not null) log.TlsDisabled(cluster.SiloPort, cluster.ClientPort, ClusterOptions.TlsSection);
    }

    /// <summary>
    /// Stops the node gracefully on SIGINT, SIGTERM or SIGQUIT. A signal during the start takes effect when the node has started, because the
    /// framework's own lifetime would cancel the start: this prints stack traces and leaves a silo that the others must first declare dead. A second
    /// signal during the start terminates the process at once.
    /// </summary>
    /// <remarks>SIGHUP counts too. Under nohup it stays ignored, because .NET installs no handler for a signal that is.</remarks>
    private sealed class Signals(IHostApplicationLifetime lifetime) : IHostLifetime, IDisposable
    {
        private readonly List<PosixSignalRegistration> _registered = [];
        private bool _isRequested;

        public Task WaitForStartAsync(CancellationToken cancellationToken)
        {
            foreach (var signal in (PosixSignal[])[PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGQUIT, PosixSignal.SIGHUP])
                _registered.Add(PosixSignalRegistration.Create(signal, Stop));
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => _registered.ForEach(registration => registration.Dispose());

        private void Stop(PosixSignalContext context)
        {
            context.Cancel = !_isRequested || lifetime.ApplicationStarted.IsCancellationRequested;
            _isRequested = true;
            lifetime.ApplicationStarted.Register(lifetime.StopApplication);   // runs immediately if the node has started
        }
    }
}
