using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>Headers of a long chain come from several peers, but only those that the followed peer confirms count.</summary>
[Trait("Needs", "Time")]
public sealed class UnconfirmedHeadersTests
{
    private const int Height = 16_000;

    private static readonly TestBranch Genesis = TestBranch.FromGenesis();
    private static readonly TestBranch Branch = TestBranch.FromGenesis().Extend(Height, nonce: 1);

    private readonly SyncScene _scene = new(Genesis);

    [Fact]   // spec/wire-protocol 6.3: a peer answers only 100 requests for headers a minute
    public void Four_peers_share_the_requests_for_headers()
    {
        var peers = Enumerable.Range(0, 4).Select(number => _scene.Connect(new ScriptedPeer($"peer:{number}", Branch), Height)).ToList();
        _scene.UntilTip(Branch.Tip, withinSeconds: 60);
        Assert.All(peers, peer => Assert.InRange(peer.Script.HeadersAsked.Count, 2, 5));
        Assert.Equal(Branch.Blocks.Skip(1).Select(block => block.Hash), _scene.Chain.Appended);
    }

    [Fact]
    public void Headers_of_another_branch_are_discarded_and_no_fault()
    {
        var other = Branch.ForkAt(3_000).Extend(Height - 3_000, nonce: 2);
        FollowBeside(new ScriptedPeer("peer:helper", other));
    }

    [Fact]
    public void The_followed_peer_does_not_pay_for_the_wrong_headers_of_another()
    {
        FollowBeside(new ScriptedPeer("peer:helper", Branch) { ChangeHeaders = RepeatOne });

        static HeaderRange RepeatOne(HeaderRange answer)
        {
            var headers = answer.Blob.ToArray();
            if (answer.Count > 10) answer[4].CopyTo(headers.AsSpan(5 * BlockHeader.Length));
            return answer with { Blob = headers };
        }
    }

    [Fact]
    public void A_peer_that_does_not_answer_in_time_is_asked_once() =>
        Assert.Equal(1, FollowBeside(new ScriptedPeer("peer:helper", Branch), delay: TimeSpan.FromSeconds(20)));

    /// <summary>Syncs from an honest peer beside another one. Returns how often the other one was asked for headers.</summary>
    private int FollowBeside(ScriptedPeer script, TimeSpan delay = default)
    {
        var honest = _scene.Connect(new ScriptedPeer("peer:honest", Branch), Height);
        _scene.Until(() => honest.Script.HeadersAsked.Count > 0, TimeSpan.FromSeconds(2));
        var requests = 0;
        var helper = _scene.Connect(script, Height);
        helper.BeforeHeaders = () =>
        {
            requests++;
            return Task.Delay(delay, _scene.Time);
        };
        _scene.UntilTip(Branch.Tip, withinSeconds: 60);
        Assert.InRange(requests, 1, int.MaxValue);
        Assert.Equal((null, null), (honest.Verdict, helper.Verdict));
        Assert.Equal(Branch.Blocks.Skip(1).Select(block => block.Hash), _scene.Chain.Appended);
        return requests;
    }
}
