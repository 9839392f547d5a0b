using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>A gateway holds a part of Orleans' grain directory, which the grains on a compute silo must outlive.</summary>
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Collection(SiloCluster.OneAtATime)]
public sealed class StoppedGatewayTests(PostgreSqlServer server) : IIncomingGrainCallFilter
{
    private readonly ConcurrentDictionary<ActivationId, GrainId> _activations = new();

    [Fact]
    public async Task A_gateway_that_stops_ends_no_grain_of_a_compute_silo()
    {
        var database = await server.CreateDatabase();
        await using var cluster = await SiloCluster.Start(database, [Hosted("compute-1")]);
        var grains = ((HostedNode)cluster["compute-1"].Running).Services.GetRequiredService<IGrainFactory>();

        // A hash decides which silo registers the chain. Some of many other grains are surely registered at the gateway.
        var others = Enumerable.Range(1, 250).Select(host => grains.GetGrain<IReputationGrain>($"ip:203.0.113.{host}")).ToList();
        await using (var gateway = Hosted("gateway-1"))
        {
            await gateway.Start();
            await CallAll();
        }

        await CallAll();

        Assert.Equal(others.Count + 1, _activations.Count);

        ClusterSilo Hosted(string name) => new(name, database, Settings) { IsHosted = true };

        async Task CallAll()
        {
            await grains.GetGrain<IChainGrain>(0).GetIdentity();
            foreach (var other in others) await other.GetReputation();
        }
    }

    Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext context)
    {
        if (context.Grain is IChainGrain or IReputationGrain) _activations[context.TargetContext.ActivationId] = context.TargetId;
        return context.Invoke();
    }

    private NodeSettings Settings(NodeStore store) =>
        new(store) { Services = services => services.AddSingleton<IIncomingGrainCallFilter>(this) };
}
