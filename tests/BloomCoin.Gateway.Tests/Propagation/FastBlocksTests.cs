using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Tests.Phases;
using BloomCoin.Gateway.Tests.Relay;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Transactions;
using BloomCoin.Testing;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>spec/wire-protocol 6.6: the rates, the audiences and the batches of a network with fast blocks.</summary>
public sealed class FastBlocksTests : IAsyncDisposable
{
    private const NodeServices Light = NodeServices.Votes | NodeServices.Phases;
    private const NodeServices Full = Light | NodeServices.Blocks | NodeServices.FastRelay | NodeServices.FlowControl;

    private static readonly PrivateKey Key = PrivateKey.Generate();

    private readonly SessionContext _gateway = new(Network(200, [Key.Address]), GossipStrategies.Eager, rateLimits: []);

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Theory, InlineData(100, 1), InlineData(100, NetworkDefinition.MaxSealers), InlineData(170, 4), InlineData(1000, 4)]
    public void Ten_minutes_at_full_speed_reach_no_limit_of_the_sender_or_the_receiver(int milliseconds, int sealers)
    {
        var rates = MessageRates.Of(Network(milliseconds, [.. Enumerable.Range(0, sealers).Select(_ => PrivateKey.Generate().Address)]));
        var (time, pace, batches) = (_gateway.Time, RelayRates.WithFastBlocks(PeerRank.Sealer), milliseconds / 10);
        var (sender, accepted) = (new SendLimits(rates, time), rates.WithFastRelay(rates)!);
        var receiver = MessageRates.LimitedTypes.ToDictionary(type => type, type => new MessageLimit(accepted.PerMinute(type), time));
        (MessageType Type, int Count, SendRate? Rate)[] ofBlock =
        [
            (MessageType.Block, 1, null), (MessageType.Headers, 2, null), (MessageType.GetBlocks, 1, null),
            (MessageType.Votes, (2 * sealers) + 2, null), (MessageType.Phase, 2, null), (MessageType.Coherence, 2, null),
            (MessageType.Mempool, batches, pace.Inventories), (MessageType.GetTx, batches, pace.Requests),
        ];
        for (var elapsed = 0; elapsed < 600_000; elapsed += milliseconds)
        {
            time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            foreach (var (type, _, rate) in ofBlock.SelectMany(one => Enumerable.Repeat(one, one.Count)))
            {
                if (!sender.TryTake(type, rate) || receiver[type].Judge() != LimitVerdict.Accept) Assert.Fail($"{type} after {elapsed} ms");
            }
        }
    }

    [Theory, InlineData(5, 1), InlineData(10, 3)]
    public async Task Members_and_full_nodes_hear_of_each_block_at_once_and_light_peers_once_a_second(int blocks, int firstAnnounced)
    {
        SessionPair[] prompt = [await Connect(Light, PeerRank.Member), await Connect(Full)];
        var light = await Connect(Light);
        for (var height = 1; height <= blocks; height++)
        {
            AddBlock(height);
            foreach (var pair in prompt) await pair.Peer.Expect(MessageType.Headers);
            Commit(height);
            foreach (var pair in prompt) await pair.Peer.Expect(MessageType.Votes);
        }

        await light.Peer.ExpectAnswerToPing();
        _gateway.Blocks.Beat();
        var expected = Wire.Headers((uint)firstAnnounced, ReferenceChain.Headers(firstAnnounced, blocks + 1 - firstAnnounced));
        Assert.Equal(expected[FrameHeader.Size..], await light.Peer.Expect(MessageType.Headers));
        _gateway.Votes.Beat();
        Assert.True(VoteSet.TryRead(await light.Peer.Expect(MessageType.Votes), out var commits, out _));
        Assert.Equal(blocks, commits.Ballot.Height);

        _gateway.Blocks.Beat();
        _gateway.Votes.Beat();
        foreach (var pair in _gateway.Pairs) await pair.Peer.ExpectAnswerToPing();
    }

    [Fact]
    public async Task Only_a_bounded_number_of_strangers_hear_at_once()
    {
        while (_gateway.Pairs.Count < VoteAudience.MaxInbound + 3) await Connect(Full);
        AddBlock(1);
        Assert.Equal(VoteAudience.MaxInbound, _gateway.Pairs.Count(pair => pair.Blocks.Known.Contains(_gateway.Tip.Current.Hash)));
    }

    [Fact]
    public async Task Own_phases_reach_all_sealers_at_once_even_after_their_block_and_strangers_with_the_next_round()
    {
        var stranger = await Connect(Light);
        for (var count = 0; count < 5; count++) await Connect(Full, PeerRank.Sealer);
        _gateway.Tip.MoveTo(7);
        var own = TestPhases.Make(1).Merged(7);
        _gateway.Gossip.OnPhases(own with { Own = own });
        _gateway.Gossip.OnPhases(own with { Own = own });
        foreach (var sealer in _gateway.Pairs.Skip(1)) await sealer.Peer.Expect(MessageType.Phase);
        foreach (var pair in _gateway.Pairs) await pair.Peer.ExpectAnswerToPing();

        await _gateway.Gossip.RunRound();
        await stranger.Peer.Expect(MessageType.Phase);
    }

    [Fact]
    public async Task The_phases_of_a_sealer_are_merged_after_50_ms()
    {
        var sealer = await Connect(Full, PeerRank.Sealer);
        await sealer.Peer.Send(TestPhases.Make(1).Frame(1));
        await sealer.Peer.ExpectAnswerToPing();
        _gateway.Time.Advance(TimeSpan.FromMilliseconds(50));
        _ = _gateway.Gossip.SealerInbox.Run(TestContext.Current.CancellationToken);
        await sealer.Peer.Expect(MessageType.Coherence);
    }

    [Theory, InlineData(499, false), InlineData(500, true), InlineData(1005, true), InlineData(1006, false)]
    public void The_window_of_phases_is_counted_in_seconds(int height, bool isAccepted)
    {
        _gateway.Tip.MoveTo(1000);
        Assert.Equal(isAccepted, _gateway.Gossip.Held.IsInWindow((uint)height));
    }

    [Fact]
    public async Task A_payment_is_announced_to_a_dialled_peer_at_once_and_to_strangers_in_a_later_round()
    {
        var stranger = await Connect(Full);
        var dialled = await SessionPair.Establish(_gateway, Full, outbound: true);
        _ = _gateway.Relay.Announcer.Run(TestContext.Current.CancellationToken);
        _gateway.Relay.OnNews(new TransactionNews(TestTransactions.Make(1).Id(), null, Again: false));
        await Eventually.True("the dialled peer hears", async () => (await dialled.Peer.Next()).Type == MessageType.Mempool);
        await stranger.Peer.ExpectAnswerToPing();

        var heard = stranger.Peer.Expect(MessageType.Mempool);
        await Eventually.True("the stranger hears", () =>
        {
            _gateway.Time.Advance(BatchInterval.Ordinary);
            return heard.IsCompleted;
        });
        await heard;
    }

    [Fact]
    public async Task Payments_reach_the_mempool_and_a_sealer_while_the_clock_stands_still()
    {
        var (sender, sealer) = (await Connect(Full), await Connect(Full, PeerRank.Sealer));
        _gateway.Relay.Announcer.Spread.Begin(_gateway.Transactions.Peers[sealer.Session]);   // in its present rank
        _ = _gateway.Relay.Run(TestContext.Current.CancellationToken);
        foreach (var (index, payment) in TestTransactions.Make(0..3).Index())
        {
            await sender.Peer.Send(Wire.Tx(payment));
            await Eventually.True("the mempool has the payment", () => _gateway.Mempool.Submitted.Count > index);
            _gateway.Relay.OnNews(new TransactionNews(payment.Id(), null, Again: false));
            await sealer.Peer.Expect(MessageType.Mempool);
        }
    }

    [Fact]
    public async Task A_peer_that_stalls_gets_no_more_requests_than_it_queues_and_the_rest_in_one()
    {
        const int Most = Bounds.RequestsPerPeer / 2;
        var (pair, payments, requests) = (await Connect(Full), TestTransactions.Make(0..50), _gateway.Relay.Requests);
        foreach (var payment in payments)
        {
            requests.Announced(_gateway.Transactions.Peers[pair.Session], payment.Id());
            await requests.AskForNew();
        }

        for (var count = 0; count < Most; count++) await pair.Peer.Expect(MessageType.GetTx);
        await pair.Peer.Send(Wire.Tx(payments[0]));
        await pair.Peer.ExpectAnswerToPing();
        await requests.AskForNew();
        Assert.Equal(Wire.GetTx(TestTransactions.Ids(payments[Most..]))[FrameHeader.Size..], await pair.Peer.Expect(MessageType.GetTx));
    }

    private static ChainParameters Network(int milliseconds, Hash256[] sealers) => ChainParameters.Sealed(
        new NetworkDefinition("fast", 1_767_225_600, 2, sealers, [], []) { Quorum = sealers.Length, MinBlockTimeMs = (uint)milliseconds });

    private void AddBlock(int height) =>
        _gateway.Blocks.OnTip(new TipNews(new HeaderRange(height, ReferenceChain.Headers(height, 1)), null, null));

    private void Commit(int height)
    {
        var (network, block) = (_gateway.Context.Network, _gateway.Tip.Current.Hash);
        var list = SealerList.At(network.Definition!, height)!;
        var ballot = new Ballot(VoteKind.Commit, height, block, list.Hash);
        var commits = new VoteSet(ballot, [Key.Vote(ballot, network.GenesisHash)]);
        _gateway.Votes.OnNews(new VoteNews(new VoteScope(height, block, list, height), [], commits, Source: null));
    }

    private async Task<SessionPair> Connect(NodeServices services, PeerRank rank = PeerRank.Stranger)
    {
        var pair = await SessionPair.Establish(_gateway, services);
        await pair.Peer.Expect(MessageType.Headers);
        pair.Connection.Rank = rank;
        _gateway.Sessions.Add(pair.Session);
        return pair;
    }
}
