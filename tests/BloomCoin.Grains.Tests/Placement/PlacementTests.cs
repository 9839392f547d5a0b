using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.TestingHost;

namespace BloomCoin.Grains.Tests.Placement;

/// <summary>Gateways can die at any time, so grains with state are placed on compute silos (docs/internals/architecture.md).</summary>
[Trait("Needs", "Time")]
public sealed class PlacementTests(ClusterOfRoles shared) : IClassFixture<ClusterOfRoles>
{
    private readonly ChainCluster _cluster = shared.Cluster;

    [Fact]
    public async Task Grains_with_state_are_placed_on_compute_silos_for_every_caller()
    {
        foreach (var (number, caller) in _cluster.SilosOf(SiloRoles.Gateway).Concat(_cluster.SilosOf(SiloRoles.Compute)).Index())
        {
            var grains = GrainsOf(caller);
            await grains.GetGrain<IChainGrain>(0).GetTip();
            for (var host = 0; host < 20; host++)
                await grains.GetGrain<IReputationGrain>($"ip:20.0.{number}.{host}").GetReputation();
        }

        // Every compute silo gets some of the grains. Orleans prefers the silo with the least load, as it was reported a moment ago.
        var (compute, more) = (_cluster.SilosOf(SiloRoles.Compute), 0);
        await Eventually.True("every compute silo has grains", async () =>
        {
            var grains = GrainsOf(_cluster.Silos.ElementAt(more % _cluster.Silos.Count()));
            await grains.GetGrain<IReputationGrain>($"ip:21.0.{more / 256}.{more % 256}").GetReputation();
            more++;
            return Homes().Distinct().Count() == compute.Count;
        });
        Assert.True(Homes().Count > 80);
        Assert.Equal(compute.Select(silo => silo.SiloAddress).ToHashSet(), Homes().ToHashSet());

        List<SiloAddress> Homes() =>
            [.. shared.Calls.Where(call => call.Grain.Type.ToString() is "chain" or "reputation").Select(call => call.Silo)];
    }

    [Fact]
    public async Task Chain_mempool_and_miners_are_placed_together_for_every_caller()
    {
        foreach (var (number, caller) in _cluster.Silos.Index())
        {
            var grains = GrainsOf(caller);
            await grains.GetGrain<IMempoolGrain>(0).List(1);
            await grains.GetGrain<IChainGrain>(0).GetTip();
            for (var miner = 0; miner < 4; miner++)
                await grains.GetGrain<IMinerGrain>(MinerName.Of((4 * number) + miner)).GetState();
        }

        var homes = shared.Calls.Where(call => call.Grain.Type.ToString() is "chain" or "mempool" or "miner").ToList();
        Assert.Equal((18, 1), (homes.Count, homes.DistinctBy(call => call.Silo).Count()));
    }

    [Fact]
    public async Task Stateless_workers_and_peers_are_placed_on_the_callers_silo()
    {
        foreach (var gateway in _cluster.SilosOf(SiloRoles.Gateway))
        {
            await GrainsOf(gateway).GetGrain<ILedgerGrain>(0).GetSupply();
            var peer = GrainsOf(gateway).GetGrain<IPeerGrain>($"peer:10.0.0.{gateway.SiloAddress.Endpoint.Port % 250}:1");
            await peer.GetState();
            Assert.Contains((peer.GetGrainId(), gateway.SiloAddress), shared.Calls);
            Assert.Contains(shared.Calls, call => call.Grain.Type.ToString() == "ledger" && call.Silo.Equals(gateway.SiloAddress));
        }
    }

    [Fact]
    public async Task Without_a_compute_silo_calls_fail_until_a_new_one_joins()
    {
        await using var cluster = await ChainCluster.Start(count: 2, roles: [SiloRoles.Compute, SiloRoles.Gateway, SiloRoles.Compute]);
        var grains = GrainsOf(cluster.SilosOf(SiloRoles.Gateway)[0]);
        await grains.GetGrain<IChainGrain>(0).GetTip();
        await cluster.Kill(cluster.SilosOf(SiloRoles.Compute)[0].SiloAddress);

        // BloomCoin.Client retries calls that fail with exactly this type.
        await Eventually.Passes(() => Assert.ThrowsAsync<OrleansException>(() => grains.GetGrain<IChainGrain>(0).GetTip()));

        await cluster.Add();
        await Eventually.True("the new silo answers", () => ChainCluster.Succeeds(grains.GetGrain<IChainGrain>(0).GetTip));
    }

    [Fact]
    public void Every_grain_except_Peer_is_a_stateless_worker_or_restricted_to_compute_silos()
    {
        var grains = typeof(GrainsServices).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Grain))).ToList();
        Assert.NotEmpty(grains);
        Assert.All(grains, type => Assert.True(
            type.Name == "PeerGrain" || Has<StatelessWorkerAttribute>(type) != Has<PlacementFilterAttribute>(type), $"{type}: [StatelessWorker] or [OnCompute], and not both"));
    }

    private static bool Has<T>(Type type)
        where T : Attribute => Attribute.IsDefined(type, typeof(T));

    private static IGrainFactory GrainsOf(InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<IGrainFactory>();
}

/// <summary>Two gateways and two compute silos for all tests of a class.</summary>
public sealed class ClusterOfRoles : IAsyncLifetime
{
    private readonly ConcurrentDictionary<(GrainId Grain, SiloAddress Silo), bool> _calls = new();

    /// <summary>The silos on which each grain was called.</summary>
    internal IEnumerable<(GrainId Grain, SiloAddress Silo)> Calls => _calls.Keys;

    internal ChainCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await ChainCluster.Start(
        onCall: context => _calls.TryAdd((context.TargetId, context.TargetContext.Address.SiloAddress!), true),
        count: 4,
        roles: [SiloRoles.Compute, SiloRoles.Gateway, SiloRoles.Compute, SiloRoles.Gateway]);

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
