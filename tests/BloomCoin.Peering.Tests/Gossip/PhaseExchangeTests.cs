using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using CsCheck;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Gossip;

/// <summary>spec/wire-protocol 4: what is sent to a peer, announced to it, requested from it and expected from it.</summary>
public sealed class PhaseExchangeTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PhaseExchange _exchange;

    public PhaseExchangeTests() => _exchange = Exchange(_time);

    [Fact]
    public void A_merge_is_sent_once_until_it_changes()
    {
        Assert.True(_exchange.MayLack(Merges.Make(7, 1)));
        _exchange.Sent(Merges.Make(7, 1));
        Assert.False(_exchange.MayLack(Merges.Make(7, 1)));
        Assert.True(_exchange.MayLack(Merges.Make(7, 2)));
        Assert.True(_exchange.MayLack(Merges.Make(8, 1)));
    }

    [Fact]   // contributions expire after 60 s
    public void The_same_merge_is_sent_again_after_half_a_minute()
    {
        _exchange.Sent(Merges.Make(7));
        _time.Advance(TimeSpan.FromSeconds(29.9));
        Assert.False(_exchange.MayLack(Merges.Make(7)));
        _time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.True(_exchange.MayLack(Merges.Make(7)));
    }

    [Fact]   // the peer would count its own phases twice
    public void A_merge_with_only_the_peers_own_phases_is_not_sent_back()
    {
        _exchange.Received(7, HeldMerge.DigestOf(Merges.Phases(1)), _time.GetTimestamp());
        Assert.False(_exchange.MayLack(Merges.Make(7, 1, contributors: 1)));
        Assert.False(_exchange.MayLack(Merges.Make(7, 2, contributors: 1)));   // merging can round the phases differently
        Assert.True(_exchange.MayLack(Merges.Make(7, 2, contributors: 2)));
        Assert.False(_exchange.MayLack(Merges.Make(7, 1, contributors: 2)));
        _time.Advance(PhaseHistory.Ttl);
        Assert.True(_exchange.MayLack(Merges.Make(7, 2, contributors: 1)));   // the phases of another peer, because this peer's have expired
    }

    [Fact]
    public void An_announced_merge_is_not_announced_again_for_half_a_minute_but_can_be_sent()
    {
        Assert.Single(_exchange.TakeNews([Merges.Make(7)]));
        Assert.Empty(_exchange.TakeNews([Merges.Make(7)]));
        Assert.True(_exchange.MayLack(Merges.Make(7)));
        Assert.Single(_exchange.TakeNews([Merges.Make(7, 2)]));
        _time.Advance(PhaseExchange.SendAgain);
        Assert.Single(_exchange.TakeNews([Merges.Make(7, 2)]));
        _time.Advance(PhaseExchange.SendAgain);
        _exchange.Sent(Merges.Make(7, 2));
        Assert.Empty(_exchange.TakeNews([Merges.Make(7, 2)]));
    }

    [Fact]
    public void The_same_coherence_is_requested_once_and_a_new_coherence_or_height_again()
    {
        Assert.True(_exchange.TryRequest(new(7, 0.5f)));
        Assert.False(_exchange.TryRequest(new(7, 0.5f)));
        Assert.False(_exchange.TryRequest(new(7, 0.5009f)));
        Assert.True(_exchange.TryRequest(new(7, 0.502f)));
        Assert.True(_exchange.TryRequest(new(8, 0.502f)));
        Assert.False(_exchange.TryRequest(new(7, 0.502f)));
    }

    [Fact]   // contributions expire after 60 s
    public void The_same_merge_is_requested_again_before_its_contributions_expire()
    {
        _exchange.TryRequest(new(7, 0.5f));
        _time.Advance(PhaseExchange.SendAgain - TimeSpan.FromSeconds(1));   // a repeated announcement arrives a little early
        Assert.True(_exchange.TryRequest(new(7, 0.5f)));
        Assert.InRange(PhaseExchange.SendAgain + PhaseExchange.RequestAgain, TimeSpan.Zero, PhaseHistory.Ttl);
    }

    [Fact]
    public void Repeated_announcements_cause_at_most_three_requests_per_minute() =>
        Gen.Select(Gen.Float[0, 1], Gen.Double[0, 1].Array[1, 300]).Seeded().Sample((coherence, pauses) =>
        {
            var time = new FakeTimeProvider();
            var exchange = Exchange(time);
            var requests = 0;
            foreach (var pause in pauses)
            {
                time.Advance(TimeSpan.FromSeconds(pause));
                if (exchange.TryRequest(new(7, coherence))) requests++;
            }

            Assert.InRange(requests, 1, 1 + ((time.GetUtcNow() - time.Start) / PhaseExchange.RequestAgain));
        });

    [Fact]   // spec/wire-protocol 6.3: requested answers do not count towards the sender's limits
    public void As_many_answers_are_expected_as_were_requested()
    {
        Assert.False(_exchange.TakeAcknowledgement(7));
        _exchange.Sent(Merges.Make(7, 1));
        _exchange.Sent(Merges.Make(7, 2));
        _exchange.Sent(Merges.Make(8));
        Assert.False(_exchange.TakeRequest(7));
        Assert.True(_exchange.TakeAcknowledgement(7));
        Assert.True(_exchange.TakeAcknowledgement(7));
        Assert.False(_exchange.TakeAcknowledgement(7));
        Assert.True(_exchange.TakeAcknowledgement(8));

        _exchange.TryRequest(new(7, 0.5f));
        Assert.True(_exchange.TakeRequest(7));
        Assert.False(_exchange.TakeRequest(7));
    }

    [Fact]
    public void An_answer_is_no_longer_expected_after_30_s()
    {
        _exchange.Sent(Merges.Make(7));
        _exchange.Sent(Merges.Make(7));
        _time.Advance(PhaseExchange.AnswerTimeout);
        Assert.True(_exchange.TakeAcknowledgement(7));
        _time.Advance(TimeSpan.FromTicks(1));
        Assert.False(_exchange.TakeAcknowledgement(7));
        _exchange.Sent(Merges.Make(7));
        Assert.True(_exchange.TakeAcknowledgement(7));
        Assert.False(_exchange.TakeAcknowledgement(7));
    }

    [Fact]
    public void Memory_for_a_peer_is_bounded_and_no_merge_is_sent_twice_within_half_a_minute() =>
        Gen.Select(Gen.UInt[1, 80], Gen.Byte[0, 3], Gen.Int[0, 3], Gen.Double[0, 2]).Array[1, 300].Seeded().Sample(steps =>
        {
            var time = new FakeTimeProvider();
            var exchange = Exchange(time);
            var sent = new Dictionary<uint, (byte Number, DateTimeOffset At)>();
            var expected = new Dictionary<uint, int>();
            foreach (var (height, number, what, pause) in steps)
            {
                time.Advance(TimeSpan.FromSeconds(pause));
                var merge = Merges.Make(height, number, contributors: 3);
                if (what == 0) exchange.Received(height, merge.Digest, time.GetTimestamp());
                if (what == 1) exchange.TakeNews([merge]);
                if (what == 2 && exchange.TakeAcknowledgement(height)) Assert.InRange(--expected[height], 0, int.MaxValue);
                if (what != 3 || !exchange.MayLack(merge)) continue;
                if (sent.TryGetValue(height, out var last) && last.Number == number) Assert.True(time.GetUtcNow() - last.At >= PhaseExchange.SendAgain);
                exchange.Sent(merge);
                sent[height] = (number, time.GetUtcNow());
                expected[height] = expected.GetValueOrDefault(height) + 1;
            }

            for (var height = 0u; height < 300; height++) exchange.Sent(Merges.Make(height));
            Assert.Equal(PhaseExchange.MaxHeights, exchange.Count);
        }, iter: 100);

    private static PhaseExchange Exchange(TimeProvider time) => new(new SendLimits(MessageRates.Mainnet, time), time);
}
