using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>spec/finality 2.3: what the gateways of a cluster must say before a clock that is ahead stops the sealer.</summary>
public sealed class ClockReportsTests
{
    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]   // the clock of only one gateway is wrong
    [InlineData(false, true, false)]
    public void Only_a_gateway_that_can_judge_its_clock_contradicts_another(bool isFirstAhead, bool abstainsSecond, bool expected)
    {
        var scene = new SyncScene(TestBranch.FromGenesis());
        scene.Pass(TimeSpan.Zero);
        scene.Coordinator.Update(Report(1) with { IsClockAhead = isFirstAhead, CannotJudgeClock = !isFirstAhead });
        scene.Coordinator.Update(Report(2) with { CannotJudgeClock = abstainsSecond });
        Assert.Equal(expected, scene.Coordinator.Status(isRunning: false).IsClockAhead);
    }

    private static GatewayPeers Report(int gateway) => new(SiloAddress.New(new IPEndPoint(IPAddress.Loopback, gateway), 1), []);
}
