using BloomCoin.Abstractions;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>The limits of the phase inbox: batches of 100, and a limited number of them under any load.</summary>
public sealed class InboxTests() : PhaseSessions(new SessionContext(phasesPerMinute: 0, trusted: TrustedNetworks.Loopback))
{
    private static readonly byte[] Frame = TestPhases.Make(1).Frame(Working);

    [Fact]   // message_batch_size
    public async Task A_full_batch_of_100_is_merged_at_once()
    {
        var pair = await Connect();
        await pair.Peer.Send([.. Enumerable.Repeat(Frame, 250)]);
        await ExpectAcknowledgements(pair, 200);
        await Deliver(pair);
        await ExpectAcknowledgements(pair, 50);
        Assert.Equal([100, 100, 50], Gateway.Phases.Batches.Select(batch => batch.Phases.Length));
    }

    [Fact]   // a full batch does not shorten the collection time of the next one
    public async Task Each_batch_is_due_by_its_own_age()
    {
        var pair = await Connect();
        var (gathering, limit) = (new PhaseGathering(Gateway.Tip, Gateway.Time), PhaseInbox.Gathering);
        Assert.Null(gathering.Ripen(limit));
        gathering.Add(Gateway.Gossip.Peers[pair.Session], new PhaseMessage(Working, 0.5f, new byte[126]));
        Gateway.Time.Advance(0.6 * limit);
        gathering.Add(Gateway.Gossip.Peers[pair.Session], new PhaseMessage(Working - 1, 0.5f, new byte[126]));
        Assert.Equal(0.4 * limit, gathering.Ripen(limit));
        Assert.Null(gathering.TryBegin());

        Gateway.Time.Advance(0.4 * limit);
        Assert.Equal(0.6 * limit, gathering.Ripen(limit));
        Assert.Equal(Working, gathering.TryBegin()?.Height);
        Assert.Null(gathering.TryBegin());

        Gateway.Time.Advance(0.6 * limit);
        Assert.Null(gathering.Ripen(limit));
        Assert.Equal(Working - 1, gathering.TryBegin()?.Height);
    }

    [Fact]   // when the grain is slow, phases over the limit are dropped without a penalty
    public async Task While_the_merge_hangs_a_limited_number_of_phases_is_queued_and_the_rest_dropped()
    {
        var pair = await Connect();
        var answer = new TaskCompletionSource();
        Gateway.Phases.BeforeMerge = () => answer.Task;
        await pair.Peer.Send([.. Enumerable.Repeat(Frame, 5000)]);
        await pair.Peer.ExpectAnswerToPing();
        Assert.Equal(PhaseGathering.MaxInFlight, Gateway.Phases.Batches.Count);
        Assert.Equal(5000 - (PhaseGathering.MaxBatches * PhaseBatch.MaxCount), Gateway.Gossip.Inbox.Dropped);
        Gateway.Gossip.Beat();

        answer.SetResult();
        await ExpectAcknowledgements(pair, PhaseGathering.MaxBatches * PhaseBatch.MaxCount);
        await pair.Peer.Send([.. Enumerable.Repeat(Frame, 100)]);   // the inbox accepts phases again
        await ExpectAcknowledgements(pair, 100);
        Assert.Empty(Gateway.Peers.Notes);
    }

    [Fact]
    public async Task Phases_of_other_heights_do_not_displace_those_of_the_working_height()
    {
        var pair = await Connect();
        await pair.Peer.Send([.. Enumerable.Range(400, 100).Select(height => TestPhases.Make(1).Frame((uint)height))]);
        await Deliver(pair, Frame);
        Assert.Equal(PhaseGathering.MaxHeights + 1, Gateway.Phases.Batches.Count);
        Assert.Contains(Gateway.Phases.Batches, batch => batch.Height == Working);
        Assert.Equal(100 - PhaseGathering.MaxHeights, Gateway.Gossip.Inbox.Dropped);
    }

    [Fact]
    public async Task A_failed_merge_loses_only_its_own_batch()
    {
        var pair = await Connect();
        Gateway.Phases.IsBroken = true;
        for (var time = 0; time < PhaseGathering.MaxBatches + 1; time++) await Deliver(pair, Frame);
        Assert.Empty(Gateway.Peers.Notes);
        Gateway.Phases.IsBroken = false;
        await Deliver(pair, Frame);
        await ExpectAcknowledgements(pair, 1);
        Assert.Equal(0, Gateway.Gossip.Inbox.Dropped);
    }

    [Fact]   // the answer must hold one verdict for each phase of the batch
    public async Task A_batch_with_a_wrong_number_of_verdicts_is_rejected()
    {
        var pair = await Connect();
        var gathered = new GatheredPhases();
        gathered.Begin(Working, 0);
        gathered.Add(Gateway.Gossip.Peers[pair.Session], new PhaseMessage(Working, 0.5f, new byte[126]));
        Assert.Throws<InvalidOperationException>(() => new PhaseAnswers(Gateway.Gossip.Held).Give(gathered, new PhaseVerdicts(null, [])));
        Assert.Empty(Gateway.Peers.Notes);
    }

    [Fact]   // with a coherence of the next float above 1, the peer would reject the message as malformed
    public async Task A_merged_coherence_rounded_above_1_is_sent_as_1()
    {
        var pair = await Connect();
        Gateway.Gossip.Held.Take(TestPhases.Make(1).Merged(501) with { Coherence = MathF.BitIncrement(1) });
        await pair.Peer.Send(Wire.GetPhase(501));
        Assert.True(PhaseMessage.TryRead(await pair.Peer.Expect(MessageType.Phase), out var phase, out _));
        Assert.Equal(1, phase.Coherence);
    }

    [Fact]   // a flood of events must not flood the log
    public void Frequent_events_are_logged_at_most_once_a_minute()
    {
        var log = new OncePerMinute(Gateway.Time);
        Assert.True(log.TryTake());
        Gateway.Time.Advance(TimeSpan.FromSeconds(59));
        Assert.False(log.TryTake());
        Gateway.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(log.TryTake());
        Assert.False(log.TryTake());
    }

    [Fact]
    public async Task A_flood_of_phases_neither_displaces_nor_delays_those_of_a_sealer()
    {
        var (flooder, sealer, never) = (await Connect(), await Connect(), new TaskCompletionSource());
        sealer.Connection.Rank = PeerRank.Sealer;
        Gateway.Phases.BeforeMerge = () => never.Task;
        await Deliver(flooder, [.. Enumerable.Repeat(Frame, 5000)]);

        Gateway.Phases.BeforeMerge = () => Task.CompletedTask;
        await Deliver(sealer, Frame);
        await Gateway.Gossip.Drain();
        await ExpectAcknowledgements(sealer, 1);
    }

    [Fact]   // an idle connection uses little memory
    public async Task A_peer_has_no_phase_state_before_its_first_phase_message()
    {
        var pair = await Connect(NodeServices.Blocks);
        Gateway.Gossip.Held.Take(TestPhases.Make(1).Merged(501));
        await Gateway.Gossip.RunRound();
        pair.Session.CheckDeadlines();
        await pair.Peer.ExpectAnswerToPing();
        Assert.Null(Gateway.Gossip.Peers.Find(pair.Session));
        await pair.Peer.Send(Wire.GetPhase(501));
        await pair.Peer.Expect(MessageType.Phase);
        Assert.NotNull(Gateway.Gossip.Peers.Find(pair.Session));
    }
}
