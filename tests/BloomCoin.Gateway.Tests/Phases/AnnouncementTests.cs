using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>spec/wire-protocol 4: a COHERENCE either acknowledges a PHASE or announces the heights for which a peer has phases.</summary>
public sealed class AnnouncementTests : PhaseSessions
{
    [Fact]
    public async Task Phases_are_requested_only_for_the_working_height()
    {
        var pair = await Connect();
        await pair.Peer.Send(Announce((499, 0.9f), (500, 0.9f), (501, 0.5f), (502, 0.9f)));
        Assert.Equal(Payload(Wire.GetPhase(Working)), await pair.Peer.Expect(MessageType.GetPhase));
        await pair.Peer.ExpectAnswerToPing();
    }

    [Fact]   // a COHERENCE with one pair can also be an announcement
    public async Task Phases_are_requested_again_only_when_the_announced_coherence_changes()
    {
        var pair = await Connect();
        await pair.Peer.Send(Announce((501, 0.5f)), Announce((501, 0.5005f)), Announce((501, 0.6f)));
        await pair.Peer.Expect(MessageType.GetPhase);
        await pair.Peer.Expect(MessageType.GetPhase);
        await pair.Peer.ExpectAnswerToPing();
    }

    [Fact]
    public async Task Phases_are_requested_from_every_peer_that_announces_them()
    {
        foreach (var pair in await Connect(3))
        {
            await pair.Peer.Send(Announce((501, 0.5f)));
            await pair.Peer.Expect(MessageType.GetPhase);
        }
    }

    [Fact]
    public async Task An_acknowledgement_causes_no_request()
    {
        var pair = await Connect();
        Gateway.Gossip.Held.Take(TestPhases.Make(1).Merged(501));
        await pair.Peer.Send(Wire.GetPhase(501));
        await pair.Peer.Expect(MessageType.Phase);
        await pair.Peer.Send(Announce((501, 0.4f)));
        await pair.Peer.ExpectAnswerToPing();

        await pair.Peer.Send(Announce((501, 0.4f)));   // no PHASE is unacknowledged any more, so this is an announcement
        await pair.Peer.Expect(MessageType.GetPhase);
    }

    [Fact]   // an acknowledgement has exactly one pair
    public async Task A_COHERENCE_with_several_heights_is_never_an_acknowledgement()
    {
        var pair = await Connect();
        Gateway.Gossip.Held.Take(TestPhases.Make(1).Merged(501));
        await pair.Peer.Send(Wire.GetPhase(501));
        await pair.Peer.Expect(MessageType.Phase);
        await pair.Peer.Send(Announce((500, 0.4f), (501, 0.4f)));
        await pair.Peer.Expect(MessageType.GetPhase);
    }

    [Fact]   // spec/wire-protocol 6.3: requested answers do not count
    public async Task A_requested_PHASE_does_not_count_against_the_limit()
    {
        var pair = await Connect();
        await Deliver(pair, [.. Enumerable.Repeat(TestPhases.Make(1).Frame(Working), 180)]);
        await ExpectAcknowledgements(pair, 60);
        await pair.Peer.Send(Announce((501, 0.5f)));
        await pair.Peer.Expect(MessageType.GetPhase);
        await Deliver(pair, TestPhases.Make(2).Frame(Working));
        await ExpectAcknowledgements(pair, 1);
        Assert.True(pair.Connection.IsOpen);
    }

    [Fact]   // a request for 100 heights causes 100 acknowledgements
    public async Task Acknowledgements_do_not_count_against_the_limit()
    {
        var pair = await Connect();
        var heights = Enumerable.Range(402, 100).Select(height => (uint)height).ToArray();
        foreach (var height in heights) Gateway.Gossip.Held.Take(TestPhases.Make(1).Merged((int)height));
        for (var round = 0; round < 4; round++)
        {
            await pair.Peer.Send(Wire.GetPhase(heights));
            foreach (var _ in heights) await pair.Peer.Expect(MessageType.Phase);
            await pair.Peer.Send([.. heights.Select(height => Announce((height, 0.5f)))]);
            await pair.Peer.ExpectAnswerToPing();
        }

        Assert.True(pair.Connection.IsOpen);
        Assert.Empty(Gateway.Peers.Notes);
    }

    [Theory, InlineData(float.NaN), InlineData(float.PositiveInfinity), InlineData(1.5f), InlineData(-0.1f)]   // spec/wire-protocol 2: malformed; internals/scenarios 26
    public async Task A_coherence_out_of_range_ends_the_connection(float coherence)
    {
        await using var witness = await SessionPair.Witness(Gateway);
        var pair = await Connect();
        await pair.Peer.SendInVain(Announce((501, coherence)));
        Assert.Equal(DisconnectReason.ProtocolViolation, (await pair.Ended).Reason);
    }

    [Fact]   // spec/wire-protocol 6.3, any other type: 100 a minute
    public async Task Of_a_flood_100_announcements_are_processed_and_the_301st_ends_the_connection()
    {
        var pair = await Connect();
        await pair.Peer.Send([.. Enumerable.Range(0, 300).Select(number => Announce((501, number / 300f)))]);
        for (var count = 0; count < 100; count++) await pair.Peer.Expect(MessageType.GetPhase);
        await pair.Peer.ExpectAnswerToPing();
        Assert.Equal([1], Noted(pair, PeerEvent.RateLimited));
        await pair.Peer.SendInVain(Announce((501, 1)));
        Assert.Equal(DisconnectReason.ProtocolViolation, (await pair.Ended).Reason);
    }

    private static byte[] Announce(params (uint Height, float Coherence)[] pairs) =>
        Wire.Coherence([.. pairs.Select(pair => new CoherencePair(pair.Height, pair.Coherence))]);
}
