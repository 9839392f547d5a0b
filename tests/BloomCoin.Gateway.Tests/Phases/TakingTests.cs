using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>spec/wire-protocol 4: how a received PHASE is batched, merged, acknowledged and reported.</summary>
public sealed class TakingTests : PhaseSessions
{
    [Fact]
    public async Task Phases_of_several_peers_form_one_batch_and_each_is_acknowledged_with_the_merged_coherence()
    {
        var pairs = await Connect(3);
        var phases = Enumerable.Range(0, 3).Select(seed => TestPhases.Make(seed)).ToArray();
        for (var index = 0; index < 3; index++)
        {
            await pairs[index].Peer.Send(phases[index].Frame(Working));
            await pairs[index].Peer.ExpectAnswerToPing();
        }

        Gateway.Gossip.Inbox.Flush();
        var batch = Assert.Single(Gateway.Phases.Batches);
        Assert.Equal((int)Working, batch.Height);
        Assert.Equal(phases.Select(one => (one.Coherence, Convert.ToHexString(one.Phases))), batch.Phases.Select(one => (one.Coherence, one.Phases)));
        Assert.Distinct(batch.Phases.Select(one => one.Peer));

        var acknowledged = Payload(Wire.Coherence(new CoherencePair(Working, Gateway.Phases.Height((int)Working).Merged!.Coherence)));
        foreach (var pair in pairs) Assert.Equal(acknowledged, await pair.Peer.Expect(MessageType.Coherence));
    }

    [Fact]
    public async Task Each_height_has_its_own_batch()
    {
        var pair = await Connect();
        await Deliver(pair, TestPhases.Make(1).Frame(Working), TestPhases.Make(2).Frame(Working - 1), TestPhases.Make(3).Frame(Working));
        Assert.Equal([(500, 1), (501, 2)], Gateway.Phases.Batches.Select(batch => (batch.Height, batch.Phases.Length)).Order());
        await ExpectAcknowledgements(pair, 3);
    }

    [Fact]   // a peer counts once per height, so its key must be stable and unique
    public async Task A_peer_is_identified_by_a_hash_of_its_address_and_port()
    {
        var pairs = await Connect(2);
        await Deliver(pairs[0], TestPhases.Make(1).Frame(Working), TestPhases.Make(2).Frame(Working));
        await Deliver(pairs[1], TestPhases.Make(3).Frame(Working));
        var keys = Gateway.Phases.Batches.SelectMany(batch => batch.Phases).Select(phase => phase.Peer).ToArray();
        Assert.Equal(keys[0], keys[1]);
        Assert.NotEqual(keys[0], keys[2]);
        Assert.Equal(Gateway.Gossip.Peers[pairs[0].Session].Key, keys[0]);
    }

    [Theory, InlineData(true), InlineData(false)]   // a stranger can copy the nonce of any node
    public async Task Two_connections_with_one_nonce_count_as_one_node_if_they_are_trusted(bool areTrusted)
    {
        const ulong Nonce = 77;
        using var gateway = new SessionContext(trusted: areTrusted ? TrustedNetworks.Loopback : TrustedNetworks.None);
        await using var first = await SessionPair.Establish(gateway, NodeServices.Phases, nonce: Nonce);
        await using var second = await SessionPair.Establish(gateway, NodeServices.Phases, nonce: Nonce);
        foreach (var pair in (SessionPair[])[first, second])
        {
            await pair.Peer.Send(TestPhases.Make(1).Frame(1));
            await pair.Peer.ExpectAnswerToPing();
        }

        gateway.Gossip.Inbox.Flush();
        var nodes = areTrusted ? 1 : 2;
        Assert.Equal(nodes, gateway.Phases.Batches.SelectMany(batch => batch.Phases).DistinctBy(phase => phase.Peer).Count());
        Assert.Equal(nodes, gateway.Sessions.Nodes.Count());
    }

