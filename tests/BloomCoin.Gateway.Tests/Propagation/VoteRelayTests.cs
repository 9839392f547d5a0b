using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>spec/finality 3: which votes a gateway verifies and passes on, and which peers get which.</summary>
public sealed class VoteRelayTests : IAsyncDisposable
{
    private static readonly PrivateKey[] Keys = [.. Enumerable.Range(0, 4).Select(_ => PrivateKey.Generate())];

    private readonly ChainParameters _network = ChainParameters.Sealed(
        new NetworkDefinition("own", 1_767_225_600, 2, [.. Keys[..3].Select(key => key.Address)], [], []) { Quorum = 2 });

    private readonly SessionContext _gateway;

    public VoteRelayTests() => _gateway = new SessionContext(_network);

    private ConcurrentQueue<VoteSet> Counted => _gateway.Finality.Added;

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task A_vote_is_counted_once_a_second_however_many_peers_repeat_it()
    {
        var (first, second) = (await Connect(), await Connect());
        var vote = Frame(Votes(VoteKind.Prepare, 1, 0));
        await Deliver(first, vote, vote);
        await Deliver(second, vote);
        Assert.Single(Counted);

        _gateway.Time.Advance(SeenVotes.CountAgainAfter);
        await Deliver(second, vote);
        Assert.Equal(2, Counted.Count);
    }

    [Fact]
    public async Task Known_votes_in_other_combinations_are_counted_only_as_the_first_quorum()
    {
        var peer = await Connect();
        int[][] combinations = [[0], [1], [2], [0, 1], [1, 0], [0, 2], [2, 1, 0]];
        await Deliver(peer, [.. combinations.Select(keys => Frame(Votes(VoteKind.Commit, 1, keys)))]);
        Assert.Equal([1, 1, 1, 2], Counted.Select(votes => votes.Votes.Count));
    }

    [Theory, InlineData("forged"), InlineData("forged copy"), InlineData("twice"), InlineData("kind")]
    public async Task Invalid_votes_end_the_connection_and_an_honest_peer_is_still_heard(string fault)
    {
        var (hostile, honest) = (await Connect(), await Connect());
        var payload = Votes(VoteKind.Prepare, 1, 0, 1).ToArray();
        if (fault == "forged copy") await Deliver(honest, Wire.Frame(MessageType.Votes, payload));
        if (fault == "twice") payload.AsSpan(^(2 * Vote.Length)..^Vote.Length).CopyTo(payload.AsSpan(^Vote.Length..));
        else payload[fault == "kind" ? 0 : ^1] ^= 4;
        var before = Counted.Count;

        await hostile.Peer.Send(Wire.Frame(MessageType.Votes, payload));
        Assert.Equal(DisconnectReason.ProtocolViolation, (await hostile.Ended).Reason);
        await Deliver(honest, Frame(Votes(VoteKind.Prepare, 1, 2)));
        Assert.Equal(Keys[2].Address, Assert.Single(Counted.Skip(before)).Keys.Single());
    }

    [Fact]   // their signatures are wrong, which would end the connection if they were verified
    public async Task Old_distant_and_foreign_votes_are_dropped_unverified()
    {
        await Reach(Votes(VoteKind.Commit, 50, 0, 1));
        _gateway.Finality.Final.Add(Block(7));
        var peer = await Connect();
        var otherList = new VoteSet(Votes(VoteKind.Prepare, 51, 0).Ballot with { List = Block(1) }, Votes(VoteKind.Prepare, 51, 0).Votes);
        VoteSet[] dropped =
        [
            Votes(VoteKind.Prepare, 50, 0), Votes(VoteKind.Commit, 50, 0, 1), Votes(VoteKind.Commit, 7, 0, 1),
            Votes(VoteKind.Prepare, 51 + VoteScope.Window, 0), Votes(VoteKind.Prepare, 51, 3), otherList,
        ];
        await Deliver(peer, [.. dropped.Select(votes => Wire.Frame(MessageType.Votes, [.. votes.ToArray()[..^8], .. new byte[8]]))]);
        await Eventually.True("the old quorum is handled", () => peer.Session.Answers.IsIdle);
        Assert.True(peer.Connection.IsOpen);
        Assert.Empty(Counted);
    }

    [Fact]
    public async Task A_distant_quorum_and_one_that_contradicts_a_final_block_are_counted()
    {
        await Reach(Votes(VoteKind.Commit, 50, 0, 1));
        var peer = await Connect();
        await peer.Peer.Send(Frame(Votes(VoteKind.Commit, 5000, 0, 1)), Frame(Votes(VoteKind.Commit, 7, 0, 1)));
        await Eventually.True("the quorums are counted", () => Counted.Count == 2);
    }

