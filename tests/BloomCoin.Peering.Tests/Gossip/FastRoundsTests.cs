using BloomCoin.Peering.Transactions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Gossip;

public sealed class FastRoundsTests
{
    private readonly FakeTimeProvider _time = new();

    [Theory, InlineData(4, 100), InlineData(10, 50), InlineData(1000, 20)]
    public void A_few_chosen_peers_hear_of_each_payment_at_once_and_many_in_batches(int peers, int roundsPerSecond)
    {
        var (rounds, audiences) = (new FastRounds(_time), new List<Audience>());
        for (; audiences.Count < 100; _time.Advance(TimeSpan.FromMilliseconds(10))) audiences.Add(rounds.Begin(peers).Audience);
        Assert.Equal(roundsPerSecond, audiences.Count(audience => audience >= Audience.Chosen));
        Assert.InRange(audiences.Count(audience => audience == Audience.All), 9, 10);
    }

    [Fact]
    public void Peers_that_a_round_leaves_out_are_served_without_further_payments()
    {
        var rounds = new FastRounds(_time);
        rounds.Begin(chosenPeers: 10);
        foreach (var expected in Enum.GetValues<Audience>())
        {
            var (audience, next) = rounds.Begin(chosenPeers: 10);
            Assert.Equal((expected, expected == Audience.All), (audience, next is null));
            _time.Advance(next ?? TimeSpan.Zero);
        }
    }
}
