using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;

namespace BloomCoin.Grains.Tests.Metrics;

/// <summary>The state of a cluster-wide grain is reported only by the silo that hosts it.</summary>
[Trait("Needs", "Time")]
public sealed class ClusterMetricsTests : IAsyncLifetime
{
    private static readonly TestBranch Branch = TestBranch.FromGenesis().Extend(12, nonce: 1);

    private ChainCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.Start(count: 3);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory, InlineData("bloom.chain.height"), InlineData("bloom.mempool.transactions"), InlineData("bloom.sync.headers")]
    public async Task One_silo_reports_it_and_after_its_loss_another_one_does(string name)
    {
        await Append(1, 5);
        await Wake();
        var holder = Assert.Single(Showing(name));
        await _cluster.Kill(holder.SiloAddress);
        await Eventually.True($"one silo shows {name}", async () => await ChainCluster.Succeeds(Wake) && Showing(name).Count == 1);
        Assert.NotEqual(holder.SiloAddress, Showing(name)[0].SiloAddress);
    }

    [Fact]
    public async Task The_reported_height_and_blocks_match_the_chain()
    {
        await Append(1, 12);
        var silo = Assert.Single(Showing("bloom.chain.height"));
        var shown = Of(silo);
        Assert.Equal(12, shown.Find("bloom.chain.height"));
        Assert.Equal(12, shown.Find("bloom.chain.blocks", "branch=Best"));
        Assert.Equal(0, shown.Find("bloom.chain.blocks", "branch=Side"));
        Assert.Equal(0, shown.Find("bloom.chain.tip_unchanged"));
        _cluster.Time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(600, Of(silo).Find("bloom.chain.tip_unchanged"));
        Assert.Equal(600, Of(silo).Find("bloom.chain.tip_age")!.Value - shown.Find("bloom.chain.tip_age")!.Value, tolerance: 0.001);
    }

    [Fact]
    public async Task A_reorganisation_is_counted_by_the_number_of_undone_blocks()
    {
        await Append(1, 3);
        await _cluster.Chain.Append(TestBranch.FromGenesis().Extend(6, nonce: 2).Batch(1, 6));
        var shown = Of(Assert.Single(Showing("bloom.chain.height")));
        Assert.Equal(1, shown.Find("bloom.chain.reorganisations", "depth=ThreeToSix"));
        Assert.Equal(0, shown.Find("bloom.chain.reorganisations", "depth=One"));
        Assert.Equal(6, shown.Find("bloom.chain.height"));
    }

    [Fact]
    public async Task Each_silo_reports_the_members_that_it_sees()
    {
        Assert.Equal(3, _cluster.SilosOf(SiloRoles.All).Count);
        await Eventually.Passes(
            () => Assert.All(_cluster.SilosOf(SiloRoles.All), silo => Assert.Equal(3, Of(silo).Find("bloom.cluster.silos", "roles=All"))));
    }

    private async Task Append(int start, int count) => Assert.Null((await _cluster.Chain.Append(Branch.Batch(start, count))).Refusal);

    private async Task Wake()
    {
        await _cluster.Chain.GetTip();
        await _cluster.Grains.GetGrain<IMempoolGrain>(0).GetInventory(1);
        await _cluster.Sync.GetStatus();
    }

    private List<InProcessSiloHandle> Showing(string name) => [.. _cluster.Silos.Where(silo => Of(silo).Find(name) is not null)];

    private static ShownMetrics Of(InProcessSiloHandle silo) => ShownMetrics.Of(silo.ServiceProvider.GetRequiredService<IMeterFactory>());
}
