using System.Net;
using BloomCoin.Client.Tls;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace BloomCoin.Client.Connection;

/// <summary>Gives the application's own Orleans client the settings for the node, if it names one of the node's gateways.</summary>
/// <remarks>This is decided when the host is built, because code can name the node after the services were added.</remarks>
internal sealed class OwnClient(IOptions<StaticGatewayListProviderOptions> own, IOptions<BloomClientOptions> node, SeparateConnection ours)
    : IOutgoingGrainCallFilter
{
    private readonly ClientToken _token = new(node);

    private readonly bool _namesNode = node.Value.ConnectionString is null && node.Value.Addresses().Any(gateway =>
        own.Value.Gateways.Exists(uri => uri.Port == gateway.Port && Normalize(uri.DnsSafeHost) == Normalize(gateway.Host)));

    /// <summary>The services of the library's own connection, if they apply to the application's client; otherwise null.</summary>
    private IServiceProvider? Lender => _namesNode ? ours.Services : null;

    public static IServiceCollection AddTo(IServiceCollection services)
    {
        services.AddSingleton<OwnClient>().AddSingleton<IOutgoingGrainCallFilter>(host => host.GetRequiredService<OwnClient>());
        Lend<ClusterOptions>(services, (cluster, from) =>
            (cluster.ClusterId, cluster.ServiceId) = (Read<ClusterOptions>(from).ClusterId, Read<ClusterOptions>(from).ServiceId));
        Lend<ClientMessagingOptions>(services, (calls, from) => calls.ResponseTimeout = Read<ClientMessagingOptions>(from).ResponseTimeout);
        Lend<ClientConnectionOptions>(services, (connection, from) => Create<ClientTls>(from).Configure(connection));
        Replace<IGatewayListProvider>(services, Create<NamedGateways>);
        Replace<IClientConnectionRetryFilter>(services, Create<ConnectDeadline>);
        return services;
    }

    public Task Invoke(IOutgoingGrainCallContext context) => _namesNode ? _token.Invoke(context) : context.Invoke();

    private static void Lend<T>(IServiceCollection services, Action<T, IServiceProvider> copy)
        where T : class => services.AddOptions<T>().Configure<OwnClient>((options, client) =>
        {
            if (client.Lender is { } from) copy(options, from);
        });

    /// <summary>Replaces a service for a client that names the node. Any other client keeps the one that it has.</summary>
    private static void Replace<T>(IServiceCollection services, Func<IServiceProvider, T> create)
        where T : class
    {
        var former = services.LastOrDefault(service => service.ServiceType == typeof(T) && !service.IsKeyedService);
        if (former is not null) services.Remove(former);
        services.AddSingleton<T>(host => host.GetRequiredService<OwnClient>().Lender is { } from ? create(from) : (T)(former switch
        {
            { ImplementationType: { } type } => ActivatorUtilities.CreateInstance(host, type),
            { ImplementationFactory: { } factory } => factory(host),
            _ => former?.ImplementationInstance!,
        }));
    }

    private static T Create<T>(IServiceProvider services) => ActivatorUtilities.CreateInstance<T>(services);

    private static T Read<T>(IServiceProvider services)
        where T : class => services.GetRequiredService<IOptions<T>>().Value;

    private static string Normalize(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback.ToString() : host.ToUpperInvariant();
}
