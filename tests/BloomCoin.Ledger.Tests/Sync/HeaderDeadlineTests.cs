using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Ledger.Sync;
using BloomCoin.Ledger.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>The deadline of requests for headers, and the number of peers that are asked in parallel (internals/scenarios 17 and 19).</summary>
public sealed class HeaderDeadlineTests
{
    private static readonly TestBranch Genesis = TestBranch.FromGenesis();

    private readonly List<double> _asked = [];

    [Fact]   // spec/wire-protocol 7.1, slow_response
    public void A_silent_peer_is_reported_after_5_s_and_asked_again_10_s_later_with_twice_the_deadline_up_to_30_s()
    {
        var scene = new SyncScene(Genesis);
        var silent = Connect(scene, "peer:silent", Genesis, _ => Timeout.InfiniteTimeSpan);
        scene.Pass(TimeSpan.FromSeconds(4.75));
        Assert.Equal(0, silent.CountOf(PeerEvent.SlowResponse));
        scene.Pass(TimeSpan.FromSeconds(0.5));
        Assert.Equal(1, silent.CountOf(PeerEvent.SlowResponse));

        scene.Pass(TimeSpan.FromSeconds(120));
        Assert.Equal(5, _asked.Count);
        Assert.InRange(_asked[1] - _asked[0], 15, 17.25);   // the deadline of 5 s, the pause of 10 s, and up to 2 s until the next report
        Assert.InRange(_asked[2] - _asked[1], 20, 22.25);
        Assert.InRange(_asked[3] - _asked[2], 30, 32.25);
        Assert.InRange(_asked[4] - _asked[3], 40, 42.25);

        // The gateway ends a connection after 30 s without an answer, which can come first.
        Assert.InRange(silent.CountOf(PeerEvent.SlowResponse), 3, 4);
    }

    [Theory, InlineData(8.25, 1), InlineData(9, 2)]   // 5 s, doubled to 10 s, then 8.5 s
    public void A_deadline_decreases_by_15_percent_with_each_timely_answer(double third, int slow)
    {
        var scene = new SyncScene(Genesis);
        var peer = Connect(scene, "peer:back", Genesis, question => question switch
        {
            1 => Timeout.InfiniteTimeSpan,
            2 => TimeSpan.FromSeconds(9.5),
            3 => TimeSpan.FromSeconds(third),
            _ => TimeSpan.Zero,
        });
        scene.Pass(TimeSpan.FromSeconds(30));
        Assert.Equal((2, 1), (_asked.Count, peer.CountOf(PeerEvent.SlowResponse)));
        scene.Until(() => _asked.Count == 3, TimeSpan.FromSeconds(65));
        scene.Pass(TimeSpan.FromSeconds(10));
        Assert.Equal(slow, peer.CountOf(PeerEvent.SlowResponse));
    }

    [Fact]
    public void The_time_of_the_own_chain_does_not_count_against_a_peer()
    {
        var (scene, branch) = (new SyncScene(Genesis), TestBranch.FromGenesis().Extend(3, nonce: 1));
        scene.Chain.BeforeAncestors = () => Task.Delay(TimeSpan.FromSeconds(20), scene.Time);
        var peer = scene.Connect(new ScriptedPeer("peer:quick", branch), 3);
        scene.UntilTip(branch.Tip, withinSeconds: 22);
        Assert.Equal(0, peer.CountOf(PeerEvent.SlowResponse));
    }

    [Fact]   // spec/wire-protocol 6.3: any other type, 100 per minute and peer
    public void A_peer_gets_100_requests_for_headers_at_once_and_then_one_every_600_ms()
    {
        var time = new FakeTimeProvider();
        var chain = new MemoryChain(Genesis);
        var script = new ScriptedPeer("peer:paced", Genesis);
        var lost = new ScenePeer(script, time);
        lost.Lose();
        var named = new SyncPeer(script.Key, script.Connection, 1_000, null);
        var gateway = SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 1), 1);
        var remote = new RemotePeer(lost, script.Key, new PeerSocket(gateway, script.Connection));
        var branch = new HeaderBranch(named, remote, chain, chain, TestBranch.Parameters, time);
        var source = new HeaderSource(new SyncCandidate(named, remote, 0, time), branch, time);
        var verdicts = new PeerVerdicts(NullLogger.Instance);
        for (var question = 0; question < 100; question++)
        {
            Assert.True(source.MayAsk);
            source.Ask();
            Assert.False(source.MayAsk);
            Assert.Equal(HeaderStepKind.Pause, source.Take(verdicts)!.Kind);
        }

        Assert.False(source.MayAsk);
        time.Advance(TimeSpan.FromMilliseconds(601));
        Assert.True(source.MayAsk);
    }

    [Fact, Trait("Needs", "Time")]   // three peers in parallel, each for at most a minute while others wait
    public void A_fourth_peer_is_asked_after_a_minute_of_three_peers_with_endless_headers()
    {
        var ours = TestBranch.FromGenesis().Extend(236, nonce: 1, seconds: 1).Extend(5_764, nonce: 1);
        var light = TestBranch.FromGenesis().Extend(36_000, nonce: 2, seconds: 20);
        var honest = ours.ForkAt(6_000).Extend(10, nonce: 1);
        var scene = new SyncScene(ours);
        for (var i = 0; i < 3; i++) Connect(scene, $"peer:endless-{i}", light, _ => TimeSpan.FromSeconds(4.7));
        scene.Pass(TimeSpan.FromSeconds(10));
        var waiting = scene.Connect(new ScriptedPeer("peer:honest", honest), 6_010);
        Assert.Equal([0, 3, 6], _asked.Where(at => at is 0 or 3 or 6));

        scene.Pass(TimeSpan.FromSeconds(49));
        Assert.Empty(waiting.Script.HeadersAsked);
        scene.UntilTip(honest.Tip, withinSeconds: 4);
    }

    /// <summary>Connects a peer with a given delay for each answer, and records the times of the requests.</summary>
    private ScenePeer Connect(SyncScene scene, string key, TestBranch branch, Func<int, TimeSpan> takes)
    {
        var peer = scene.Connect(new ScriptedPeer(key, branch), 1_000_000);
        var questions = 0;
        peer.BeforeHeaders = () =>
        {
            _asked.Add(scene.Passed.TotalSeconds);
            return Task.Delay(takes(++questions), scene.Time);
        };
        return peer;
    }
}
