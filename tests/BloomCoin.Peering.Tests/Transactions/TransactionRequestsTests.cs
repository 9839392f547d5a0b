using BloomCoin.Chain;
using BloomCoin.Peering.Transactions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Transactions;

/// <summary>spec/members 3.3: no key keeps the node from requesting the payments of others.</summary>
public sealed class TransactionRequestsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly TransactionRequests _requests;
    private int _made;

    public TransactionRequestsTests() => _requests = new(Task.FromResult<byte[]?>, _time);

    [Theory, InlineData(PeerRank.Sealer), InlineData(PeerRank.Member), InlineData(PeerRank.Outbound), InlineData(PeerRank.Stranger)]
    public async Task Keys_that_announce_invented_txids_on_many_connections_leave_every_other_party_room(PeerRank rank)
    {
        foreach (var key in Invent(8))
        {
            for (var connection = 0; connection < 7; connection++) Announce(Connect(key), Invent(5_000));
        }

        Assert.Equal(Bounds.Wanted + (5 * Bounds.WantedReservedPerKey), _requests.Count);
        var (honest, payments) = (Connect(Invent(1)[0], rank), Invent(10));
        Announce(honest, payments);
        await _requests.AskForNew();
        Assert.Equal(payments, honest.Requested);
    }

    [Fact]
    public async Task A_key_that_announces_a_payment_first_on_many_connections_has_one_turn()
    {
        var (liar, honest, payment) = (Invent(1)[0], Connect(Invent(1)[0], PeerRank.Member), Invent(1));
        for (var connection = 0; connection < Bounds.ConnectionsPerKey; connection++) Announce(Connect(liar), payment);
        Announce(honest, payment);

        await Pass(TransactionRequests.SilenceTimeout);
        Assert.Equal(payment, honest.Requested);
    }

    [Theory, InlineData(100), InlineData(19_000)]   // requested with the invented ones, or waiting behind them
    public async Task A_payment_waits_for_one_turn_behind_invented_ones_of_which_a_key_delivers_a_few(int ahead)
    {
        var (liar, honest, payment) = (Connect(Invent(1)[0]), Connect(key: null, PeerRank.Stranger), Invent(1));
        Announce(liar, [.. Invent(ahead), .. payment]);
        Announce(honest, payment);
        await _requests.AskForNew();
        for (var second = 0; second < TransactionRequests.TurnTimeout.TotalSeconds; second++)
        {
            Assert.Empty(honest.Requested);
            Assert.True(_requests.Deliver(liar, liar.Requested[second].ToArray()));
            await Pass(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(payment, honest.Requested);
    }

    [Fact]
    public async Task Two_sealers_cannot_hand_the_turn_to_each_other_while_a_member_waits()
    {
        var (liars, member, payment) = (Invent(2), Connect(Invent(1)[0], PeerRank.Member), Invent(1));
        for (var turn = 0; turn < liars.Length; turn++)
        {
            foreach (var liar in liars) Announce(Connect(liar), payment);
            Announce(member, payment);
            await Pass(TransactionRequests.SilenceTimeout);
        }

        Assert.Equal(payment, member.Requested);
    }

    [Fact]
    public async Task A_key_cannot_pass_more_to_another_one_than_that_may_have()
    {
        var (first, second) = (Connect(Invent(1)[0]), Connect(Invent(1)[0]));
        for (var round = 0; round < 2 * Bounds.WantedPerTrusted / 1000; round++)
        {
            var invented = Invent(1000);
            Announce(first, invented);
            Announce(second, invented);
            await _requests.AskForNew();
            Assert.True(_requests.Missing(first, Hash256.Join(invented)));
        }

        Assert.Equal((0, Bounds.WantedPerTrusted), (first.Wanted, second.Wanted));
    }

    private async Task Pass(TimeSpan time)
    {
        await _requests.AskForNew();
        _time.Advance(time);
        _requests.Expire();
        await _requests.AskForNew();
    }

    private void Announce(AskedPeer peer, Hash256[] txids) => _requests.Announced(peer, Hash256.Join(txids));

    private AskedPeer Connect(Hash256? key, PeerRank rank = PeerRank.Sealer) => new(rank, key, _time);

    private Hash256[] Invent(int count) => [.. Enumerable.Range(0, count).Select(_ => AskedPeer.HashOf(_made++))];
}
