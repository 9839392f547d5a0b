using System.Diagnostics.Metrics;
using System.Net;
using BloomCoin.Grains.Hosting;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.TestingHost;

namespace BloomCoin.Grains.Tests.Metrics;

/// <summary>Only a silo that ended without a graceful stop counts as lost: BloomSiloLost must not fire after a rollout.</summary>
/// <remarks>The membership table of these silos answers synchronously, so a notification is counted when its call returns.</remarks>
[Trait("Needs", "Time")]
public sealed class LostSilosMetricTests : IAsyncLifetime
{
    private InProcessTestCluster _cluster = null!;
    private ClusterMetrics _metrics = null!;

    private IServiceProvider Services => _cluster.Silos[0].ServiceProvider;

    private double? Lost => ShownMetrics.Of(Services.GetRequiredService<IMeterFactory>()).Find("bloom.cluster.silos_lost");

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestSilos.Start(2, silo => silo.UseSiloMetadata([]), hasClient: false);
        _metrics = ActivatorUtilities.CreateInstance<ClusterMetrics>(Services);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_silo_that_another_one_declares_dead_is_lost()
    {
        var silent = await AddSilentSilo();
        await Services.GetRequiredService<IClusterMembershipService>().TryKill(silent);

        await Eventually.True("a silo is lost", () => Lost > 0);
        Assert.Equal(1, Lost);
    }

    [Theory]
    [InlineData(0, SiloStatus.ShuttingDown, SiloStatus.Dead)]
    [InlineData(0, SiloStatus.Dead)]   // the end overtook its announcement
    [InlineData(1, SiloStatus.Stopping, SiloStatus.Dead)]
    public async Task A_silo_that_wrote_its_own_end_is_lost_only_if_it_aborted(int expected, params SiloStatus[] notifications)
    {
        var stopped = _cluster.Silos[1].SiloAddress;
        Services.GetRequiredService<ISiloStatusOracle>().UnSubscribeFromSiloStatusEvents(_metrics);
        await _cluster.StopSiloAsync(_cluster.Silos[1], TestContext.Current.CancellationToken);

        Notify(stopped, [SiloStatus.Active, .. notifications]);

        Assert.Equal(expected, Lost);
    }

    [Fact]   // a starting silo reads the active silos, and then gets notifications that are older
    public void A_running_silo_is_not_lost_by_a_late_notification_that_it_joins()
    {
        Notify(_cluster.Silos[1].SiloAddress, [SiloStatus.Active, SiloStatus.Joining, SiloStatus.Active]);

        Assert.Equal(0, Lost);
    }

    private void Notify(SiloAddress silo, SiloStatus[] notifications) =>
        Array.ForEach(notifications, status => _metrics.SiloStatusChangeNotification(silo, status));

    /// <summary>Makes a silo believe in another one that does not exist. A silo that a test kills still writes its own end.</summary>
    private async Task<SiloAddress> AddSilentSilo()
    {
        var address = SiloAddress.New(IPAddress.Loopback, port: 1, generation: 1);
        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        var entry = new MembershipEntry
        {
            SiloAddress = address,
            SiloName = "silent",
            HostName = "silent",
            Status = SiloStatus.Active,
            StartTime = now,
            IAmAliveTime = now,
        };
        var table = Services.GetRequiredService<IMembershipTable>();
        var version = (await table.ReadAllAsync(CancellationToken.None)).Version.Next();
        Assert.True(await table.InsertRowAsync(entry, version, CancellationToken.None));
        await Services.GetRequiredService<IClusterMembershipService>().Refresh(new MembershipVersion(version.Version));
        return address;
    }
}
