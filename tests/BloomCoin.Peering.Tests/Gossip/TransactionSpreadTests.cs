using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Transactions;
using CsCheck;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Gossip;

/// <summary>spec/wire-protocol 5.5 and 5.6: the budget of strangers, and back-pressure.</summary>
public sealed class TransactionSpreadTests
{
    private const int Bandwidth = 20_000_000;

    private readonly FakeTimeProvider _time = new();
    private readonly TransactionSpread _spread;
    private int _made;

    public TransactionSpreadTests() => _spread = new(50_000, new AnnouncementBudget(Bandwidth, _time), _time);

    [Fact]
    public void Within_the_budget_everybody_hears_everything()
    {
        var strangers = Connect(5000, PeerRank.Stranger);
        var payments = Pay(3);
        Assert.All(strangers, stranger => Assert.Equal(payments, stranger.Heard));
        Assert.Equal(0, _spread.Waiting);
    }

    [Fact]
    public void Beyond_the_budget_only_listeners_hear_less_and_in_turn()
    {
        const int Seconds = 30;
        var (listeners, fetchers, sealers) =
            (Connect(3000, PeerRank.Stranger), Connect(20, PeerRank.Stranger), Connect(2, PeerRank.Sealer));
        fetchers.ForEach(LetFetch);
        for (var block = 0; block < Seconds / 2; block++)
        {
            var payments = Enumerable.Range(0, 20).SelectMany(_ => Pay(50)).ToHashSet();
            Assert.False(_spread.IsSaturated);
            _spread.Announce(confirmed: payments);
            Assert.Equal(0, _spread.Waiting);
        }

        Assert.All(sealers.Concat(fetchers), peer => Assert.Equal(_made, peer.Heard.Count));
        Assert.All(listeners, listener => Assert.InRange(listener.Heard.Count, 1, _made / 2));
        var bytes = listeners.Concat(fetchers).Sum(peer => (long)peer.Heard.Count * Hash256.Length);
        Assert.InRange(bytes, 0, (Seconds + 2L) * Bandwidth * AnnouncementBudget.Percent / 100);
    }

    [Fact]
    public void Strangers_that_stop_fetching_leave_the_budget_to_those_that_go_on()
    {
        var (crowd, fullNodes) = (Connect(3000, PeerRank.Stranger), Connect(20, PeerRank.Stranger));
        crowd.ForEach(LetFetch);
        fullNodes.ForEach(LetFetch);
        PayForBlocks(3);
        Assert.Contains(fullNodes, peer => peer.Heard.Count < _made);

        crowd.ForEach(peer => peer.OnInventory = null);
        Pay(0);
        _time.Advance(TimeSpan.FromSeconds(10));
        fullNodes.ForEach(peer => peer.Heard.Clear());
        PayForBlocks(2);
        Assert.All(fullNodes, peer => Assert.Equal(2000, peer.Heard.Count));

        void PayForBlocks(int count)
        {
            for (var block = 0; block < count; block++) _spread.Announce(Enumerable.Range(0, 20).SelectMany(_ => Pay(50)).ToHashSet());
        }
    }

    [Fact]
    public void A_congested_peer_later_gets_what_no_block_has_taken()
    {
        var peer = Connect(1, PeerRank.Trusted)[0];
        peer.Congested = true;
        var payments = Pay(10);
        Assert.Empty(peer.Heard);

        peer.Congested = false;
        _spread.Announce(confirmed: payments[..6].ToHashSet());
        Assert.Equal(payments[6..], peer.Heard);
    }

