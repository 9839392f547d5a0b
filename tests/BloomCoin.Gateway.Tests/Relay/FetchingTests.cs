using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Gateway.Transactions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Relay;

/// <summary>spec/wire-protocol 5 and 6: announced transactions are requested from one peer at a time.</summary>
public sealed class FetchingTests : IAsyncLifetime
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
    public async Task Announced_transactions_missing_in_the_mempool_are_requested_and_submitted()
    {
        var (known, wanted) = (TestTransactions.Make(0..2), TestTransactions.Make(5..8));
        _gateway.Mempool.Hold(known);
        await Announce(_first, [.. known, .. wanted]);
        Assert.Equal(Payload(Wire.GetTx(TestTransactions.Ids(wanted))), await _first.Peer.Expect(MessageType.GetTx));

        await Deliver(_first, wanted);
        var (batch, source) = Assert.Single(_gateway.Mempool.Submitted);
        Assert.Equal(wanted.Select(one => one.Bytes.ToArray()), batch.Select(one => one.ToArray()));
        Assert.Equal(_first.Connection.Id, source);
        Assert.Equal(0, _gateway.Relay.Requests.Count);
    }

    [Fact]   // a GET_TX has at most 1000 txids
    public async Task A_full_inventory_is_requested_in_five_messages()
    {
        var wanted = TestTransactions.Make(0..5000);
        await Announce(_first, wanted);
        for (var part = 0; part < 5; part++)
        {
            var expected = Payload(Wire.GetTx(TestTransactions.Ids(wanted.Skip(part * 1000).Take(1000))));
            Assert.Equal(expected, await _first.Peer.Expect(MessageType.GetTx));
        }
    }

    [Fact]
    public async Task A_transaction_is_requested_from_one_peer_at_a_time()
    {
        var wanted = TestTransactions.Make(0..4);
        await Announce(_first, wanted[..3]);
        await _first.Peer.Expect(MessageType.GetTx);
        await Announce(_second, wanted);
        Assert.Equal(Payload(Wire.GetTx(wanted[3].Id())), await _second.Peer.Expect(MessageType.GetTx));
    }

    [Fact]   // the peer stays connected
    public async Task A_request_unanswered_for_2_s_goes_to_another_peer_that_announced_the_transaction()
    {
        var wanted = TestTransactions.Make(1);
        await Announce(_first, wanted);
        await _first.Peer.Expect(MessageType.GetTx);
        await Announce(_second, wanted);
        await Pass(TimeSpan.FromSeconds(1.9));
        await _second.Peer.ExpectAnswerToPing();

        await Pass(TimeSpan.FromSeconds(0.1));
        Assert.Equal(Payload(Wire.GetTx(wanted.Id())), await _second.Peer.Expect(MessageType.GetTx));
        await _first.Peer.ExpectAnswerToPing();

        await Pass(TimeSpan.FromSeconds(29));
        Assert.Equal(1, _gateway.Relay.Requests.Count);   // no other peer has announced it
        await Pass(TimeSpan.FromSeconds(1));
        Assert.Equal(0, _gateway.Relay.Requests.Count);
    }

    [Theory]   // such as a gateway that stalls for 2 s, while another one of its cluster has announced the same payments
    [InlineData(false)]
    [InlineData(true)]
    public async Task Late_answers_are_no_flood_and_every_transaction_arrives(bool hasAnotherRequest)
    {
        var wanted = await LetExpire(1000);
        if (hasAnotherRequest)
        {
            await Announce(_first, TestTransactions.Make(5000));
            await _first.Peer.Expect(MessageType.GetTx);
        }

        await _first.Peer.Send([.. wanted[..400].Select(one => Wire.MissingTx(one.Id()))]);
        await Deliver(_first, wanted[400..]);
        Assert.Equal(100, _gateway.Mempool.Submitted.Sum(batch => batch.Transactions.Count));

        await Deliver(_second, wanted);
        Assert.Equal(1100, _gateway.Mempool.Submitted.Sum(batch => batch.Transactions.Count));
        Assert.Empty(_gateway.Peers.Noted(_first.Session.Key, PeerEvent.RateLimited));
        Assert.True(_first.Connection.IsOpen);
    }

    [Fact]
    public async Task An_expired_request_excuses_only_as_many_transactions_as_it_had()
    {
        await LetExpire(500);
        await Deliver(_first, TestTransactions.Make(1000..1800));
        await _first.Peer.Send(Wire.Tx(TestTransactions.Make(1800)));

        var cause = await _first.Ended;
        Assert.Equal(DisconnectReason.ProtocolViolation, cause.Reason);
    }

    [Fact]   // a full inventory can take long over a slow connection
    public async Task A_peer_that_delivers_some_of_its_transactions_has_30_s_for_the_others()
    {
        var wanted = TestTransactions.Make(0..40);
        await Announce(_first, wanted);
        await _first.Peer.Expect(MessageType.GetTx);
        await Announce(_second, wanted);
        for (var second = 1; second < 30; second++)
        {
            await Deliver(_first, wanted[second]);
            await Pass(TimeSpan.FromSeconds(1));
        }

        await _second.Peer.ExpectAnswerToPing();
        await Pass(TimeSpan.FromSeconds(1));
        Assert.Equal(Payload(Wire.GetTx(TestTransactions.Ids([wanted[0], .. wanted[30..]]))), await _second.Peer.Expect(MessageType.GetTx));
    }

    [Fact]
    public async Task After_NOT_FOUND_or_a_disconnect_the_next_peer_is_asked_at_once()
    {
        var (missing, orphaned) = (TestTransactions.Make(1), TestTransactions.Make(2));
        await Announce(_first, missing, orphaned);
        await _first.Peer.Expect(MessageType.GetTx);
        await Announce(_second, missing, orphaned);
        await _first.Peer.Send(Wire.MissingTx(missing.Id()));
        await _first.Peer.ExpectAnswerToPing();
        await _gateway.Relay.Requests.AskForNew();
        Assert.Equal(Payload(Wire.GetTx(missing.Id())), await _second.Peer.Expect(MessageType.GetTx));

        _first.Connection.Close(Peering.DisconnectReason.RemoteClosed, "gone");
        await Beat();
        Assert.Equal(Payload(Wire.GetTx(orphaned.Id())), await _second.Peer.Expect(MessageType.GetTx));
    }

    [Fact]   // a txid does not cover the signatures, so a forged copy must not prevent a request for the real one
    public async Task A_transaction_rejected_by_the_mempool_is_requested_from_the_next_peer()
    {
        var wanted = TestTransactions.Make(1);
        await Announce(_first, wanted);
        await _first.Peer.Expect(MessageType.GetTx);
        await Announce(_second, wanted);
        _gateway.Mempool.Judge = _ => SubmitOutcome.Invalid;
        await Deliver(_first, wanted);
        await _gateway.Relay.Requests.AskForNew();
        Assert.Equal(Payload(Wire.GetTx(wanted.Id())), await _second.Peer.Expect(MessageType.GetTx));

        _gateway.Mempool.Judge = _ => SubmitOutcome.Accepted;
        await Deliver(_second, wanted);
        Assert.Equal(0, _gateway.Relay.Requests.Count);
    }

    [Fact]   // spec/wire-protocol 6.3: 100 TX a minute per peer, not counting requested ones
    public async Task Unsolicited_transactions_over_100_a_minute_are_dropped()
    {
        var asked = TestTransactions.Make(0..50);
        await Announce(_first, asked);
        await _first.Peer.Expect(MessageType.GetTx);
        await _first.Peer.Send([.. TestTransactions.Make(1000..1300).Select(Wire.Tx)]);
        await Deliver(_first, asked);
        Assert.Equal(150, _gateway.Mempool.Submitted.Sum(batch => batch.Transactions.Count));
        Assert.Equal(0, _gateway.Relay.Requests.Count);
        Assert.True(_first.Connection.IsOpen);
    }

    [Fact]   // spec/wire-protocol 6.3, any other type: over 100 a minute dropped
    public async Task Inventories_over_100_a_minute_are_dropped()
    {
        await _first.Peer.Send([.. TestTransactions.Make(0..300).Select(one => Wire.Inventory(one.Id()))]);
        await _first.Peer.ExpectAnswerToPing();
        Assert.Equal(100, _gateway.Relay.Requests.Count);
    }

    [Fact]   // each one costs a store read and a signature check, and requested transactions have no rate limit
    public async Task A_peer_that_answers_with_invalid_transactions_gets_no_requests_for_a_minute()
    {
        _gateway.Mempool.Judge = _ => SubmitOutcome.Invalid;
        var worthless = TestTransactions.Make(0..101);
        await Announce(_first, worthless);
        await _first.Peer.Expect(MessageType.GetTx);
        await Deliver(_first, worthless);

        await Announce(_first, TestTransactions.Make(200));
        await _first.Peer.ExpectAnswerToPing();
        Assert.Equal(0, _gateway.Relay.Requests.Count);
        _gateway.Time.Advance(TimeSpan.FromMinutes(1));
        await Announce(_first, TestTransactions.Make(200));
        await _first.Peer.Expect(MessageType.GetTx);
    }

    [Fact]   // the number of announcements is limited per peer and in total
    public async Task The_number_of_undelivered_announcements_is_limited()
    {
        for (var round = 0; round < 3; round++)
        {
            await _first.Peer.Send(Wire.Inventory(TestTransactions.Ids(TestTransactions.Make((round * 5000)..((round + 1) * 5000)))));
            await _first.Peer.ExpectAnswerToPing();
        }

        Assert.Equal(Bounds.WantedPerPeer, _gateway.Relay.Requests.Count);
        await Announce(_second, TestTransactions.Make(20_000));
        await _second.Peer.Expect(MessageType.GetTx);
    }

    [Fact]   // invalid bytes are dropped without a disconnect
    public async Task A_malformed_TX_is_dropped()
    {
        await _first.Peer.Send(Wire.Frame(MessageType.Tx, new byte[100]));
        await _first.Peer.ExpectAnswerToPing();
        Assert.False(await _gateway.Relay.Inbox.SubmitNext());
    }

    [Fact]   // spec/wire-protocol 6: a malformed transaction does not answer a GET_TX, so it counts towards the limit
    public async Task Malformed_transactions_count_towards_the_limit_even_while_a_request_is_pending()
    {
        await Announce(_first, TestTransactions.Make(1));
        await _first.Peer.Expect(MessageType.GetTx);
        for (var sent = 0; sent <= 300; sent++) await _first.Peer.Send(Wire.Frame(MessageType.Tx, new byte[100]));

        var cause = await _first.Ended;
        Assert.Equal(DisconnectReason.ProtocolViolation, cause.Reason);
    }

    [Fact]   // the mempool grain is unavailable while its silo is replaced
    public async Task Transactions_are_requested_again_after_a_mempool_failure()
    {
        var wanted = TestTransactions.Make(1);
        _gateway.Mempool.IsBroken = true;
        await Announce(_first, wanted);
        Assert.Equal(1, _gateway.Relay.Requests.Count);
        _gateway.Mempool.IsBroken = false;
        await Beat();
        await _first.Peer.Expect(MessageType.GetTx);

        await Announce(_second, wanted);
        _gateway.Mempool.IsBroken = true;
        await Deliver(_first, wanted);
        _gateway.Mempool.IsBroken = false;
        await Beat();
        await _second.Peer.Expect(MessageType.GetTx);
    }

    [Fact]   // a batch has up to 500 transactions or 1 MiB, and the queue is limited too
    public async Task The_inbox_submits_batches_and_drops_transactions_over_its_limit()
    {
        var inbox = _gateway.Relay.Inbox;
        var taken = Enumerable.Range(0, 3000).Count(number => inbox.TryAdd(PeerOf(_first), TestTransactions.Make(number)));
        Assert.Equal(Bounds.InboxOfStrangers, taken);
        while (await inbox.SubmitNext())
        {
        }

        Assert.Equal(4, _gateway.Mempool.Submitted.Count);
        Assert.All(_gateway.Mempool.Submitted, batch => Assert.Equal(500, batch.Transactions.Count));

        _gateway.Mempool.Submitted.Clear();
        taken = Enumerable.Range(0, 200)
            .Count(number => inbox.TryAdd(PeerOf(number % 2 == 0 ? _first : _second), TestTransactions.Make(number, outputs: 2400)));
        Assert.InRange(taken, 80, Bounds.InboxBytes / 96_000);
        await inbox.SubmitNext();
        Assert.InRange(_gateway.Mempool.Submitted.Single().Transactions.Count, 10, 11);
        Assert.Equal(Guid.Empty, _gateway.Mempool.Submitted.Single().Source);   // no source, because the batch comes from several peers
    }

    [Fact]
    public async Task A_burst_of_a_trusted_peer_is_requested_and_kept_up_to_higher_limits()
    {
        using var gateway = new SessionContext(trusted: TrustedNetworks.Parse("127.0.0.1"));
        await using var pair = await SessionPair.Establish(gateway);
        foreach (var some in TestTransactions.Make(0..25_000).Chunk(5000))
        {
            await pair.Peer.Send(Wire.Inventory(TestTransactions.Ids(some)));
            await pair.Peer.ExpectAnswerToPing();
        }

        Assert.Equal(Bounds.WantedPerTrusted, gateway.Relay.Requests.Count);
        var peer = gateway.Transactions.Peers[pair.Session];
        var taken = TestTransactions.Make(0..25_000).Count(transaction => gateway.Relay.Inbox.TryAdd(peer, transaction));
        Assert.Equal(Bounds.InboxOfOthers, taken);
    }

    [Fact]
    public async Task A_backlog_waits_at_the_peer_while_the_inbox_is_full_and_others_can_still_pay()
    {
        var (backlog, inbox) = (TestTransactions.Make(0..4000), _gateway.Relay.Inbox);
        await Announce(_first, backlog[..3000]);
        for (var part = 0; part < 3; part++) await _first.Peer.Expect(MessageType.GetTx);
        await _first.Peer.Send([.. backlog[..3000].Select(Wire.Tx)]);
        await Announce(_first, backlog[3000..]);
        await _first.Peer.ExpectAnswerToPing();   // nothing more is requested

        await Deliver(_second, TestTransactions.Make(5000));
        await Beat();

        Assert.Equal(Payload(Wire.GetTx(TestTransactions.Ids(backlog[3000..]))), await _first.Peer.Expect(MessageType.GetTx));
        Assert.Equal((3001, 0), (_gateway.Mempool.Submitted.Sum(batch => batch.Transactions.Count), inbox.Dropped));
        Assert.Contains(_gateway.Mempool.Submitted.Take(2), batch => batch.Source == _second.Connection.Id);
    }

    [Fact]
    public async Task The_only_announcer_is_asked_again_for_what_the_mempool_could_not_judge()
    {
        var wanted = TestTransactions.Make(1);
        await Announce(_first, wanted);
        await _first.Peer.Expect(MessageType.GetTx);
        _gateway.Mempool.IsBroken = true;
        await Deliver(_first, wanted);
        _gateway.Mempool.IsBroken = false;

        await Beat();

        Assert.Equal(Payload(Wire.GetTx(wanted.Id())), await _first.Peer.Expect(MessageType.GetTx));
    }

    private PeerTransactions PeerOf(SessionPair pair) => _gateway.Transactions.Peers[pair.Session];

    private Task<SessionPair> Connect() =>
        SessionPair.Establish(_gateway);

    private async Task Announce(SessionPair from, params IEnumerable<Transaction> transactions)
    {
        await from.Peer.Send(Wire.Inventory(TestTransactions.Ids(transactions)));
        await from.Peer.ExpectAnswerToPing();
        await _gateway.Relay.Requests.AskForNew();
    }

    private async Task Deliver(SessionPair from, params IEnumerable<Transaction> transactions)
    {
        await from.Peer.Send([.. transactions.Select(Wire.Tx)]);
        await from.Peer.ExpectAnswerToPing();
        while (await _gateway.Relay.Inbox.SubmitNext())
        {
        }
    }

    /// <summary>Returns transactions that were requested from the first peer in vain, and then from the second.</summary>
    private async Task<Transaction[]> LetExpire(int count)
    {
        var wanted = TestTransactions.Make(0..count);
        await Announce(_first, wanted);
        await _first.Peer.Expect(MessageType.GetTx);
        await Announce(_second, wanted);
        await Pass(TransactionRequests.SilenceTimeout);
        await _second.Peer.Expect(MessageType.GetTx);
        return wanted;
    }

    private async Task Pass(TimeSpan time)
    {
        _gateway.Time.Advance(time);
        await Beat();
    }

    private async Task Beat()
    {
        _gateway.Relay.Beat();
        await _gateway.Relay.Requests.AskForNew();
    }

    private static byte[] Payload(byte[] frame) => frame[FrameHeader.Size..];
}