    [Theory, InlineData(true), InlineData(false)]   // spec/networks 4.2
    public async Task Phases_of_untrusted_peers_carry_their_network_and_are_acknowledged_but_not_merged(bool isTrusted)
    {
        using var gateway = new SessionContext(trusted: isTrusted ? TrustedNetworks.Loopback : TrustedNetworks.None);
        await using var pair = await SessionPair.Establish(gateway, NodeServices.Phases);
        var phases = TestPhases.Make(1);
        await pair.Peer.Send(phases.Frame(1));
        await pair.Peer.ExpectAnswerToPing();
        gateway.Gossip.Inbox.Flush();

        var network = Assert.Single(Assert.Single(gateway.Phases.Batches).Phases).Network;
        Assert.Equal(isTrusted ? NetworkGroup.None : NetworkGroup.Of(IPAddress.Loopback, TrustedNetworks.None), network);
        Assert.Equal(Payload(Wire.Coherence(new CoherencePair(1, isTrusted ? phases.Coherence : 0))), await pair.Peer.Expect(MessageType.Coherence));
        Assert.Equal(isTrusted, gateway.Gossip.Held.Working is not null);
    }

    [Fact]   // spec/wire-protocol 7.1: valid_phase, reported in few calls
    public async Task Valid_phases_are_reported_to_the_peer_grain_after_10_s_then_every_5_minutes_and_at_the_end()
    {
        var pair = await Connect();
        await Deliver(pair, TestPhases.Make(1).Frame(Working), TestPhases.Make(2).Frame(Working));
        await ExpectAcknowledgements(pair, 2);
        Gateway.Time.Advance(TimeSpan.FromSeconds(9));
        Gateway.Gossip.CheckDeadlines(pair.Session);
        await Deliver(pair, TestPhases.Make(3).Frame(Working));
        await ExpectAcknowledgements(pair, 1);
        Assert.Empty(Gateway.Peers.Notes);

        Gateway.Time.Advance(TimeSpan.FromSeconds(1));
        Gateway.Gossip.CheckDeadlines(pair.Session);
        Gateway.Gossip.CheckDeadlines(pair.Session);
        Assert.Equal([3], Noted(pair, PeerEvent.ValidPhase));

        await Deliver(pair, TestPhases.Make(4).Frame(Working));
        await ExpectAcknowledgements(pair, 1);
        Gateway.Time.Advance(TimeSpan.FromSeconds(299));
        Gateway.Gossip.CheckDeadlines(pair.Session);
        Assert.Equal([3], Noted(pair, PeerEvent.ValidPhase));
        Gateway.Time.Advance(TimeSpan.FromSeconds(1));
        Gateway.Gossip.CheckDeadlines(pair.Session);
        Assert.Equal([3, 1], Noted(pair, PeerEvent.ValidPhase));

        await Deliver(pair, TestPhases.Make(5).Frame(Working));
        pair.Connection.Close(DisconnectReason.RemoteClosed, "gone");
        await pair.Ended;
        Assert.Equal([3, 1, 1], Noted(pair, PeerEvent.ValidPhase));
    }

    [Fact]   // the peer's grain must also learn of verdicts that arrive after the peer has left
    public async Task A_verdict_after_the_disconnect_is_reported_at_once()
    {
        var pair = await Connect();
        var judged = new TaskCompletionSource();
        Gateway.Phases.BeforeMerge = () => judged.Task;
        await Deliver(pair, TestPhases.Make(1).Frame(Working), Wire.Phase(Working, float.NaN, TestPhases.Make(2).Phases));
        pair.Connection.Close(DisconnectReason.RemoteClosed, "gone");
        await pair.Ended;
        judged.SetResult();
        Assert.Equal([1], Noted(pair, PeerEvent.ValidPhase));
        Assert.Equal([1], Noted(pair, PeerEvent.InvalidPhase));
    }

    [Fact]   // runs the real loops on a fake clock
    public async Task A_batch_is_merged_100_ms_after_its_first_PHASE()
    {
        using var stopping = new CancellationTokenSource();
        var running = Gateway.Gossip.Run(stopping.Token);
        var pair = await Connect();
        await pair.Peer.Send(TestPhases.Make(1).Frame(Working));
        await Eventually.True("the batch has begun", () => Gateway.Time.HasDelay(TimeSpan.FromMilliseconds(100)));
        Gateway.Time.Advance(TimeSpan.FromMilliseconds(99));
        await pair.Peer.ExpectAnswerToPing();

        Gateway.Time.Advance(TimeSpan.FromMilliseconds(1));
        await pair.Peer.Expect(MessageType.Coherence);
        await stopping.CancelAsync();
        await running;
    }
}