    [Fact]
    public void A_backlog_arrives_whole_and_in_order_however_slow_the_receiver_is() =>
        Gen.Select(Gen.Int[1, 20_000], Gen.Int[50, 4000].Array[1, 10]).Seeded().Sample((backlog, speeds) =>
        {
            var sender = new TransactionSpreadTests();
            var (toReceiver, toSender) = (sender.Connect(1, PeerRank.Sealer)[0], new Peer(PeerRank.Stranger, sender._time));
            toReceiver.Agreed = toSender.Agreed = RelayRates.WithWindow(PeerRank.Sealer);
            var requests = new TransactionRequests(Task.FromResult<byte[]?>, sender._time);
            toReceiver.OnInventory = txids => requests.Announced(toSender, txids);
            toSender.OnInventory = _ => Assert.True(toReceiver.OnAcknowledged());

            var payments = sender.Pay(backlog);
            for (var (round, taken) = (0, 0); round < 500 && taken < backlog; round++)
            {
                Assert.True(requests.AskForNew().IsCompletedSuccessfully);
                for (var end = Math.Min(toSender.Requested.Count, taken + speeds[round % speeds.Length]); taken < end; taken++)
                {
                    Assert.True(requests.Deliver(toSender, toSender.Requested[taken].ToArray()));
                    requests.Complete(toSender.Requested[taken].ToArray());
                }

                sender.Pay(0);
            }

            Assert.True(payments.SequenceEqual(toSender.Requested));
        }, iter: 20);

    [Fact]
    public async Task A_peer_that_never_answers_saves_up_a_bounded_number_of_late_answers()
    {
        var (requests, silent) = (new TransactionRequests(Task.FromResult<byte[]?>, _time), new Peer(PeerRank.Stranger, _time));
        for (var round = 0; round < 60; round++)
        {
            requests.Announced(silent, Hash256.Join(Pay(1000)));
            await requests.AskForNew();
            _time.Advance(TransactionRequests.RequestTimeout);
            requests.Expire();
        }

        Assert.Equal(60_000, silent.Requested.Count);
        Assert.Equal(TransactionRequests.MaxOverdue, silent.Requested.Count(_ => requests.TakeOverdue(silent)));
    }

    [Theory, InlineData(4), InlineData(7), InlineData(12), InlineData(60)]
    public void Connections_that_share_an_address_stay_within_its_budget_at_an_older_peer(int connections)
    {
        var (peers, budget) = (Connect(connections, PeerRank.Sealer), new TokenBucket(100, _time));
        foreach (var peer in peers) (peer.Agreed, peer.OnInventory) = (RelayRates.Sharing(connections), _ => Assert.True(budget.TryTake()));

        for (var round = 0; round < 3000; round++) Pay(1);
        _time.Advance(TimeSpan.FromMinutes(1));
        Pay(0);

        Assert.All(peers, peer => Assert.Equal(_made, peer.Heard.Count));
    }

