using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Gateways;

/// <summary>A push goes only to a gateway that has a use for it.</summary>
public sealed class DeclinedPushesTests
{
    [Fact]
    public async Task A_gateway_gets_every_push_except_those_that_its_last_report_has_declined()
    {
        await using var cluster = await ChainCluster.StartWith(
            services => services.AddSingleton(new DeclinedPushes(new FakeTimeProvider())));
        var (client, grains) = (cluster.Services.GetRequiredService<GatewayClient>(), cluster.Services.GetRequiredService<IGrainFactory>());
        var all = Enum.GetValues<OptionalPushes>();
        Assert.Equal(all, all.Where(IsPushed));

        await Report(new GatewayPeers(cluster.Silo, []) { Declined = OptionalPushes.Votes | OptionalPushes.Phases });
        Assert.Equal([OptionalPushes.None, OptionalPushes.Transactions], all.Where(IsPushed));

        await Report(new GatewayPeers(cluster.Silo, []));   // as a gateway of an earlier release reports
        Assert.Equal(all, all.Where(IsPushed));

        Task<int> Report(GatewayPeers report) => grains.GetGrain<ISyncGrain>(0).Announce(report);

        bool IsPushed(OptionalPushes kind)
        {
            var calls = 0;
            client.Push(_ => Task.FromResult(calls++), kind);
            return calls == 1;
        }
    }

    [Fact]
    public void A_gateway_whose_reports_go_to_another_silo_gets_every_push_again()
    {
        var time = new FakeTimeProvider();
        var (declined, gateway) = (new DeclinedPushes(time), SiloAddress.New(IPAddress.Loopback, 1, 1));
        declined.Record(gateway, OptionalPushes.Votes);
        Assert.True(declined.Contains(gateway, OptionalPushes.Votes));
        time.Advance(DeclinedPushes.Lifetime);
        Assert.False(declined.Contains(gateway, OptionalPushes.Votes));
    }
}
