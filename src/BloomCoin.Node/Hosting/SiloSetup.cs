using BloomCoin.Chain;
using BloomCoin.Client.Tls;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Ledger.Storage;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Serialization.TypeSystem;
using Orleans.Storage;
using ClusterOptions = BloomCoin.Node.Configuration.ClusterOptions;

namespace BloomCoin.Node.Hosting;

/// <summary>Configures the Orleans silo: endpoints, TLS, membership, grain storage, and the grains and gateway that the roles require.</summary>
internal static class SiloSetup
{
    public static void Configure(
        ISiloBuilder silo, SiloRoles roles, ClusterOptions cluster, int previousGeneration, TlsIdentity? tls, ChainParameters parameters,
        ChainStorage storage, Hash256? sealer, IReadOnlyDictionary<string, string> shared)
    {
        silo.Configure<Orleans.Configuration.ClusterOptions>(options =>
        {
            options.ClusterId = cluster.Id;
            options.ServiceId = cluster.ServiceId;
        });
        if (cluster.SiloName is { } name) silo.Configure<SiloOptions>(options => options.SiloName = name);
        silo.ConfigureEndpoints(SiloMembership.AddressOf(cluster), cluster.SiloPort, cluster.ClientPort, listenOnAnyHostAddress: cluster.AdvertisedAddress is not null);
        if (tls is not null) silo.UseTls(options => TlsPolicy.Apply(options, tls, SiloMembership.ConnectTimeout));
        SiloMembership.Configure(silo, previousGeneration);

        silo.UseAdoNetClustering(options => (options.Invariant, options.DataSource) = (storage.OrleansInvariant, storage.Orleans));
        silo.AddAdoNetGrainStorage(GrainStorage.Name, options => (options.Invariant, options.DataSource) = (storage.OrleansInvariant, storage.Orleans));
        UseBinaryGrainStorage(silo.Services);

        silo.AddBloomCoinStore(storage);
        silo.Services.AddSingleton(parameters);
        silo.AddBloomCoinGrains(roles, sealer, shared);
        if (roles.HasFlag(SiloRoles.Gateway)) silo.AddBloomCoinGateway();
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

    /// <summary>
    /// Stores grain state in Orleans' binary format. JSON would be larger, and contains type names that break when a class is renamed.
    /// </summary>
    private static void UseBinaryGrainStorage(IServiceCollection services)
    {
        services.AddSingleton<OrleansGrainStorageSerializer>();
        services.AddOptions<AdoNetGrainStorageOptions>(GrainStorage.Name)
            .Configure<OrleansGrainStorageSerializer>((options, serializer) => options.GrainStorageSerializer = serializer);
    }
}
