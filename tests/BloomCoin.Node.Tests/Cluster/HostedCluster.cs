using System.Net;
using BloomCoin.Client.Connection;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>A cluster of compute silos and a gateway inside the test process, on one PostgreSQL database. For tests that kill and pause none of them.</summary>
internal sealed class HostedCluster : IAsyncDisposable
{
    private readonly List<NodeStore> _stores = [];
    private readonly List<HostedNode> _silos = [];

    private HostedCluster()
    {
    }

    public HostedNode Gateway => _silos[^1];

    /// <param name="database">The database: an empty one, or that of a cluster that the silos join.</param>
    /// <param name="settings">The settings of all silos, except the store.</param>
    /// <param name="compute">The number of compute silos.</param>
    public static async Task<HostedCluster> Start(string database, Func<NodeStore, NodeSettings> settings, int compute = 1)
    {
        var cluster = new HostedCluster();
        try
        {
            for (var silo = 0; silo <= compute; silo++)
            {
                cluster._stores.Add(NodeStore.PostgreSql(database));
                var given = settings(cluster._stores[^1]);
                cluster._silos.Add(await HostedNode.Start(given with { More = [$"--Bloom:Roles={(silo < compute ? "Compute" : "Gateway")}", .. given.More] }));
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Connects a client that knows all silos.</summary>
    public Task<ConnectedClient> Connect() => Bloom.Connect([.. _silos]);

    /// <summary>Returns whether every silo answers the health check live or ready with this status.</summary>
    public async Task<bool> AllAnswer(string check, HttpStatusCode status) =>
        (await Task.WhenAll(_silos.Select(silo => silo.Health(check)))).All(answer => answer == status);

    public async ValueTask DisposeAsync()
    {
        foreach (var silo in _silos.AsEnumerable().Reverse()) await silo.DisposeAsync();
        foreach (var store in _stores) store.Dispose();
    }
}
