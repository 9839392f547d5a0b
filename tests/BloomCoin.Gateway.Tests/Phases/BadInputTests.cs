using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>spec/wire-protocol 4, 6 and 7: phases with a false coherence, duplicates, heights outside the window, and floods.</summary>
public sealed class BadInputTests : PhaseSessions
{
    public static TheoryData<float> Lies => [float.NaN, float.PositiveInfinity, float.NegativeInfinity, -0.001f, 1.001f, float.MaxValue, float.Epsilon];

    [Theory, MemberData(nameof(Lies))]   // internals/scenarios 26: rejected before any arithmetic
    public async Task A_coherence_that_is_not_a_number_or_out_of_range_is_invalid_and_not_acknowledged(float coherence)
    {
        await using var witness = await SessionPair.Witness(Gateway);
        var pair = await Connect();
        await Deliver(pair, Wire.Phase(Working, coherence, TestPhases.Make(1).Phases));
        Assert.Equal(coherence, Assert.Single(Assert.Single(Gateway.Phases.Batches).Phases).Coherence);   // passed on unchanged, because the grain validates it
        await ExpectInvalid(pair);
    }

    [Theory, InlineData(0.011f, false), InlineData(-0.011f, false), InlineData(0.009f, true), InlineData(-0.009f, true)]   // spec/wire-protocol 4
    public async Task The_claimed_coherence_may_differ_by_at_most_0_01(float off, bool isValid)
    {
        var pair = await Connect();
        var phases = TestPhases.Make(1, spread: 0.5);
        await Deliver(pair, Wire.Phase(Working, phases.Coherence + off, phases.Phases));
        if (isValid) await pair.Peer.Expect(MessageType.Coherence);
        else await ExpectInvalid(pair);
    }

    [Fact]   // internals/scenarios 16: a penalty, no change to the merge, no relay
    public async Task A_false_coherence_changes_nothing_and_other_peers_are_still_acknowledged()
    {
        await using var witness = await SessionPair.Witness(Gateway);
        var (liar, honest) = (await Connect(), await Connect());
        await liar.Peer.Send(Wire.Phase(Working, 0.999f, TestPhases.Make(1, spread: 1).Phases));
        await liar.Peer.ExpectAnswerToPing();
        var phases = TestPhases.Make(2);
        await Deliver(honest, phases.Frame(Working));
        Assert.Single(Gateway.Phases.Batches);
        Assert.Equal(Payload(Wire.Coherence(new CoherencePair(Working, phases.Coherence))), await honest.Peer.Expect(MessageType.Coherence));
        await ExpectInvalid(liar);
        Assert.Empty(Noted(honest, PeerEvent.InvalidPhase));
    }

    [Fact]   // one call per batch, however many invalid phases it has
    public async Task Invalid_phases_are_reported_to_the_peer_grain_at_once_in_one_call()
    {
        var pair = await Connect();
        await Deliver(pair, [.. Enumerable.Repeat(Wire.Phase(Working, 2, TestPhases.Make(1).Phases), 20)]);
        Assert.Equal([20], Noted(pair, PeerEvent.InvalidPhase));
    }

    [Fact]   // the newest contribution of a peer replaces its older one
    public async Task Repeated_phases_are_acknowledged_and_counted_once()
    {
        var pair = await Connect();
        var phases = TestPhases.Make(1);
        for (var time = 0; time < 5; time++)
        {
            await Deliver(pair, phases.Frame(Working));
            Assert.Equal(Payload(Wire.Coherence(new CoherencePair(Working, phases.Coherence))), await pair.Peer.Expect(MessageType.Coherence));
        }

        Assert.Equal(1, Gateway.Phases.Height((int)Working).Merged!.Contributors);
    }

    [Theory]   // spec/wire-protocol 4.3: outside [tip - 100, best known header + 1] ignored without penalty
    [InlineData(399u, false)]
    [InlineData(400u, true)]
    [InlineData(501u, true)]
    [InlineData(531u, true)]
    [InlineData(532u, false)]
    [InlineData(0u, false)]
    [InlineData(2147483648u, false)]
    [InlineData(4294967295u, false)]
    public async Task Phases_outside_the_height_window_are_ignored_without_penalty(uint height, bool isTaken)
    {
        var pair = await Connect();
        Gateway.Tip.Refresh(Gateway.Tip.Current, new KnownTip(500, default), headers: 530);
        await Deliver(pair, TestPhases.Make(1).Frame(height));
        Assert.Equal(isTaken ? [(int)height] : [], Gateway.Phases.Batches.Select(batch => batch.Height));
        Assert.Equal(isTaken ? [(int)height] : [], Gateway.Phases.Called);
        if (isTaken) await pair.Peer.Expect(MessageType.Coherence);
        await pair.Peer.ExpectAnswerToPing();
        Assert.Empty(Gateway.Peers.Notes);
    }

    [Fact]   // spec/wire-protocol 6.3: over 60 a minute dropped, over three times that disconnected
    public async Task Of_a_flood_60_phases_are_accepted_and_the_181st_ends_the_connection()
    {
        var pair = await Connect();
        var frame = TestPhases.Make(1).Frame(Working);
        await Deliver(pair, [.. Enumerable.Repeat(frame, 180)]);
        await ExpectAcknowledgements(pair, 60);
        await pair.Peer.ExpectAnswerToPing();
        Assert.Equal(60, Gateway.Phases.Batches.Sum(batch => batch.Phases.Length));
        Assert.Equal([1], Noted(pair, PeerEvent.RateLimited));

        await pair.Peer.SendInVain(frame);
        await pair.Peer.ExpectClose();
        Assert.Equal(DisconnectReason.ProtocolViolation, (await pair.Ended).Reason);
    }

    [Fact]   // ignored phases count towards the limit
    public async Task A_flood_outside_the_height_window_also_ends_the_connection()
    {
        var pair = await Connect();
        await pair.Peer.SendInVain([.. Enumerable.Repeat(TestPhases.Make(1).Frame(1), 181)]);
        Assert.Equal(DisconnectReason.ProtocolViolation, (await pair.Ended).Reason);
        Assert.Empty(Gateway.Phases.Batches);
    }

    [Fact]   // spec/wire-protocol 6.3: the token bucket refills evenly
    public async Task One_PHASE_a_second_is_always_accepted()
    {
        var pair = await Connect();
        for (var second = 0; second < 200; second++)
        {
            await Deliver(pair, TestPhases.Make(second).Frame(Working));
            await pair.Peer.Expect(MessageType.Coherence);
            Gateway.Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Empty(Gateway.Peers.Notes);
    }

    [Theory, InlineData(0), InlineData(133), InlineData(135)]   // spec/wire-protocol 4.1: exactly 134 bytes
    public async Task A_PHASE_of_any_other_length_ends_the_connection(int length)
    {
        var pair = await Connect();
        await pair.Peer.SendInVain(Wire.Frame(MessageType.Phase, new byte[length]));
        Assert.Equal(DisconnectReason.ProtocolViolation, (await pair.Ended).Reason);
        Assert.Empty(Gateway.Phases.Batches);
    }

    private async Task ExpectInvalid(SessionPair pair)
    {
        await pair.Peer.ExpectAnswerToPing();   // no COHERENCE arrives before the PONG
        Assert.Equal([1], Noted(pair, PeerEvent.InvalidPhase));
        Assert.True(pair.Connection.IsOpen);
    }
}
