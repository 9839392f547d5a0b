using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Gateway.Tests.Sessions;

public sealed class PushDemandTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PushDemand _demand;
    private bool _isUsed;
    private int _catchUps;

    public PushDemandTests()
    {
        _demand = new PushDemand(_time);
        _demand.Add(OptionalPushes.Votes, () => _isUsed, () => _catchUps++);
        _demand.Add(OptionalPushes.Phases, () => true, () => Assert.Fail("it has missed nothing"));
    }

    [Fact]
    public async Task A_push_is_declined_only_after_it_has_had_no_use_for_a_while()
    {
        Assert.Equal(OptionalPushes.None, await Report());
        _time.Advance(PushDemand.Linger);
        Assert.Equal(OptionalPushes.Votes, await Report());
        _isUsed = true;
        Assert.Equal(OptionalPushes.None, await Report());
        _isUsed = false;
        Assert.Equal(OptionalPushes.None, await Report());
    }

    [Fact]
    public async Task A_feature_catches_up_once_and_only_when_the_silo_has_answered_that_it_pushes_again()
    {
        await Report();
        _time.Advance(PushDemand.Linger);
        await Assert.ThrowsAsync<TimeoutException>(ReportInVain);
        _isUsed = true;
        await Assert.ThrowsAsync<TimeoutException>(ReportInVain);
        Assert.Equal(0, _catchUps);
        await Report();
        await Report();
        Assert.Equal(1, _catchUps);
    }

    [Fact]
    public async Task A_gateway_declines_what_none_of_its_peers_needs_and_phases_only_while_another_gateway_has_peers()
    {
        await using var gateway = new SessionContext();
        Assert.Equal(OptionalPushes.Votes | OptionalPushes.Transactions, await ReportLater());

        gateway.Context.Cluster.Learn(new ClusterView(Guid.NewGuid(), 1, true, 2, [], [], 1, [], []) { OthersHaveContact = true });
        Assert.Equal(OptionalPushes.Votes | OptionalPushes.Transactions | OptionalPushes.Phases, await ReportLater());

        await SessionPair.Establish(gateway, services: NodeServices.Phases);
        Assert.Equal(OptionalPushes.Votes, await gateway.Context.Pushes.Report(Task.FromResult));

        async Task<OptionalPushes> ReportLater()
        {
            await gateway.Context.Pushes.Report(Task.FromResult);
            gateway.Time.Advance(PushDemand.Linger);
            return await gateway.Context.Pushes.Report(Task.FromResult);
        }
    }

    private Task<OptionalPushes> Report() => _demand.Report(Task.FromResult);

    private Task<int> ReportInVain() => _demand.Report(_ => Task.FromException<int>(new TimeoutException()));
}
