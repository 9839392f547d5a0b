using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>spec/wire-protocol 4.5: gossip rounds with the strategies eager, lazy and adaptive.</summary>
public sealed class RoundTests : PhaseSessions
{
    private static readonly TestPhases Coherent = TestPhases.Make(1, spread: 0.2);
    private static readonly TestPhases Scattered = TestPhases.Make(2, spread: 0.8);

    [Fact]
    public async Task Coherent_phases_are_pushed_to_three_peers_per_round_until_all_have_them()
    {
        var pairs = await Connect(8);
        Mine(Coherent);
        var reached = 0;
        foreach (var expected in new[] { 3, 6, 8, 8 })
        {
            await Gateway.Gossip.RunRound();
            reached += await Received(pairs, MessageType.Phase, Payload(Coherent.Frame(Working)));
            Assert.Equal(expected, reached);
            Gateway.Time.Advance(TimeSpan.FromSeconds(5));
            Mine(Coherent);
        }
    }

    [Fact]
    public async Task Scattered_phases_are_announced_to_every_peer_and_sent_on_request()
    {
        var pairs = await Connect(5);
        Mine(Scattered);
        await Gateway.Gossip.RunRound();
        var announced = Payload(Wire.Coherence(new CoherencePair(Working, Scattered.Coherence)));
        Assert.Equal(5, await Received(pairs, MessageType.Coherence, announced));
        await pairs[2].Peer.Send(Wire.GetPhase(Working));
        Assert.Equal(Payload(Scattered.Frame(Working)), await pairs[2].Peer.Expect(MessageType.Phase));

        await Gateway.Gossip.RunRound();   // nothing has changed
        Assert.Equal(0, await Received(pairs, MessageType.Coherence, announced));
    }

    [Theory, InlineData("eager", 3, 0), InlineData("lazy", 0, 5)]   // Bloom:Gossip:Strategy
    public async Task The_configured_strategy_is_used(string strategy, int pushed, int announced)
    {
        foreach (var phases in new[] { Coherent, Scattered })
        {
            using var gateway = new SessionContext(strategy: strategy, trusted: TrustedNetworks.Loopback);
            var pairs = new List<SessionPair>();
            for (var index = 0; index < 5; index++) pairs.Add(await SessionPair.Establish(gateway, NodeServices.Phases));
            gateway.Gossip.Held.Take(phases.Merged(1));
            await gateway.Gossip.RunRound();
            var types = await Task.WhenAll(pairs.Select(Next));
            Assert.Equal((pushed, announced), (types.Count(type => type == MessageType.Phase), types.Count(type => type == MessageType.Coherence)));
            foreach (var pair in pairs) await pair.DisposeAsync();
        }
    }

    [Fact]   // spec/wire-protocol 3, services bit 1
    public async Task A_peer_without_the_phases_service_gets_no_gossip()
    {
        var (deaf, other) = (await Connect(NodeServices.Blocks | NodeServices.Mempool), await Connect());
        await deaf.Peer.Expect(MessageType.Mempool);
        Mine(Coherent);
        await Gateway.Gossip.RunRound();
        await other.Peer.Expect(MessageType.Phase);
        await deaf.Peer.ExpectAnswerToPing();
    }

    [Fact]
    public async Task Phases_from_a_single_peer_are_not_sent_back_to_it()
    {
        var (source, other) = (await Connect(), await Connect());
        await Deliver(source, Coherent.Frame(Working));
        await ExpectAcknowledgements(source, 1);
        await Gateway.Gossip.RunRound();
        Assert.Equal(Payload(Coherent.Frame(Working)), await other.Peer.Expect(MessageType.Phase));
        await source.Peer.ExpectAnswerToPing();

        Mine(Scattered);   // the merge now has a second contribution, so it is new to the source as well
        Gateway.Time.Advance(TimeSpan.FromSeconds(10));
        await Gateway.Gossip.RunRound();
        await source.Peer.Next();
    }

