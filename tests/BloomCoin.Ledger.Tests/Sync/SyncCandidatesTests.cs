using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Sync;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>The choice of the peer that the sync asks next.</summary>
public sealed class SyncCandidatesTests
{
    private static readonly SiloAddress Gateway = SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 1), 1);
    private static readonly SiloAddress OtherGateway = SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 2), 1);
    private static readonly Hash256 Block = Hash256.Parse(new string('a', 64)), OtherBlock = Hash256.Parse(new string('b', 64));

    private readonly FakeTimeProvider _time = new();
    private readonly SyncCandidates _candidates;

    public SyncCandidatesTests() => _candidates = new SyncCandidates(_ => null!, _time);

    [Fact]
    public void Of_unknown_peers_the_one_with_the_highest_claim_is_asked_first()
    {
        var (low, high) = (Peer(10), Peer(20));
        Report(low, high);
        Assert.Equal(high, Next(5));
        Assert.Equal(high, Next(19));
    }

    [Theory, InlineData(true), InlineData(false)]   // spec/members 3.3. Several nodes can have one address
    public void A_key_that_keeps_dialling_again_counts_as_tried_after_four_connections(bool hasKey)
    {
        var honest = Peer(10) with { IsChosen = true };
        Tried(honest, HeaderStep.Done("no more"));
        for (var ended = 0; ended <= 4; ended++)
        {
            Report(honest, Peer(20) with { IsChosen = true, Name = hasKey ? $"{Block}" : "10.0.0.1" });
            Assert.Equal(hasKey && ended == 4, _candidates.Evidence.AreTried);
        }
    }

    [Fact]   // internals/scenarios 25: two halves of the network at the same height agree on the chain with more work
    public void A_peer_without_news_is_asked_once_after_all_peers_with_news()
    {
        var low = Peer(10);
        Report(low);
        Report(low, Peer(20));
        Assert.Equal(20u, Next(15)!.ReportedHeight);
        Candidate(20).Tried(Candidate(20).Peer, HeaderStep.Done("no more"));
        Assert.Equal(low, Next(15));
        Candidate(10).Tried(low, HeaderStep.Pause("no answer", TimeSpan.FromSeconds(10)));
        Assert.Null(Next(20));

        _time.Advance(TimeSpan.FromSeconds(10));
        Report(low);
        Assert.Equal(low, Next(20));
        Candidate(10).Tried(low, HeaderStep.Done("no more"));
        _time.Advance(TimeSpan.FromDays(1));
        Report(low);
        Assert.Null(Next(20));
    }

    [Fact]
    public void A_peer_whose_headers_lack_its_announced_block_is_asked_again_until_our_chain_has_passed_that_block()
    {
        var peer = Peer(10) with { Announced = Block };
        Report(peer);
        foreach (var height in (int[])[10, 11, 11])
        {
            _candidates.Next(height, [])!.Tried(peer, HeaderStep.Done("no more"), missedAt: height);
            Assert.Null(Next(height));
            _time.Advance(HeaderSource.RetryAfter);
            Assert.Equal(peer, Next(11));
            Assert.Null(Next(12));
        }

        Tried(peer, HeaderStep.Done("no more"));
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Null(Next(11));
    }

    [Fact]
    public void A_trusted_node_with_two_connections_is_one_peer()
    {
        Report(Peer(10) with { Node = "node:1" }, Peer(10) with { Node = "node:1" }, Peer(10) with { Node = "node:2" }, Peer(10));
        Assert.Equal(3, _candidates.Count);
    }

    [Fact]
    public void Only_another_peer_with_news_can_end_a_round_whose_peers_are_silent()
    {
        var source = Peer(20);
        Report(source, Peer(10));
        Assert.False(_candidates.AnyBeside(Candidate(20), height: 15));
        Report(source, Peer(30));
        Assert.True(_candidates.AnyBeside(Candidate(20), height: 15));
    }

    [Fact]   // a claimed height is only a hint
    public void Proven_work_comes_before_any_claim()
    {
        var (proven, liar) = (Peer(10), Peer(uint.MaxValue));
        Report(proven, liar);
        Candidate(10).Proved(new ChainWork(7), height: 10);
        Assert.Equal(proven, Next(5));
    }

    [Fact]   // spec/networks 2.8
    public void A_trusted_peer_comes_before_all_others()
    {
        var (trusted, stranger) = (Peer(10) with { IsTrusted = true }, Peer(uint.MaxValue));
        Report(stranger);
        Report(stranger, trusted);
        _candidates.Next(5, [])!.RoundEnded(failed: true);
        Assert.Equal(trusted, Next(5));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_chosen_peer_that_has_waited_for_its_turn_comes_before_a_sealer_that_always_has_news(bool isChosen)
    {
        var (sealer, other) = (Peer(uint.MaxValue) with { IsTrusted = true, IsChosen = true }, Peer(5) with { IsChosen = isChosen });
        Report(sealer, other);
        _candidates.Begin(_candidates.Next(5, [])!);
        _time.Advance(SyncCandidates.LongestWait);
        Assert.Equal(sealer, Next(5));   // the question alone starts no wait
        _candidates.NoteWaiting(5, []);

        _candidates.Begin(Candidate(uint.MaxValue));
        _time.Advance(SyncCandidates.LongestWait);
        Assert.Equal(isChosen ? other : sealer, Next(5));
        _candidates.EndSearch();
        Assert.Equal(sealer, Next(5));
    }

    [Fact]
    public void A_peer_that_reconnects_comes_after_those_that_stayed_connected()
    {
        var here = Peer(10);
        Report(here);
        Report(here, Peer(uint.MaxValue));
        Assert.Equal(here, Next(5));
    }

    [Fact]
    public void A_peer_whose_round_failed_comes_last_even_with_the_most_proven_work()
    {
        var (failed, other) = (Peer(20), Peer(10));
        Report(failed, other);
        var candidate = Candidate(20);
        candidate.Proved(new ChainWork(99), height: 20);
        candidate.RoundEnded(failed: true);
        Assert.Equal(other, Next(5));
        candidate.RoundEnded(failed: false);
        Assert.Equal(failed, Next(5));
    }

    [Fact]   // internals/scenarios 17
    public void A_peer_without_more_headers_is_asked_again_after_a_higher_claim_an_announcement_or_a_minute()
    {
        var peer = Peer(20);
        Tried(peer, HeaderStep.Done("no more"));
        Assert.Null(Next(5));
        _time.Advance(TimeSpan.FromSeconds(59));
        Report(peer);
        Assert.Null(Next(5));

        Report(peer with { ReportedHeight = 21 });
        Assert.NotNull(Next(5));
        Report(peer with { Announced = Block });
        Assert.NotNull(Next(5));
        Report(peer);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.NotNull(Next(5));
    }

    [Fact]
    public void An_announced_block_is_examined_once_at_any_height()
    {
        var peer = Peer(20) with { Announced = Block };
        Report(peer);
        Assert.Equal(peer, Next(100));
        Tried(peer, HeaderStep.Done("stored already"));
        _time.Advance(TimeSpan.FromDays(1));
        Report(peer);
        Assert.Null(Next(100));
        Report(peer with { Announced = OtherBlock });
        Assert.NotNull(Next(100));
    }

    [Fact]
    public void An_announcement_does_not_end_a_pause()
    {
        var peer = Peer(20);
        Tried(peer, HeaderStep.Pause("too early", TimeSpan.FromSeconds(10)));
        Report(peer with { ReportedHeight = 30, Announced = Block });
        _time.Advance(TimeSpan.FromSeconds(9.9));
        Assert.Null(Next(5));
        _time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.NotNull(Next(5));
    }

    [Fact]
    public void Peers_of_a_round_without_progress_are_avoided_for_five_minutes_while_there_are_others()
    {
        var (stuck, other) = (Peer(20), Peer(10));
        Report(stuck, other);
        _candidates.Avoid([Candidate(20).Load]);
        Assert.Equal(other, Next(5));
        Assert.Equal([other.Key], _candidates.Deliverers.Select(candidate => candidate.Peer.Key));

        Report(stuck);
        Assert.Equal([stuck.Key], _candidates.Deliverers.Select(candidate => candidate.Peer.Key));
        Report(stuck, other);
        _time.Advance(TimeSpan.FromMinutes(5));
        Report(stuck, other);
        Assert.Equal(stuck, Next(5));
    }

    [Fact]
    public void The_peers_of_a_gateway_without_reports_are_removed()
    {
        Report(Peer(20));
        _time.Advance(TimeSpan.FromSeconds(10.1));
        _candidates.Update(new GatewayPeers(OtherGateway, [Peer(7)]));
        Assert.Equal(1, _candidates.Count);
        Assert.Equal(7u, Next(5)!.ReportedHeight);
    }

    [Fact]
    public void A_new_definition_ends_a_pause_and_voids_an_examination_that_was_running()
    {
        var (peer, pause) = (Peer(20), HeaderStep.Pause("its sealer is unknown", HeaderSource.RetryAfter));
        Tried(peer, pause);
        _candidates.Redefine();
        Tried(peer, pause);

        Candidate(20).Begin();
        Tried(peer, pause);
        Assert.Null(Next(5));
    }

    [Fact]
    public void A_report_replaces_the_previous_one()
    {
        Report(Peer(20), Peer(30));
        Report(Peer(8));
        Assert.Equal(8u, Next(5)!.ReportedHeight);
    }

    private static SyncPeer Peer(uint claim) => new($"peer:{claim}", Guid.NewGuid(), claim, null);

    private void Report(params SyncPeer[] peers) => _candidates.Update(new GatewayPeers(Gateway, peers));

    private void Tried(SyncPeer peer, HeaderStep step)
    {
        Report(peer);
        _candidates.Next(-1, [])!.Tried(peer, step);
    }

    private SyncPeer? Next(int height) => _candidates.Next(height, [])?.Peer;

    private SyncCandidate Candidate(uint claim)
    {
        var passed = new List<SyncCandidate>();
        while (_candidates.Next(5, passed) is { } next)
        {
            if (next.Peer.ReportedHeight == claim) return next;
            passed.Add(next);
        }

        throw new InvalidOperationException($"no candidate claims {claim}");
    }
}
