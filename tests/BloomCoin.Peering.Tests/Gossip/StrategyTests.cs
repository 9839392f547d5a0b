using BloomCoin.Peering.Gossip;
using CsCheck;

namespace BloomCoin.Peering.Tests.Gossip;

/// <summary>spec/wire-protocol 4.5: eager sends to random peers, lazy announces to all, adaptive is eager above 0.8.</summary>
public sealed class StrategyTests
{
    private static readonly Gen<Peer[]> Peers = Gen.Int[0, 200].Select(count => Enumerable.Range(0, count).Select(_ => new Peer(isTrusted: false, 0)).ToArray());

    [Fact]
    public void Eager_pushes_to_fanout_different_peers_or_to_all_and_announces_to_none() =>
        Gen.Select(Peers, Gen.Int[1, 32], Gen.Int, Gen.Double[0, 1]).Seeded().Sample((peers, fanout, seed, coherence) =>
        {
            var plan = GossipStrategies.Named("eager", fanout, nonce: 0, new Random(seed)).Plan(peers, coherence);
            Assert.Equal(Math.Min(fanout, peers.Length), plan.Push.Count);
            Assert.Distinct(plan.Push);
            Assert.Subset(peers.ToHashSet(), plan.Push.ToHashSet());
            Assert.Empty(plan.Announce);
        });

    [Fact]
    public void Lazy_announces_to_every_peer_and_pushes_to_none() =>
        Gen.Select(Peers, Gen.Double[0, 1]).Seeded().Sample((peers, coherence) =>
        {
            var plan = GossipStrategies.Named("lazy", 3, nonce: 0, new Random(1)).Plan(peers, coherence);
            Assert.Equal(peers, plan.Announce);
            Assert.Empty(plan.Push);
        });

    [Theory]
    [InlineData(0, false)]
    [InlineData(0.8, false)]
    [InlineData(0.8000001, true)]
    [InlineData(1, true)]
    public void Adaptive_is_eager_above_0_8_and_lazy_up_to_it(double coherence, bool isEager)
    {
        var peers = Enumerable.Range(0, 10).Select(_ => new Peer(isTrusted: false, 0)).ToArray();
        var plan = GossipStrategies.Named("adaptive", 3, nonce: 0, new Random(1)).Plan(peers, coherence);
        Assert.Equal(isEager ? (3, 0) : (0, 10), (plan.Push.Count, plan.Announce.Count));
    }

    [Fact]   // no untrusted peer is left out for long
    public void Over_many_rounds_every_untrusted_peer_is_chosen_about_equally_often()
    {
        const int rounds = 20_000;
        var strategy = new EagerStrategy(3, nonce: 0, new Random(42));
        var peers = Enumerable.Range(0, 10).Select(_ => new Peer(isTrusted: false, 0)).ToArray();
        var chosen = Enumerable.Range(0, rounds).SelectMany(_ => strategy.Plan(peers, 1).Push).CountBy(peer => peer).ToList();
        Assert.Equal(peers.Length, chosen.Count);
        Assert.All(chosen, peer => Assert.InRange(peer.Value, rounds * 3 / 10 * 0.95, rounds * 3 / 10 * 1.05));
    }

    [Fact]
    public void In_a_group_of_trusted_peers_everybody_gets_phases_from_the_same_three_others_in_every_round() =>
        Gen.Select(Gen.ULong.HashSet[5, 50], Gen.Int).Seeded().Sample((nonces, seed) =>
        {
            var random = new Random(seed);
            var received = new Dictionary<ulong, HashSet<ulong>>();
            foreach (var own in nonces)
            {
                Peer[] peers = [.. nonces.Where(nonce => nonce != own).Select(nonce => new Peer(isTrusted: true, nonce)), new Peer(isTrusted: false, own + 1)];
                for (var round = 0; round < 3; round++)
                {
                    random.Shuffle(peers);
                    foreach (var partner in new EagerStrategy(3, own, random).Plan(peers, 1).Push)
                    {
                        if (!received.TryGetValue(partner.Nonce, out var senders)) received[partner.Nonce] = senders = [];
                        senders.Add(own);
                    }
                }
            }

            Assert.Equal(nonces, received.Keys.ToHashSet());
            Assert.All(received.Values, senders => Assert.Equal(3, senders.Count));
        });

    [Fact]
    public void Untrusted_peers_get_what_trusted_ones_leave()
    {
        var trusted = new Peer(isTrusted: true, 7);
        Peer[] peers = [.. Enumerable.Range(0, 5).Select(_ => new Peer(isTrusted: false, 0)), trusted];
        var plan = new EagerStrategy(3, nonce: 0, new Random(1)).Plan(peers, 1);
        Assert.Equal(3, plan.Push.Count);
        Assert.Contains(trusted, plan.Push);
    }

    [Fact]
    public void An_unknown_strategy_name_throws() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => GossipStrategies.Named("Eager", 3, nonce: 0, new Random(1)));

    private sealed class Peer(bool isTrusted, ulong nonce) : IGossipPeer
    {
        public bool IsTrusted => isTrusted;

        public ulong Nonce => nonce;

        public PhaseExchange Exchange => throw new NotSupportedException();

        public void Send(HeldMerge merge) => throw new NotSupportedException();

        public void Announce(HeldMerge[] merges) => throw new NotSupportedException();
    }
}