    [Fact]
    public async Task Endless_votes_end_the_connection_at_three_times_the_limit()
    {
        var (hostile, honest) = (await Connect(), await Connect());
        var vote = Frame(Votes(VoteKind.Prepare, 1, 0));
        await hostile.Peer.SendInVain([.. Enumerable.Repeat(vote, (3 * 120 * (3 + 5)) + 1)]);
        Assert.Equal(DisconnectReason.ProtocolViolation, (await hostile.Ended).Reason);
        await honest.Peer.ExpectAnswerToPing();
        Assert.Single(Counted);
    }

    [Fact]
    public void The_limit_follows_a_new_definition()
    {
        var all = new SealerChange(9, [.. Keys.Select(key => key.Address)]) { Quorum = 3 };
        _network.Redefine(_network.Definition! with { Changes = [all] });
        Assert.Equal(120 * (4 + 5), _gateway.Context.Rates.PerMinute(MessageType.Votes));
    }

    [Fact]
    public async Task Single_votes_go_to_outbound_and_32_inbound_peers_and_final_commits_to_all_that_understand_them()
    {
        for (var i = 0; i < VoteAudience.MaxInbound; i++) await Connect();
        var (reader, sealer, outbound, older) =
            (await Connect(), await Connect(), await Connect(outbound: true), await Connect(NodeServices.None));
        await Deliver(sealer, Frame(Votes(VoteKind.Prepare, 1, 0)));   // so it takes the place of the youngest of the first 32

        var (single, final) = (Votes(VoteKind.Commit, 1, 1), Votes(VoteKind.Commit, 1, 0, 1));
        _gateway.Votes.OnNews(new VoteNews(ScopeOf(final), [single], final, Source: _gateway.Pairs[0].Connection.Id));
        foreach (var pair in _gateway.Pairs)
        {
            var isClose = pair == sealer || pair == outbound || _gateway.Pairs.IndexOf(pair) is > 0 and < VoteAudience.MaxInbound - 1;
            if (isClose) Assert.Equal(single.ToArray(), await pair.Peer.Expect(MessageType.Votes));
            if (pair != older) Assert.Equal(final.ToArray(), await pair.Peer.Expect(MessageType.Votes));
            await pair.Peer.ExpectAnswerToPing();
        }

        Assert.DoesNotContain(_gateway.Votes.Relay.Votes.Audience.SingleVotePeers, peer => peer.Id == reader.Connection.Id);
    }

    [Fact]
    public async Task The_heartbeat_sends_commits_whose_push_was_lost_and_repeats_votes_only_while_the_tip_is_not_final()
    {
        var peer = await Connect();
        var (final, next) = (Votes(VoteKind.Commit, 4, 0, 1), Votes(VoteKind.Prepare, 5, 2));
        await Reach(final);
        await Reach(final);
        Assert.Equal(final.ToArray(), await peer.Peer.Expect(MessageType.Votes));
        await peer.Peer.ExpectAnswerToPing();

        _gateway.Finality.View = new FinalityView(ScopeOf(final) with { TipHeight = 5 }, [next], IsTipFinal: false);
        for (var beat = 0; beat < 2; beat++)
        {
            await _gateway.Votes.Relay.Votes.Refresh();
            Assert.Equal(next.ToArray(), await peer.Peer.Expect(MessageType.Votes));
        }

        Assert.Equal([0, 0, 0, 5], await peer.Peer.Expect(MessageType.GetVotes));   // others may have made it final
        await peer.Peer.Send(Wire.Frame(MessageType.GetVotes, 255, 255, 255, 255));
        Assert.Equal(final.ToArray(), await peer.Peer.Expect(MessageType.Votes));
    }

    [Fact]
    public async Task A_node_that_has_joined_asks_for_old_commits_and_counts_the_answers()
    {
        var peer = await Connect();
        _gateway.Finality.Missing.AddRange([1, 2001]);
        _gateway.Finality.Final.Add(Block(2001));
        await Reach(Votes(VoteKind.Commit, 4500, 0, 1));
        await peer.Peer.Expect(MessageType.Votes);
        Assert.Equal([0, 0, 0, 1], await peer.Peer.Expect(MessageType.GetVotes));
        Assert.Equal([0, 0, 7, 209], await peer.Peer.Expect(MessageType.GetVotes));

        await peer.Peer.Send(Frame(Votes(VoteKind.Commit, 2001, 0, 1)));
        await Eventually.True("the answer is counted", () => Counted.Count == 1);
    }

