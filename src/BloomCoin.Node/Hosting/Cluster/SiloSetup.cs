using BloomCoin.Chain;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Grains.Dashboard;
using BloomCoin.Ledger.Storage;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Runtime.MembershipService;
using Orleans.Serialization;
using Orleans.Serialization.TypeSystem;
using Orleans.Storage;
using ClusterOptions = BloomCoin.Node.Configuration.ClusterOptions;

namespace BloomCoin.Node.Hosting;

/// <summary>Configures the Orleans silo: endpoints, TLS, membership, grain storage, and the grains and gateway that the roles require.</summary>
internal static class SiloSetup
{
    /// <summary>The name of Orleans' own grain storage, which the grains use through a proxy. The name is not stored.</summary>
    private const string Provider = "database";

    public static void Configure(
        ISiloBuilder silo, SiloRoles roles, ClusterOptions cluster, int previousGeneration, SiloTls tls, ChainParameters parameters,
        ChainStorage storage, Hash256? sealer, IReadOnlyDictionary<string, string> shared)
    {
        silo.Configure<Orleans.Configuration.ClusterOptions>(options =>
        {
            options.ClusterId = cluster.Id;
            options.ServiceId = cluster.ServiceId;
        });
        if (cluster.SiloName is { } name) silo.Configure<SiloOptions>(options => options.SiloName = name);
        silo.ConfigureEndpoints(SiloMembership.AddressOf(cluster), cluster.SiloPort, cluster.ClientPort);
        silo.Configure<EndpointOptions>(options =>
        {
            options.SiloListeningEndpoint = new(Ports.SiloListener(cluster), cluster.SiloPort);
            options.GatewayListeningEndpoint = new(Ports.SiloListener(cluster), cluster.ClientPort);
        });
        var joining = new JoinFailure(TimeProvider.System);
        tls.Configure(silo, joining);
        SiloMembership.Configure(silo, previousGeneration, joining);

        silo.UseAdoNetClustering(options => (options.Invariant, options.DataSource) = (storage.OrleansInvariant, storage.Orleans));
        silo.AddAdoNetGrainStorage(
            Provider, options => (options.Invariant, options.DataSource) = (storage.OrleansInvariant, storage.Orleans));
        UseBinaryGrainStorage(silo.Services);
        WatchOrleansTables(silo.Services, canFailOver: storage.DataDirectory is null);

        silo.AddBloomCoinStore(storage);
        silo.Services.AddSingleton(parameters);
        silo.AddBloomCoinGrains(roles, sealer, shared);
        if (roles.HasFlag(SiloRoles.Gateway)) silo.AddBloomCoinGateway();
    }

    /// <summary>Adds the grains and services behind the Orleans dashboard, which calls them on every silo of a cluster.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="timesCalls">False to leave out the filter that times each call of a grain.</param>
    /// <param name="showsLog">Whether the dashboard shows the log.</param>
    public static void AddDashboard(ISiloBuilder silo, bool timesCalls, bool showsLog)
    {
        var before = silo.Services.Count;
        silo.AddDashboard(dashboard => dashboard.HideTrace = !showsLog);
        var added = silo.Services.Skip(before).ToList();
        if (!timesCalls) silo.Services.Remove(added.Single(service => service.ServiceType == typeof(IIncomingGrainCallFilter)));
        DashboardCounters.Defer(silo.Services, added);
        silo.AddIncomingGrainCallFilter<DashboardCalls>();
    }

    /// <summary>Lets another core load the types of Orleans' serializers, which is a fifth of the start, while this one reads the settings and opens the store.</summary>
    public static void LoadTypesAhead()
    {
        if (Environment.ProcessorCount == 1) return;
        Task.Run(() =>
        {
            using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
            services.GetRequiredService<TypeConverter>();
        }).Ignore();
    }

    /// <summary>Lets <see cref="DatabaseWatch"/> see Orleans' calls of the database too.</summary>
    private static void WatchOrleansTables(IServiceCollection services, bool canFailOver)
    {
        services.AddKeyedSingleton(GrainStorage.Name, (provider, _) =>
            CallsOf(provider).Watch("GrainStorage", provider.GetRequiredKeyedService<IGrainStorage>(Provider)));
        services.Replace(ServiceDescriptor.Singleton(provider => CallsOf(provider).Watch<IMembershipTable>("Membership", canFailOver
            ? ActivatorUtilities.CreateInstance<RepairedMembership>(provider)
            : ActivatorUtilities.CreateInstance<AdoNetClusteringTable>(provider))));

        static StoreCalls CallsOf(IServiceProvider provider) => provider.GetRequiredService<StoreMetrics>().Calls;
    }

    /// <summary>
    /// Stores grain state in Orleans' binary format. JSON would be larger, and contains type names that break when a class is renamed.
    /// </summary>
    private static void UseBinaryGrainStorage(IServiceCollection services)
    {
        services.AddSingleton<OrleansGrainStorageSerializer>();
        services.AddOptions<AdoNetGrainStorageOptions>(Provider)
            .Configure<OrleansGrainStorageSerializer>((options, serializer) => options.GrainStorageSerializer = serializer);
    }
}
