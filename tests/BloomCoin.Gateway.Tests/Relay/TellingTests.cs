using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Gateway.Transactions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Relay;

/// <summary>spec/wire-protocol 5.5: new transactions are announced in a MEMPOOL inventory to the peers that do not know them.</summary>
public sealed class TellingTests : IAsyncLifetime
{
    private readonly SessionContext _gateway = new();
    private SessionPair _first = null!, _second = null!;

    public async ValueTask InitializeAsync()
    {
        _first = await Connect();
        _second = await Connect();
    }

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task Simultaneous_transactions_are_announced_in_one_inventory_but_not_to_their_source()
    {
        var news = TestTransactions.Make(0..3);
        Hear(_first, news[0]);
        Hear(null, news[1..]);
        _gateway.Relay.Announcer.Announce();
        Assert.Equal(Payload(Wire.Inventory(TestTransactions.Ids(news))), await _second.Peer.Expect(MessageType.Mempool));
        Assert.Equal(Payload(Wire.Inventory(TestTransactions.Ids(news[1..]))), await _first.Peer.Expect(MessageType.Mempool));
    }

    [Fact]
    public async Task Inventories_for_a_dialled_peer_without_flow_control_are_delayed_and_keep_their_order()
    {
        using var gateway = new SessionContext(ChainParameters.Devnet);
        await using var older = await SessionPair.Establish(gateway, outbound: true);
        Assert.Equivalent(
            new[] { MessageType.GetAddr, MessageType.Headers }, new[] { (await older.Peer.Next()).Type, (await older.Peer.Next()).Type });
        var (peer, news) = (gateway.Transactions.Peers[older.Session], TestTransactions.Make(0..8));

        foreach (var one in news) peer.Announce(one.Id());
        await older.Peer.ExpectAnswerToPing();
        gateway.Time.Advance(peer.Pace.Jitter);

        foreach (var one in news) Assert.Equal(Payload(Wire.Inventory(one.Id())), await older.Peer.Expect(MessageType.Mempool));
    }

    [Fact]
    public async Task A_transaction_is_not_announced_to_a_peer_that_knows_it()
    {
        var some = TestTransactions.Make(1..5);
        var (announced, sent, told, fetched) = (some[0], some[1], some[2], some[3]);
        _gateway.Mempool.Hold(fetched);
        await _first.Peer.Send(Wire.Inventory(announced.Id()), Wire.Tx(sent), Wire.GetTx(fetched.Id()));
        await _first.Peer.Expect(MessageType.Tx);
        await _first.Peer.ExpectAnswerToPing();   // the gateway notes that the peer knows a transaction only after it has sent it
        Hear(null, told);
        _gateway.Relay.Announcer.Announce();
        await _first.Peer.Expect(MessageType.Mempool);

        Hear(null, announced, sent, told, fetched);
        _gateway.Relay.Announcer.Announce();
        await _first.Peer.ExpectAnswerToPing();
        await _second.Peer.Expect(MessageType.Mempool);
        var unknown = Payload(Wire.Inventory(TestTransactions.Ids(announced, sent, fetched)));
        Assert.Equal(unknown, await _second.Peer.Expect(MessageType.Mempool));
    }

    [Fact]   // a transaction submitted through this node that is not in a block yet
    public async Task A_repeated_announcement_also_goes_to_peers_that_know_the_transaction()
    {
        var local = TestTransactions.Make(1);
        for (var round = 0; round < 2; round++)
        {
            _gateway.Relay.Announcer.Add(new TransactionNews(local.Id(), null, Again: true));
            _gateway.Relay.Announcer.Announce();
            Assert.Equal(Payload(Wire.Inventory(local.Id())), await _first.Peer.Expect(MessageType.Mempool));
        }
    }

