using BloomCoin.Abstractions;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>spec/wire-protocol 4.5: GET_PHASE is answered with one PHASE for each height that has phases. Other heights get no answer.</summary>
public sealed class AskingTests : PhaseSessions
{
    [Fact]
    public async Task Each_height_with_phases_is_answered_once_in_the_requested_order()
    {
        var pair = await Connect();
        var (first, second) = (TestPhases.Make(1), TestPhases.Make(2));
        Gateway.Gossip.Held.Take(first.Merged(501));
        Gateway.Gossip.Held.Take(second.Merged(499));
        await pair.Peer.Send(Wire.GetPhase(499, 450, 501, 499));
        Assert.Equal(Payload(second.Frame(499)), await pair.Peer.Expect(MessageType.Phase));
        Assert.Equal(Payload(first.Frame(501)), await pair.Peer.Expect(MessageType.Phase));
        await pair.Peer.ExpectAnswerToPing();
    }

    [Fact]   // peers of other gateways may have contributed to that height
    public async Task Phases_missing_at_this_gateway_are_read_from_the_heights_grain()
    {
        var pair = await Connect();
        var phases = TestPhases.Make(1);
        Gateway.Phases.Height(490).Mine(phases.Coherence, phases.Phases);
        await pair.Peer.Send(Wire.GetPhase(490));
        Assert.Equal(Payload(phases.Frame(490)), await pair.Peer.Expect(MessageType.Phase));
    }

    [Fact]   // remote peers cannot raise the rate of grain calls
    public async Task The_grain_of_a_height_is_called_at_most_once_a_second()
    {
        var pairs = await Connect(2);
        var phases = TestPhases.Make(1);
        Gateway.Phases.Height(490).Mine(phases.Coherence, phases.Phases);
        for (var second = 1; second <= 3; second++)
        {
            foreach (var pair in pairs)
            {
                await pair.Peer.Send(Wire.GetPhase(490, 480), Wire.GetPhase(490, 480));
                await pair.Peer.Expect(MessageType.Phase);
                await pair.Peer.Expect(MessageType.Phase);
            }

            Assert.Equal((second, second), (Gateway.Phases.Height(490).Pulls, Gateway.Phases.Height(480).Pulls));
            Gateway.Time.Advance(TimeSpan.FromSeconds(1.1));
        }
    }

    [Fact]
    public async Task Simultaneous_requests_share_one_grain_call()
    {
        var pairs = await Connect(2);
        var phases = TestPhases.Make(1);
        var answer = new TaskCompletionSource();
        var height = Gateway.Phases.Height((int)Working);
        height.BeforePull = () => answer.Task;
        height.Mine(phases.Coherence, phases.Phases);
        foreach (var pair in pairs) await pair.Peer.Send(Wire.GetPhase(Working));
        foreach (var pair in pairs) await pair.Peer.ExpectPong();   // the receive loops do not wait for the grain
        answer.SetResult();
        foreach (var pair in pairs) Assert.Equal(Payload(phases.Frame(Working)), await pair.Peer.Expect(MessageType.Phase));
        Assert.Equal(1, height.Pulls);
    }

    [Fact]   // otherwise a remote peer could activate any number of grains
    public async Task Requests_for_heights_outside_the_window_call_no_grain()
    {
        var pair = await Connect();
        await pair.Peer.Send(Wire.GetPhase(0, 399, 502, 1_000_000, uint.MaxValue));
        await pair.Peer.Send(Wire.GetPhase(400));
        await pair.Peer.ExpectAnswerToPing();
        await Eventually.True("the phases of height 400 are requested", () => Gateway.Phases.Called.Any());
        Assert.Equal([400], Gateway.Phases.Called);
    }

    [Fact]
    public async Task Grain_calls_are_limited_per_minute_except_for_the_working_height()
    {
        Gateway.Tip.Refresh(Gateway.Tip.Current, new KnownTip(500, default), headers: 10_000);   // the node is far behind the best header, so the window is wide
        for (uint height = 600; height < 2000; height++) Assert.Null(await Gateway.Gossip.Held.Find(height));
        Assert.Equal(HeldPhases.PullsPerMinute, Gateway.Phases.Called.Count());

        var phases = TestPhases.Make(1);
        Gateway.Phases.Height((int)Working).Mine(phases.Coherence, phases.Phases);
        Assert.NotNull(await Gateway.Gossip.Held.Find(Working));
    }

    [Fact]
    public async Task When_the_grain_fails_cached_phases_are_served_and_the_connection_stays_open()
    {
        var pair = await Connect();
        var phases = TestPhases.Make(1);
        Gateway.Gossip.Held.Take(phases.Merged(501));
        Gateway.Time.Advance(TimeSpan.FromSeconds(2));
        Gateway.Phases.IsBroken = true;
        await pair.Peer.Send(Wire.GetPhase(490, 501));
        Assert.Equal(Payload(phases.Frame(501)), await pair.Peer.Expect(MessageType.Phase));
        await pair.Peer.ExpectAnswerToPing();
    }

    [Fact]   // phase_ttl: the grain's phases have expired
    public async Task Phases_that_expired_at_the_grain_are_no_longer_served()
    {
        var phases = TestPhases.Make(1);
        Gateway.Gossip.Held.Take(phases.Merged(501));
        Gateway.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Null(await Gateway.Gossip.Held.Find(501));
        Assert.Empty(Gateway.Gossip.Held.All());
    }

    [Fact]   // spec/wire-protocol 6.3, any other type: over 100 a minute dropped, over three times that disconnected
    public async Task Of_a_flood_100_are_answered_and_the_301st_ends_the_connection()
    {
        var pair = await Connect();
        Gateway.Gossip.Held.Take(TestPhases.Make(1).Merged(501));
        for (var round = 0; round < 10; round++)
        {
            await pair.Peer.Send([.. Enumerable.Repeat(Wire.GetPhase(501), 10)]);
            for (var answer = 0; answer < 10; answer++) await pair.Peer.Expect(MessageType.Phase);
        }

        await pair.Peer.Send([.. Enumerable.Repeat(Wire.GetPhase(501), 200)]);
        await pair.Peer.ExpectAnswerToPing();
        Assert.Equal([1], Noted(pair, PeerEvent.RateLimited));
        await pair.Peer.SendInVain(Wire.GetPhase(501));
        Assert.Equal(DisconnectReason.ProtocolViolation, (await pair.Ended).Reason);
    }
}
