using System.Net;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime.Messaging;

namespace BloomCoin.Node.Hosting;

/// <summary>Lets a silo dial only the members of its cluster.</summary>
/// <remarks>Orleans dials any address that a client's message names, and takes calls on that connection as those of a silo.</remarks>
/// <param name="sockets">Orleans' own factory.</param>
/// <param name="members">Null for a node on SQLite, which dials no silo.</param>
internal sealed class MemberDialer(IConnectionFactory sockets, ClusterMembers? members) : IConnectionFactory
{
    /// <summary>Wraps the factory of Orleans, whose key is internal. A silo has no other one.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var own = services.Single(service => service.ServiceType == typeof(IConnectionFactory));
        services.Remove(own);
        services.AddKeyedSingleton<IConnectionFactory>(own.ServiceKey, (provider, key) =>
            new MemberDialer((IConnectionFactory)own.KeyedImplementationFactory!(provider, key), provider.GetService<ClusterMembers>()));
    }

    public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        members is not null && await members.HasAddress(endpoint)
            ? await sockets.ConnectAsync(endpoint, cancellationToken)
            : throw new ConnectionFailedException($"{endpoint} is no silo of this cluster");
}
