using System.Net;
using System.Runtime.InteropServices;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Peers;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Restore;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;
using BloomCoin.Web;
using BloomCoin.Web.Access;
using BloomCoin.Web.Api;
using BloomCoin.Web.Limits;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace BloomCoin.Node.Hosting;

/// <summary>Composes a node's silo, health checks, HTTP server and miners, from a checked configuration and an open store.</summary>
internal sealed class NodeComposition(
    IConfiguration configuration, ChainParameters parameters, ChainStorage storage, RestoreCheck? restored, MiningPlan mining, NodeKey key)
{
    private readonly NodeOptions _node = configuration.Bind<NodeOptions>(NodeOptions.Section);
    private readonly ClusterOptions _cluster = configuration.Bind<ClusterOptions>(ClusterOptions.Section);
    private readonly HttpOptions _http = configuration.Bind<HttpOptions>(HttpOptions.Section);

    public WebApplication Build(int previousGeneration, SiloTls tls, Action<IServiceCollection>? adjust)
    {
        var builder = CreateBuilder();
        AddSilo(builder, previousGeneration, tls);

        // What calls grains is registered after the silo, so that it starts later and stops earlier.
        builder.Services.AddBloomCoinSiloClient();
        AddHealth(builder.Services);
        AddWeb(builder.Services);
        AddSealing(builder.Services);
        adjust?.Invoke(builder.Services);

        var application = builder.Build();
        var health = application.MapGroup("/health").AllowAnonymous().AsShort();
        health.MapHealthChecks("/live", new() { Predicate = check => check.Name == LiveCheck.Name });
        health.MapHealthChecks("/ready", new HealthCheckOptions { ResponseWriter = ReadyCheck.WriteReason });
        application.MapBloomMetrics();
        application.MapBloomCoinWeb();
        return application;
    }

    private WebApplicationBuilder CreateBuilder()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions
        {
            EnvironmentName = NodeConfiguration.Environment,

            // By default the host reads settings in the working directory, and watches every folder below it, the database included.
            ContentRootPath = AppContext.BaseDirectory,
            Args = ["--hostBuilder:reloadConfigOnChange=false"],
        });
        builder.Configuration.Sources.Clear();
        builder.Configuration.AddConfiguration(configuration);
        builder.Logging.AddBloomConsole(configuration.Bind<LoggingOptions>(LoggingOptions.Section));
        OrleansLog.AddTo(builder.Services);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(EndpointAttribute.Parse(_http.Listen));
            if (_http.Entrance is { } entrance) kestrel.ListenAsEntrance(EndpointAttribute.Parse(entrance));
        });
        builder.Services.AddSingleton<IHostLifetime, Signals>();
        builder.Services.AddSingleton(TimeProvider.System);
        var telemetry = configuration.Bind<TelemetryOptions>(TelemetryOptions.Section);
        builder.AddBloomTelemetry(telemetry, parameters, _node.Roles, _cluster.SiloName);
        return builder;
    }

    private void AddSilo(WebApplicationBuilder builder, int previousGeneration, SiloTls tls)
    {
        builder.Services.Configure<GatewayOptions>(configuration.GetSection(GatewayOptions.Section));
        builder.Services.Configure<GossipOptions>(configuration.GetSection(GossipOptions.Section));
        var gateway = configuration.Bind<GatewayOptions>(GatewayOptions.Section);
        if (gateway.AllowPrivateAddresses is { } allowPrivate) builder.Services.AddSingleton(new AddressBookSettings(allowPrivate));

        // On PostgreSQL, a read leaves its core free while it waits for the database.
        var permits = ReadLimiter.Cores * (storage.DataDirectory is null ? 2 : 1);
        builder.Services.AddSingleton(services => new ReadLimiter(services.GetRequiredService<TimeProvider>(), permits));
        builder.UseOrleans(silo =>
        {
            var shared = SharedSettings.In(configuration, parameters, key.Key?.Address);
            SiloSetup.Configure(
                silo, _node.Roles, _cluster, previousGeneration, tls, parameters, storage, mining.Settings.Key?.Address, shared);
            ClientAccess.Configure(silo, configuration.Bind<StorageOptions>(StorageOptions.Section), _cluster, _http);
            silo.AddIncomingGrainCallFilter<ClientQueries>();
            if (_http.Dashboard || storage.DataDirectory is null)
                SiloSetup.AddDashboard(silo, timesCalls: _http.Dashboard, showsLog: builder.Environment.IsDevelopment());
        });
    }

    private void AddHealth(IServiceCollection services)
    {
        services.AddSingleton<SyncLag>().AddHealthChecks()
            .AddCheck<ReadyCheck>("ready", tags: [NodeHealth.Transient], timeout: ReadyCheck.Timeout)
            .AddCheck<ConditionsCheck>("conditions")
            .AddCheck<SyncLag>("sync", tags: [NodeHealth.Transient]).AddCheck<LiveCheck>(LiveCheck.Name);
        services.AddSingleton(storage.State).AddSingleton(configuration.Bind<StorageOptions>(StorageOptions.Section))
            .AddHostedService<DatabaseWatch>();
        if (storage.DataDirectory is not null)
            services.AddHostedService(provider => ActivatorUtilities.CreateInstance<DiskErrorWatch>(provider, storage));
        else
            services.AddSingleton<SiloClocks>().AddHostedService(all => ActivatorUtilities.CreateInstance<ClockWatch>(all, storage));
        if (restored is not null) services.AddSingleton(restored).AddHostedService<RestoreWatch>();
        if (_node.SlowAfterMs == 0) return;
        services.AddSingleton(new SlowLimits(TimeSpan.FromMilliseconds(_node.SlowAfterMs))).AddSingleton(storage.Commits)
            .AddSingleton<DelayWatch>().AddHostedService<SlowPartsWatch>();
    }

    private void AddWeb(IServiceCollection services)
    {
        var link = new DashboardLink(_http);
        var settings = new WebSettings(
            IPAddress.IsLoopback(EndpointAttribute.Parse(_http.Listen).Address), _http.Token,
            [.. _http.TrustedProxies.Select(proxy => NetworkListAttribute.Parse(proxy))], _http.Dashboard, _http.RequestsPerSecond)
        {
            DashboardLinkToken = link.Token,
            Tokens = [.. _http.Tokens.Select(token => new NamedToken(token.Key, token.Value.Token!, token.Value.Rights!.Value))],
            MaxStreams = _http.MaxStreams,
            MaxStreamsPerAddress = _http.MaxStreamsPerAddress,
            IsClosed = () => !_http.Public && parameters.Definition?.Members is not null,
            ReadCheckedHeight = () => restored?.CheckedHeight,
        };
        services.AddSingleton(link).AddBloomCoinWeb(settings).Replace(ServiceDescriptor.Singleton(silo =>
        {
            var (local, calls) = (silo.GetRequiredService<LocalChain>(), silo.GetRequiredService<StoreMetrics>().Calls);
            return settings with
            {
                ReadLocalEnd = () => local.End,
                ListLostSilos = silo.GetRequiredService<LostSilos>().List,
                CopyDatabase = storage.DataDirectory is { } path ? () => SqliteBackup.Copy(path, damage => calls.Damage = damage) : null,
            };
        }));
    }

    private void AddSealing(IServiceCollection services)
    {
        services.AddSingleton(mining).AddSingleton(mining.Settings).AddSingleton(key);
        if (_node.Roles.HasFlag(SiloRoles.Compute)) services.AddHostedService<AgentWatch>().AddHostedService<MinerHost>();
        if (parameters != ChainParameters.Mainnet && parameters != ChainParameters.Devnet)
            services.AddHostedService(provider => ActivatorUtilities.CreateInstance<DefinitionWatch>(provider, _node.Network));
    }

    /// <summary>
    /// Stops the node gracefully on SIGINT, SIGTERM or SIGQUIT. A signal during the start takes effect when the node has started,
    /// because the framework's own lifetime would cancel the start: this prints stack traces and leaves a silo that the others must
    /// first declare dead. A second signal during the start terminates the process at once.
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
