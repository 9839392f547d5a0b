using BloomCoin.Node.Hosting;
using Orleans.Configuration;

namespace BloomCoin.Node.Tests.Cluster;

public sealed class SiloMembershipTests
{
    private readonly ClusterMembershipOptions _options = new();

    public SiloMembershipTests() => SiloMembership.DetectFailures(_options);

    /// <summary>Orleans compares the last sign of life of another silo, which was written by that silo's clock, with its own clock.</summary>
    [Fact]
    public void Silos_whose_clocks_differ_by_a_minute_do_not_ignore_each_other()
    {
        var late = _options.IAmAliveTablePublishTimeout * 3;   // the interval, and a busy machine
        Assert.True(_options.IAmAliveTablePublishTimeout * _options.NumMissedTableIAmAliveLimit >= TimeSpan.FromMinutes(1) + late);
    }

    /// <summary>A silo that hangs is suspected when no message has arrived for this long. One that has just joined has this long to accept a connection.</summary>
    [Fact]
    public void A_silo_that_hangs_is_suspected_after_nine_seconds()
    {
        Assert.Equal(TimeSpan.FromSeconds(9), _options.MaxProbeTimeout * _options.NumMissedProbesLimit);
        Assert.True(SiloMembership.ConnectTimeout > _options.MaxProbeTimeout * _options.NumMissedProbesLimit);
    }
}