    [Fact]   // spec/wire-protocol 6.3, any other type: 100 a minute. The sender stays within this limit and combines delayed announcements
    public async Task Announcements_stay_within_the_limit_of_the_peer_and_none_is_lost()
    {
        var news = TestTransactions.Make(0..150);
        foreach (var one in news)
        {
            Hear(null, one);
            _gateway.Relay.Announcer.Announce();
        }

        for (var count = 0; count < 100; count++)
            Assert.Equal(Payload(Wire.Inventory(news[count].Id())), await _first.Peer.Expect(MessageType.Mempool));
        await _first.Peer.ExpectAnswerToPing();
        _gateway.Time.Advance(TimeSpan.FromSeconds(1));
        _gateway.Relay.Announcer.Announce();
        Assert.Equal(Payload(Wire.Inventory(TestTransactions.Ids(news[100..]))), await _first.Peer.Expect(MessageType.Mempool));
    }

    [Fact]   // a peer that sends many transactions still learns of all others
    public async Task Transactions_that_a_peer_knows_do_not_count_towards_its_limit()
    {
        foreach (var one in TestTransactions.Make(0..150))
        {
            Hear(_first, one);
            _gateway.Relay.Announcer.Announce();
        }

        var other = TestTransactions.Make(500);
        Hear(null, other);
        _gateway.Relay.Announcer.Announce();
        Assert.Equal(Payload(Wire.Inventory(other.Id())), await _first.Peer.Expect(MessageType.Mempool));
    }

    [Fact]   // an inventory has at most 5000 txids
    public async Task Many_transactions_need_several_inventories_and_a_new_peer_gets_no_older_ones()
    {
        Hear(null, TestTransactions.Make(0..7000));
        var late = await Connect();
        _gateway.Relay.Announcer.Announce();
        Assert.Equal(2 + (5000 * 32), (await _first.Peer.Expect(MessageType.Mempool)).Length);
        Assert.Equal(2 + (2000 * 32), (await _first.Peer.Expect(MessageType.Mempool)).Length);
        await late.Peer.ExpectAnswerToPing();
    }

    [Fact]   // spec/wire-protocol 3, services bit 2
    public async Task A_peer_with_a_mempool_is_asked_for_its_inventory_once()
    {
        var serving = await Connect(NodeServices.Mempool);
        Assert.Empty(await serving.Peer.Expect(MessageType.Mempool));
        serving.Session.CheckDeadlines();
        await serving.Peer.ExpectAnswerToPing();
        await _first.Peer.ExpectAnswerToPing();   // this peer has no mempool service
    }

    [Fact]   // the node does not have the outputs that current transactions spend
    public async Task A_node_requests_no_transactions_until_it_is_near_the_tip()
    {
        var ahead = await Connect(NodeServices.Mempool, startHeight: 301);
        _gateway.Tip.MoveTo(200);
        ahead.Session.CheckDeadlines();
        await ahead.Peer.Send(Wire.Inventory(TestTransactions.Make(1).Id()));
        await ahead.Peer.ExpectAnswerToPing();
        Assert.Equal(0, _gateway.Relay.Requests.Count);

        _gateway.Tip.MoveTo(201);
        ahead.Session.CheckDeadlines();
        Assert.Empty(await ahead.Peer.Expect(MessageType.Mempool));
        await ahead.Peer.Send(Wire.Inventory(TestTransactions.Make(2).Id()));
        await ahead.Peer.ExpectAnswerToPing();
        Assert.Equal(1, _gateway.Relay.Requests.Count);
    }

    [Fact]   // when announcements to a peer are delayed for long, the oldest are dropped
    public async Task The_number_of_pending_announcements_is_limited()
    {
        for (var part = 0; part < 12; part++) Hear(null, TestTransactions.Make((part * 5000)..((part + 1) * 5000)));
        _gateway.Relay.Announcer.Announce();
        var told = 0;
        while (told < Bounds.Announcements) told += (await _first.Peer.Expect(MessageType.Mempool)).Length / 32;
        Assert.Equal(Bounds.Announcements, told);
        await _first.Peer.ExpectAnswerToPing();
    }

    private Task<SessionPair> Connect(NodeServices services = NodeServices.None, uint startHeight = 0) =>
        SessionPair.Establish(_gateway, services, startHeight);

    private void Hear(SessionPair? source, params IEnumerable<Transaction> transactions) =>
        _gateway.Relay.Announcer.Add(new TransactionNews(TestTransactions.Ids(transactions), source?.Connection.Id, Again: false));

    private static byte[] Payload(byte[] frame) => frame[FrameHeader.Size..];
}
