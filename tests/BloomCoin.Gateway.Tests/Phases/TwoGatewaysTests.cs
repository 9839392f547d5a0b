using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>Two gateways connected to each other. A message of one must not start an endless exchange.</summary>
public sealed class TwoGatewaysTests : IAsyncLifetime
{
    private readonly StoppedClock _time = new();
    private SessionContext[] _gateways = [];
    private PeerSession[] _sessions = [];
    private Task<CloseCause>[] _ended = [];
    private Wiretap _wire = null!;

    public async ValueTask InitializeAsync() => _wire = await Wiretap.Make();

    public async ValueTask DisposeAsync()
    {
        foreach (var session in _sessions) session.Connection.Dispose();
        await Task.WhenAll(_ended);
        foreach (var gateway in _gateways) gateway.Dispose();
        _wire.Dispose();
    }

    [Fact]
    public async Task An_announcement_causes_four_frames_and_no_more()
    {
        await Connect("lazy");
        Mine(0, TestPhases.Make(1));
        await Round();
        Assert.Equal((2, 1, 1), Frames());   // COHERENCE, GET_PHASE, PHASE, COHERENCE
        await Round();
        Assert.Equal((2, 1, 1), Frames());   // the other gateway has nothing beyond what it received
    }

    [Fact]
    public async Task A_push_causes_two_frames_and_no_more()
    {
        await Connect("eager");
        Mine(0, TestPhases.Make(1));
        await Round();
        await Round();
        Assert.Equal((1, 0, 1), Frames());   // PHASE, COHERENCE
    }

    [Theory, InlineData("eager"), InlineData("lazy"), InlineData("adaptive")]
    [Trait("Needs", "Time")]
    public async Task Two_mining_gateways_exchange_a_limited_number_of_frames_per_round_and_agree(string strategy)
    {
        await Connect(strategy);
        for (var round = 0; round < 60; round++)
        {
            for (var index = 0; index < 2; index++) Mine(index, TestPhases.Make(index, spread: 0.25 + (index * 0.3)));
            var (coherences, requests, phases) = Frames();
            await Round();
            var after = Frames();
            Assert.InRange(after.Phases - phases, 0, 2);
            Assert.InRange(after.Requests - requests, 0, 2);
            Assert.InRange(after.Coherences - coherences, 0, 4);
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.All(_sessions, session => Assert.True(session.Connection.IsOpen, session.Connection.Cause?.Detail));
        Assert.All(_gateways, gateway => Assert.Equal(2, gateway.Phases.Height(1).Merged!.Contributors));
        Assert.Equal(_gateways[0].Phases.Height(1).Merged!.Coherence, _gateways[1].Phases.Height(1).Merged!.Coherence, 0.1f);
    }

    [Fact]   // without changes, only the periodic refreshes are sent
    [Trait("Needs", "Time")]
    public async Task Unchanged_phases_are_exchanged_twice_a_minute()
    {
        await Connect("lazy");
        for (var index = 0; index < 2; index++) Mine(index, TestPhases.Make(index));
        for (var round = 0; round < 40; round++) await RoundAndRefresh();
        var before = Frames();
        for (var round = 0; round < 60; round++) await RoundAndRefresh();   // ten minutes
        var after = Frames();
        Assert.InRange(after.Phases - before.Phases, 2, 2 * 10 * 2 * 2);
        Assert.InRange(after.Coherences - before.Coherences, 4, 4 * 10 * 2 * 2);
    }

    private async Task Connect(string strategy)
    {
        _gateways = [.. Enumerable.Range(0, 2).Select(index => new SessionContext(strategy: strategy, trusted: TrustedNetworks.Loopback, nonce: (ulong)index + 1, time: _time))];
        var established = new[] { new TaskCompletionSource(), new TaskCompletionSource() };
        _sessions = [.. Enumerable.Range(0, 2).Select(index => new PeerSession(
            new PeerConnection(_wire.Ends[index], _time), outbound: index == 0, _gateways[index].Context, _gateways[index].Messages, _ => established[index].SetResult()))];
        for (var index = 0; index < 2; index++) _gateways[index].Sessions.Add(_sessions[index]);
        _ended = [.. _sessions.Select(session => session.Run())];
        await Task.WhenAll(established.Select(one => one.Task)).WithinLimit();
        await Settle();
    }

    private void Mine(int gateway, TestPhases phases) => _gateways[gateway].Phases.Height(1).Mine(phases.Coherence, phases.Phases);

    /// <summary>Runs a gossip round at both gateways, and waits until no more messages follow from it.</summary>
    private async Task Round()
    {
        foreach (var gateway in _gateways) await gateway.Gossip.RunRound();
        await Settle();
    }

    private async Task RoundAndRefresh()
    {
        for (var index = 0; index < 2; index++) Mine(index, TestPhases.Make(index));
        await Round();
        _time.Advance(TimeSpan.FromSeconds(10));
    }

    /// <summary>Exchanges a PING and a PONG in each direction and merges the collected phases, until no further phase message is sent.</summary>
    private async Task Settle()
    {
        while (true)
        {
            var before = Frames();
            var pongs = _wire.Count(MessageType.Pong);
            await Sent();
            foreach (var session in _sessions) session.Send(new PingMessage(1));
            await Eventually.True("both PONGs have arrived", () => _wire.Count(MessageType.Pong) == pongs + 2);
            foreach (var gateway in _gateways) gateway.Gossip.Inbox.Flush();
            await Sent();
            foreach (var session in _sessions) session.Send(new PingMessage(2));
            await Eventually.True("both PONGs have arrived", () => _wire.Count(MessageType.Pong) == pongs + 4);
            if (Frames() == before) return;
        }
    }

    /// <summary>A PING overtakes answers and frames in other lanes, so the tests wait until everything else is sent.</summary>
    private Task Sent() => Eventually.True(
        "everything is sent", () => _sessions.All(session => session.Answers.IsIdle && session.Connection.Unsent == 0));

    private (int Coherences, int Requests, int Phases) Frames() =>
        (_wire.Count(MessageType.Coherence), _wire.Count(MessageType.GetPhase), _wire.Count(MessageType.Phase));
}