    [Fact]
    public async Task A_node_asks_for_commits_while_it_syncs_so_that_its_final_block_follows_the_tip()
    {
        var peer = await Connect();
        _gateway.Finality.Missing.Add(1);
        _gateway.Finality.View = new FinalityView(new VoteScope(0, default, null, TipHeight: 2500), [], IsTipFinal: false);
        await _gateway.Votes.Relay.Votes.Refresh();
        Assert.Equal([0, 0, 0, 1], await peer.Peer.Expect(MessageType.GetVotes));
    }

    [Fact]
    public async Task Commits_go_to_sealers_first_and_to_strangers_last()
    {
        PeerRank[] ranks = [.. Enumerable.Repeat(PeerRank.Stranger, 40), PeerRank.Outbound, PeerRank.Member, PeerRank.Sealer];
        foreach (var rank in ranks) (await Connect()).Connection.Rank = rank;
        Assert.Equal(ranks.Order(), _gateway.Votes.Relay.Votes.Audience.All.Select(peer => peer.Rank));
    }

    [Fact]
    public async Task A_request_for_a_block_counts_once_and_only_with_a_recent_signature_of_a_sealer()
    {
        await Reach(Votes(VoteKind.Commit, 1, 0, 1));
        var (hub, now) = (await Connect(), (uint)_gateway.Time.GetUtcNow().ToUnixTimeSeconds());
        await Deliver(hub, Request(key: 3, now, now), Request(key: 0, now - 61, now - 61), Request(key: 0, now + 61, now + 61));
        Assert.False(_gateway.Context.Sealer.IsBlockRequested());

        await Deliver(hub, Request(key: 0, now, now));
        Assert.True(_gateway.Context.Sealer.IsBlockRequested());
        _gateway.Time.Advance(BlockRequestRelay.Lifetime);
        await Deliver(hub, Request(key: 0, now, now));
        Assert.False(_gateway.Context.Sealer.IsBlockRequested());

        await hub.Peer.Send(Request(key: 0, now + 1, signed: now));
        await Eventually.True("the forger is disconnected", () => !hub.Connection.IsOpen);
        Assert.False(_gateway.Context.Sealer.IsBlockRequested());

        byte[] Request(int key, uint time, uint signed) =>
            Wire.Frame(MessageType.NeedBlock, NeedBlockMessage.Encode(time, Keys[key].RequestBlock(_network.GenesisHash, signed)));
    }

    private static Hash256 Block(int height) => DoubleSha256.Of(BitConverter.GetBytes(height));

    private static byte[] Frame(VoteSet votes) => Wire.Frame(MessageType.Votes, votes.ToArray());

    /// <summary>Sends frames, and waits until the gateway has handled them.</summary>
    private static async Task Deliver(SessionPair pair, params byte[][] frames)
    {
        await pair.Peer.Send(frames);
        await pair.Peer.ExpectAnswerToPing();
    }

    private VoteSet Votes(VoteKind kind, int height, params int[] keys)
    {
        var ballot = new Ballot(kind, height, Block(height), SealerList.At(_network.Definition!, height)!.Hash);
        return new VoteSet(ballot, keys.Select(key => Keys[key].Vote(ballot, _network.GenesisHash)));
    }

    private VoteScope ScopeOf(VoteSet final) =>
        new(final.Ballot.Height, final.Ballot.Block, SealerList.At(_network.Definition!, final.Ballot.Height), final.Ballot.Height);

    /// <summary>Lets the gateway's heartbeat find the tip final.</summary>
    private Task Reach(VoteSet final)
    {
        _gateway.Tip.MoveTo(final.Ballot.Height, final.Ballot.Block);
        _gateway.Finality.View = new FinalityView(ScopeOf(final), [final], IsTipFinal: true);
        return _gateway.Votes.Relay.Votes.Refresh();
    }

    private async Task<SessionPair> Connect(NodeServices services = NodeServices.Votes, bool outbound = false)
    {
        _gateway.Time.Advance(TimeSpan.FromMilliseconds(1));
        var pair = await SessionPair.Establish(_gateway, services, from: $"127.0.1.{_gateway.Pairs.Count + 1}", outbound: outbound);
        var first = new List<MessageType>();   // the tip is announced, and the commits of the final block are sent, in either order
        while (first.Count < (_gateway.Tip.Height > 0 ? 2 : 1))
        {
            if ((await pair.Peer.Next()).Type is var type and not MessageType.GetAddr) first.Add(type);
        }

        Assert.Equal(_gateway.Tip.Height > 0 ? [MessageType.Headers, MessageType.Votes] : [MessageType.Headers], first.Order());
        return pair;
    }
}