    [Fact]   // spec/networks 4.2: the merge does not contain the stranger's phases, so it is new to the stranger
    public async Task An_untrusted_peer_that_sent_phases_still_gets_the_merge()
    {
        using var gateway = new SessionContext();
        await using var stranger = await SessionPair.Establish(gateway, NodeServices.Phases);
        await stranger.Peer.Send(Scattered.Frame(1));
        await stranger.Peer.ExpectAnswerToPing();
        gateway.Gossip.Inbox.Flush();
        await stranger.Peer.Expect(MessageType.Coherence);

        gateway.Phases.Height(1).Mine(Coherent.Coherence, Coherent.Phases);
        await gateway.Gossip.RunRound();
        Assert.Equal(Payload(Coherent.Frame(1)), await stranger.Peer.Expect(MessageType.Phase));
    }

    [Fact]   // a contribution expires after 60 s, so it must be refreshed in the peer's merge
    public async Task Unchanged_phases_are_sent_again_after_30_s()
    {
        var pair = await Connect();
        for (var second = 0; second <= 60; second += 10)
        {
            Mine(Coherent);
            await Gateway.Gossip.RunRound();
            Assert.Equal(second % 30 == 0 ? 1 : 0, await Received([pair], MessageType.Phase, Payload(Coherent.Frame(Working))));
            Gateway.Time.Advance(TimeSpan.FromSeconds(10));
        }
    }

    [Fact]   // spec/wire-protocol 6: even with a round every 100 ms, the gateway stays within the peer's limits
    public async Task Gossip_stays_within_the_rate_limits_of_the_peer()
    {
        var pair = await Connect();
        for (var round = 0; round < 200; round++)
        {
            Gateway.Gossip.Held.Take(TestPhases.Make(round, spread: 0.1).Merged((int)Working));
            await Gateway.Gossip.RunRound();
        }

        for (var count = 0; count < 60; count++) await pair.Peer.Expect(MessageType.Phase);
        await pair.Peer.ExpectAnswerToPing();
        for (var round = 0; round < 200; round++)
        {
            Gateway.Gossip.Held.Take(TestPhases.Make(round, spread: 0.8).Merged((int)Working));
            await Gateway.Gossip.RunRound();
        }

        for (var count = 0; count < 100; count++) await pair.Peer.Expect(MessageType.Coherence);
        await pair.Peer.ExpectAnswerToPing();
    }

    [Fact]   // Bloom:Gossip:Interval
    public async Task A_round_runs_every_interval_and_at_once_after_a_threshold_crossing()
    {
        using var stopping = new CancellationTokenSource();
        var running = Gateway.Gossip.Run(stopping.Token);
        var pair = await Connect();
        Gateway.Gossip.OnPhases(Coherent.Merged((int)Working));
        Assert.Equal(Payload(Coherent.Frame(Working)), await pair.Peer.Expect(MessageType.Phase));

        var next = TestPhases.Make(3, spread: 0.2);
        Mine(next);
        Gateway.Time.Advance(TimeSpan.FromSeconds(9.9));
        await pair.Peer.ExpectAnswerToPing();
        Gateway.Time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.Equal(Payload(next.Frame(Working)), await pair.Peer.Expect(MessageType.Phase));
        await stopping.CancelAsync();
        await running;
    }

    [Fact]
    public async Task A_round_without_peers_calls_no_grain()
    {
        await Gateway.Gossip.RunRound();
        Assert.Empty(Gateway.Phases.Called);
    }

    private void Mine(TestPhases phases) => Gateway.Phases.Height((int)Working).Mine(phases.Coherence, phases.Phases);

    /// <summary>Returns how many of the peers received the message. Any other message fails the test.</summary>
    private static async Task<int> Received(IEnumerable<SessionPair> pairs, MessageType type, byte[] payload)
    {
        var count = 0;
        foreach (var pair in pairs)
        {
            await pair.Settled();
            await pair.Peer.Send(Wire.Ping(1));
            var next = await pair.Peer.Next();
            if (next.Type == MessageType.Pong) continue;
            Assert.Equal((type, Convert.ToHexString(payload)), (next.Type, Convert.ToHexString(next.Payload)));
            await pair.Peer.Expect(MessageType.Pong);
            count++;
        }

        return count;
    }

    private static async Task<MessageType> Next(SessionPair pair)
    {
        await pair.Settled();
        await pair.Peer.Send(Wire.Ping(1));
        return (await pair.Peer.Next()).Type;
    }
}
