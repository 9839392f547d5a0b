using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Web.Live;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class ClusterPollTests : ISilosClient
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly SilentNode _node = SilentNode.Make();
    private readonly ClusterPoll _poll;

    /// <summary>The phases that the gateway has received; null while it hangs.</summary>
    private long? _phases = 1000;

    public ClusterPollTests() => (_node.Silos, _poll) = (this, new ClusterPoll(_node.Client, _time));

    [Fact]
    public async Task The_rate_of_phases_needs_two_counts_of_one_run_of_the_gateway()
    {
        Assert.Null((await After(Second, phases: 1000)).Phases);
        Assert.Equal(50, (await After(2 * Second, phases: 1100)).Phases);
        Assert.Null((await After(Second, phases: 10)).Phases);
        Assert.Equal(20, (await After(Second, phases: 30)).Phases);
    }

    [Fact]
    public async Task A_gateway_that_hangs_is_still_a_gateway_and_its_peers_are_unknown()
    {
        Assert.Equal(4, (await After(Second, phases: 1)).Peers);
        _phases = null;
        var reading = _poll.Read(CancellationToken.None);
        _time.Advance(2 * Second);
        Assert.Equal(new LiveSilo("gateway-1", IsGateway: true, null, null, null), Assert.Single((await reading).Silos!));
    }

    [Fact]
    public async Task A_node_that_fails_has_unknown_silos_and_not_none()
    {
        _node.Silos = null;
        Assert.Null((await _poll.Read(CancellationToken.None)).Silos);
    }

    Task<IReadOnlyList<SiloView>> ISilosClient.List(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<SiloView>>([new("gateway-1", "10.0.0.2:11111", default, null, null, null) { Roles = "Gateway" }]);

    async Task<IReadOnlyList<GatewayLoad>> ISilosClient.ListGateways(CancellationToken cancellation)
    {
        if (_phases is null) await Task.Delay(Timeout.InfiniteTimeSpan, _time, cancellation);
        return [new("gateway-1", 3, 1, 0, 0, 0, 0) { PhasesReceived = _phases }];
    }

    private async Task<LiveSilo> After(TimeSpan time, long phases)
    {
        _time.Advance(time);
        _phases = phases;
        return Assert.Single((await _poll.Read(CancellationToken.None)).Silos!);
    }
}
