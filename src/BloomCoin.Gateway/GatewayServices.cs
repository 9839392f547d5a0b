using BloomCoin.Chain;
using BloomCoin.Gateway.Addresses;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Transactions;
using BloomCoin.Gateway.Votes;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway;

/// <summary>Adds a gateway to a silo.</summary>
public static class GatewayServices
{
    /// <summary>Adds the services of a gateway. The host must register the <see cref="ChainParameters"/> and a <see cref="TimeProvider"/>.</summary>
    /// <param name="silo">The silo that will hold the sockets.</param>
    public static ISiloBuilder AddBloomCoinGateway(this ISiloBuilder silo)
    {
        silo.AddGrainService<GatewayService>();
        silo.Services.AddMetrics();
        silo.Services.TryAddSingleton<OutboundSettings>();
        silo.Services.TryAddSingleton<SiloConditions>();
        silo.Services.TryAddSingleton<SeenVotes>();
        silo.Services.TryAddSingleton(_ => new TlsSupport());
        silo.Services
            .AddSingleton(services => TrustedNetworks.Parse(services.GetRequiredService<IOptions<GatewayOptions>>().Value.Trusted))
            .AddSingleton<Random, UnpredictableRandom>()

            .AddSingleton<SessionMetrics>()
            .AddSingleton(services => ActivatorUtilities.CreateInstance<GatewayContext>(services, services.GetRequiredService<ILocalSiloDetails>().SiloAddress))
            .AddSingleton<SessionRegistry>()
            .AddSingleton<MessageTable>()
            .AddSingleton(services => services.GetRequiredService<FinalityFeature>().Relay.Votes.Audience)
            .AddSingleton(services => services.GetRequiredService<FinalityFeature>().Peers)
            .AddSingleton(services => services.GetRequiredService<TransactionFeature>().Relay)

            // Sessions call the features in this order.
            .AddFeature<BlockFeature>()
            .AddFeature<FinalityFeature>()
            .AddFeature<TransactionFeature>()
            .AddFeature<PhaseGossip>()
            .AddFeature<AddressRelay>()

            .AddSingleton<BanView>()
            .AddSingleton<BanHeartbeat>()
            .AddSingleton<SealerLinks>()
            .AddSingleton<DirectoryHeartbeat>()
            .AddSingleton<CredentialRenewal>()
            .AddSingleton<Admission>()
            .AddSingleton<PeerShedding>()
            .AddSingleton<SessionHost>()
            .AddSingleton<PeerListener>()
            .AddSingleton<ConfiguredPeers>()
            .AddSingleton<ManualConnections>()
            .AddSingleton<OutboundPeers>()
            .AddSingleton<PeerConditions>()
            .AddSingleton<KeyConditions>()

            .AddSingleton<SaturationWatch>()
            .AddSingleton<SlowPeers>()
            .AddSingleton<ConnectedPeers>()
            .AddSingleton<GatewayMetrics>()
            .AddSingleton<GossipMetrics>()
            .AddSingleton<GatewayState>()
            .AddSingleton<GatewayHost>()
            .AddHostedService(services => services.GetRequiredService<GatewayHost>());
        return silo.AddStartupTask(CreateMetrics);
    }

    private static IServiceCollection AddFeature<TFeature>(this IServiceCollection services)
        where TFeature : class, IPeerFeature =>
        services.AddSingleton<TFeature>().AddSingleton<IPeerFeature>(provider => provider.GetRequiredService<TFeature>());

    /// <summary>Creates the instruments at startup so that counters report 0; otherwise a dashboard cannot tell "no events" from "not measured".</summary>
    private static Task CreateMetrics(IServiceProvider services, CancellationToken cancellation)
    {
        services.GetRequiredService<GatewayMetrics>();
        services.GetRequiredService<GossipMetrics>();
        return Task.CompletedTask;
    }
}