    private void LetFetch(Peer stranger)
    {
        _spread.Promote(stranger);
        stranger.OnInventory = _ => _spread.Promote(stranger);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_transaction_is_requested_from_a_sealer_however_many_strangers_announced_it_first(bool isCheckUnderWay)
    {
        var (txids, unknown) = (Pay(3), new TaskCompletionSource<byte[]?>());
        var requests = new TransactionRequests(_ => unknown.Task, _time) { HasRoomFor = peer => isCheckUnderWay || peer.Rank.IsChosen() };
        var (strangers, sealer) = (Connect(20, PeerRank.Stranger), new Peer(PeerRank.Sealer, _time));
        strangers.ForEach(stranger => requests.Announced(stranger, Hash256.Join(txids)));
        var asking = requests.AskForNew();

        requests.Announced(sealer, Hash256.Join(txids));
        unknown.SetResult(Hash256.Join(txids));
        await asking;
        await requests.AskForNew();
        Assert.Equal(txids, sealer.Requested);
        Assert.All(strangers, stranger => Assert.Equal((0, 0), (stranger.Wanted, stranger.Requested.Count)));
    }

    [Fact]
    public void A_full_node_keeps_its_place_although_it_does_not_request_repeated_announcements()
    {
        var node = Connect(3000, PeerRank.Stranger)[^1];
        _spread.Promote(node);
        var waiting = Pay(500);
        _time.Advance(TransactionSpread.PreferredFor);
        _spread.Add(Hash256.Join(waiting), source: null, again: true);
        _spread.Announce();

        Assert.Contains(Pay(1)[0], node.Heard);
    }

    [Fact]
    public void A_payment_of_a_sealer_goes_neither_to_its_other_gateways_nor_to_its_links()
    {
        var (cluster, txid) = (DoubleSha256.Of("cluster"u8), DoubleSha256.Of("payment"u8));
        Peer gateway = ConnectSealer(cluster, links: []), otherGateway = ConnectSealer(cluster, links: []),
            linked = ConnectSealer(DoubleSha256.Of("linked"u8), [cluster]), cutOff = ConnectSealer(DoubleSha256.Of("cut off"u8), links: []);

        _spread.NoteSender(txid, gateway);
        _spread.Add(txid.ToArray(), gateway.Connection, again: false);
        _spread.Announce();
        Assert.All([gateway, otherGateway, linked], peer => Assert.Empty(peer.Heard));
        Assert.Equal([txid], cutOff.Heard);

        _spread.Add(txid.ToArray(), source: null, again: true);
        _spread.Announce();
        Assert.All([gateway, otherGateway, linked], peer => Assert.Equal([txid], peer.Heard));
    }

    [Fact]
    public void Only_a_further_copy_from_the_same_sealer_is_needless()
    {
        var (cluster, txid) = (DoubleSha256.Of("cluster"u8), DoubleSha256.Of("payment"u8));
        var stranger = Connect(1, PeerRank.Stranger)[0];
        Assert.True(_spread.NoteSender(txid, stranger));
        Assert.True(_spread.NoteSender(txid, stranger));
        Assert.True(_spread.NoteSender(txid, ConnectSealer(cluster, links: [])));
        Assert.False(_spread.NoteSender(txid, ConnectSealer(cluster, links: [])));
        Assert.True(_spread.NoteSender(txid, ConnectSealer(DoubleSha256.Of("other"u8), links: [])));
    }

    [Fact]
    public void A_sealers_copy_of_a_payment_that_the_mempool_has_just_accepted_is_needless() =>
        Assert.False(_spread.NoteSender(Pay(1)[0], ConnectSealer(DoubleSha256.Of("sealer"u8), links: [])));

    [Fact]
    public void Each_link_to_a_sealer_carries_every_payment()
    {
        var links = Enumerable.Range(0, 4).Select(_ => ConnectSealer(DoubleSha256.Of("cluster"u8), links: [])).ToList();
        var payments = Pay(1);
        Assert.All(links, link => Assert.Equal(payments, link.Heard));
    }

    private Hash256[] Invent(int count) => [.. Enumerable.Range(0, count).Select(_ => DoubleSha256.Of(BitConverter.GetBytes(_made++)))];

    private Peer ConnectSealer(Hash256 key, HashSet<Hash256> links)
    {
        var peer = new Peer(PeerRank.Sealer, _time) { Sealer = (key, links) };
        _spread.Begin(peer);
        return peer;
    }

    private List<Peer> Connect(int count, PeerRank rank)
    {
        List<Peer> peers = [.. Enumerable.Range(0, count).Select(_ => new Peer(rank, _time))];
        peers.ForEach(_spread.Begin);
        return peers;
    }

    /// <summary>Runs the next round with new transactions.</summary>
    private Hash256[] Pay(int count)
    {
        var txids = Invent(count);
        _time.Advance(BatchInterval.Ordinary);
        _spread.Add(Hash256.Join(txids), source: null, again: false);
        _spread.Announce();
        return txids;
    }

    private sealed class Peer(PeerRank rank, TimeProvider time) : TransactionPeer(new SendLimits(MessageRates.Mainnet, time), time)
    {
        public List<Hash256> Heard { get; } = [];

        public List<Hash256> Requested { get; } = [];

        public Action<byte[]>? OnInventory { get; set; }

        public RelayRates Agreed { get; set; } = RelayRates.WithWindow(PeerRank.Sealer) with { HasWindow = false };

        public bool Congested { get; set; }

        public (Hash256 Key, HashSet<Hash256> Links)? Sealer { get; init; }

        public override Hash256? Key => Sealer?.Key;

        public override IReadOnlySet<Hash256>? Links => Sealer?.Links;

        public override Guid Connection { get; } = Guid.NewGuid();

        public override bool IsOpen => true;

        public override PeerRank Rank => rank;

        public override RelayRates Pace => Agreed;

        public override bool IsCongested => Congested;

        public override void Request(byte[] txids) => Requested.AddRange(Hash256.Split(txids));

        public override void Announce(byte[] txids)
        {
            Heard.AddRange(Hash256.Split(txids));
            OnInventory?.Invoke(txids);
        }
    }
}
