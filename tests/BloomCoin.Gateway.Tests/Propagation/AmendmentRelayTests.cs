using System.Buffers.Binary;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>spec/amendments 3: which approvals and proofs a gateway verifies and passes on, and which peers get which.</summary>
public sealed class AmendmentRelayTests : IAsyncDisposable
{
    private const NodeServices Newer = NodeServices.Votes | NodeServices.Amendments;

    private static readonly PrivateKey[] Keys = [.. Enumerable.Range(0, 4).Select(_ => PrivateKey.Generate())];

    private static readonly NetworkDefinition FirstFile =
        new("own", 1_767_225_600, 2, [.. Keys[..3].Select(key => key.Address)], [], []) { Quorum = 2 };

    private static readonly NetworkChange Replacement = new() { Sealers = [Keys[0].Address, Keys[1].Address, Keys[3].Address], Quorum = 2 };

    private readonly ChainParameters _network = ChainParameters.Sealed(FirstFile);

    /// <summary>The definition of the peers, which has every amendment that the test has proved.</summary>
    private NetworkDefinition _theirs = FirstFile;

    private readonly SessionContext _gateway;

    public AmendmentRelayTests() => _gateway = new SessionContext(_network, pingsPerMinute: 0);

    private ScriptedFinality Chain => _gateway.Finality;

    private uint Now => (uint)_gateway.Time.GetUtcNow().ToUnixTimeSeconds();

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task Approvals_reach_the_chain_once_however_many_peers_repeat_them()
    {
        var (first, second, proposal) = (await Connect(), await Connect(), Approve(Amend(), 0));
        await Deliver(first, Frame(proposal), Frame(proposal));
        await Deliver(second, Frame(proposal));
        _gateway.Approvals.OnNews(proposal, second.Connection.Id);
        Assert.Equal(proposal.ToArray(), await first.Peer.Expect(MessageType.Approvals));

        _gateway.Time.Advance(TimeSpan.FromMinutes(1));
        await Deliver(second, Frame(proposal));
        Assert.Single(Chain.Approved);
    }

    [Fact]   // their signatures are wrong, which would end the connection if they were verified
    public async Task Expired_distant_and_foreign_approvals_are_dropped_unverified()
    {
        var (peer, list) = (await Connect(), Amend().Replaces);
        Proposal[] dropped =
        [
            Approve(new(_network.GenesisHash, list, Now - 1, Replacement), 0),
            Approve(new(_network.GenesisHash, list, Now + (8 * 86_400), Replacement), 0),
            Approve(new(list, list, Now + 60, Replacement), 0),
            Approve(new(_network.GenesisHash, _network.GenesisHash, Now + 60, Replacement), 0),
            Approve(Amend(), 3),
        ];
        foreach (var one in dropped) await Deliver(peer, Wire.Frame(MessageType.Approvals, [.. one.ToArray()[..^8], .. new byte[8]]));
        Assert.Empty(Chain.Approved);
    }

    [Theory]
    [InlineData(MessageType.Approvals, "forged"), InlineData(MessageType.Amendment, "forged")]
    [InlineData(MessageType.Approvals, "cut"), InlineData(MessageType.Amendment, "cut"), InlineData(MessageType.Approvals, "forged copy")]
    [InlineData(MessageType.Approvals, "too large"), InlineData(MessageType.Amendment, "too large")]
    public async Task Invalid_approvals_and_proofs_end_the_connection_and_an_honest_peer_is_still_heard(MessageType type, string fault)
    {
        var (hostile, honest) = (await Connect(), await Connect());
        var valid = type == MessageType.Approvals ? Approve(Amend(), 0, 1).ToArray() : Prove(5).Bytes.ToArray();
        if (fault == "forged copy") await Deliver(honest, Wire.Frame(type, valid));
        MessageCaps.TryGet(type, out var cap);
        byte[] payload = fault == "cut" ? valid[..^1] : fault == "too large" ? new byte[cap + 1] : [.. valid[..^8], .. new byte[8]];

        await hostile.Peer.SendInVain(Wire.Frame(type, payload));
        Assert.Equal(DisconnectReason.ProtocolViolation, (await hostile.Ended).Reason);
        await Deliver(honest, Wire.Frame(type, valid));
        Assert.Equal([valid], Chain.Approved.Select(one => one.ToArray()).Concat(Chain.Proved.Select(one => one.Bytes.ToArray())));
    }

    [Fact]
    public async Task Changed_bytes_are_dropped_or_end_the_connection_and_reach_the_chain_only_if_they_are_still_valid()
    {
        var (random, proposal, proof) = (new Random(56), Approve(Amend(), 0, 1), Prove(5));
        for (var round = 0; round < 60; round++)
        {
            var (type, payload) =
                round % 2 == 0 ? (MessageType.Approvals, proposal.ToArray()) : (MessageType.Amendment, proof.Bytes.ToArray());
            payload[random.Next(payload.Length)] ^= (byte)(1 << random.Next(8));
            var peer = await Connect();
            await peer.Peer.SendInVain(Wire.Frame(type, payload));
            peer.Peer.EndSending();
            Assert.True((await peer.Ended).Reason is DisconnectReason.ProtocolViolation or DisconnectReason.RemoteClosed);
        }

        Assert.Empty(Chain.Approved);
        Assert.All(Chain.Proved, passed => Assert.Null(AmendmentRules.FindFault(passed, _network, SignatureCheck.Verifies)));
    }

    [Fact]
    public async Task Open_proposals_go_to_a_new_peer_and_are_repeated_but_never_to_an_older_node()
    {
        var (early, older, proposal) = (await Connect(), await Connect(NodeServices.Votes), Approve(Amend(), 0));
        (Chain.Open, Chain.View) = ([proposal], Chain.View with { ProposalsVersion = 7 });   // its push was lost
        await _gateway.Votes.Relay.Votes.Refresh();
        _gateway.Approvals.Beat();
        Assert.Equal(proposal.ToArray(), await early.Peer.Expect(MessageType.Approvals));

        _gateway.Approvals.Beat();
        await early.Peer.ExpectAnswerToPing();
        _gateway.Time.Advance(ApprovalRelay.RepeatAfter);
        _gateway.Approvals.Beat();
        await early.Peer.Expect(MessageType.Approvals);
        await Connect(greeting: MessageType.Approvals);

        Adopt(Prove(5));
        await older.Peer.ExpectAnswerToPing();
    }

    [Fact]
    public async Task A_sealer_that_approves_without_end_cannot_make_this_node_exceed_the_limit_of_a_peer()
    {
        var (peer, limit) = (await Connect(), _gateway.Context.PeerRates.PerMinute(MessageType.Approvals));
        var signature = Approve(Amend(), 0).Approvals;
        for (var i = 0; i < 2 * limit; i++) _gateway.Approvals.OnNews(new Proposal(Amend(new() { FeeRate = (ulong)i }), signature), null);
        _gateway.Approvals.Beat();
        await peer.Settled();
        Assert.InRange(_gateway.Context.Metrics.Traffic.SentOf(MessageType.Approvals), 1, limit);
    }

    [Fact]
    public async Task A_proof_reaches_the_chain_once_and_goes_to_the_other_peers_when_it_is_adopted()
    {
        var (first, second, third, proof) = (await Connect(), await Connect(), await Connect(), Prove(5));
        await Deliver(first, Frame(proof), Frame(proof));
        await Deliver(second, Frame(proof));
        Assert.Single(Chain.Proved);

        Adopt(proof);
        Assert.Equal(5, await ExpectQuestion(first));
        Assert.Equal(proof.Bytes.ToArray(), await third.Peer.Expect(MessageType.Amendment));
        await third.Peer.Send(Question(0));
        Assert.Equal(proof.Bytes.ToArray(), await third.Peer.Expect(MessageType.Amendment));
        await Deliver(third, Question(5));
        await first.Peer.ExpectAnswerToPing();
    }

    [Fact]
    public async Task A_proof_that_does_not_fit_is_no_violation_and_a_long_one_is_not_read_from_a_stranger()
    {
        var (peer, _, later) = (await Connect(), Prove(5), Prove(9));
        _theirs = FirstFile;
        var foreign = Prove(5, genesis: later.Block);
        _gateway.Time.Advance(TimeSpan.FromSeconds(1));
        await Deliver(peer, Frame(foreign), Wire.Frame(MessageType.Amendment, new byte[ReceiveBuffer.Ahead]));

        await peer.Peer.Send(Frame(later));
        Assert.Equal(0, await ExpectQuestion(peer));
        Assert.Empty(Chain.Proved);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_node_that_joins_follows_hundreds_of_amendments_within_the_limits_of_its_peers()
    {
        var (serving, other) = (await Connect(), await Connect());
        for (var height = 1; height <= 310; height++)
        {
            var proof = Prove(height, new() { FeeRate = (ulong)height });
            await serving.Peer.Send(Frame(proof));
            await serving.Peer.ExpectAnswerAmongOthers();
            Adopt(Chain.Proved.Last());
            if (height >= 300)
            {
                await serving.Peer.ExpectAnswerToPing();   // the questions of a minute are used up
                serving.Pass(0.2001);
            }

            Assert.Equal(height, await ExpectQuestion(serving));
            if (height % 50 == 0) await other.Peer.ExpectAnswerAmongOthers();
        }

        Assert.InRange(_gateway.Context.Metrics.Traffic.SentOf(MessageType.Amendment), 1, 200);
    }

    [Fact]
    public async Task A_node_with_an_exported_file_asks_for_the_proofs_that_it_lacks_and_passes_a_parent_that_has_none()
    {
        var first = Prove(5);
        _theirs = _theirs with { Changes = [.. _theirs.Changes, new(8, FirstFile.Sealers) { Parent = first.Amendment.Id }] };
        var (second, third, fourth) = (Prove(10), Prove(15), Prove(20));
        _network.Redefine(_theirs);
        Adopt(first, second, fourth);

        var peer = await Connect(asked: 5);
        await peer.Peer.Send(Frame(second));
        Assert.Equal(10, await ExpectQuestion(peer));
        await Deliver(peer, Frame(third));
        Adopt(Assert.Single(Chain.Proved));
        Assert.Equal(20, await ExpectQuestion(peer));
    }

    [Fact]
    public async Task A_node_with_an_exported_file_asks_again_for_a_proof_that_has_not_come()
    {
        Prove(5);
        _network.Redefine(_theirs);
        var peer = await Connect();
        _gateway.Time.Advance(TimeSpan.FromSeconds(ProofRelay.SearchPeriod));
        for (var beat = 0; beat < ProofRelay.SearchPeriod; beat++) _gateway.Proofs.Beat();
        Assert.Equal(0, await ExpectQuestion(peer));
    }

    [Fact]
    public async Task A_node_that_has_seen_a_stop_block_asks_for_its_proof()
    {
        var peer = await Connect();
        Chain.View = Chain.View with { NeedsProof = true };
        await _gateway.Votes.Relay.Votes.Refresh();
        _gateway.Time.Advance(TimeSpan.FromSeconds(1));
        _gateway.Proofs.Beat();
        Assert.Equal(0, await ExpectQuestion(peer));
    }

    [Fact]
    public async Task Early_votes_of_new_sealers_count_after_the_adoption_and_late_ones_of_the_former_raise_no_alarm()
    {
        var (peer, proof) = (await Connect(outbound: true), Prove(5));
        await Deliver(peer, Wire.Frame(MessageType.Votes, Votes(_theirs, 6, 3).ToArray()));
        peer.Pass(1);
        Assert.Equal(0, await ExpectQuestion(peer));
        Assert.True(peer.Session.MayHaveAdopted);

        Adopt(proof);
        Assert.Equal(Keys[3].Address, Assert.Single(Chain.Added).Keys.Single());
        await peer.Peer.Send(Wire.Frame(MessageType.Votes, Votes(FirstFile, 6, 2).ToArray()));
        await peer.Peer.ExpectAnswerAmongOthers();
        Assert.False(_gateway.Votes.FindOtherList(peer.Session)!.IsCurrent(0, _network.Definition!));
    }

    [Theory, InlineData(RefusalKind.NotNews, true), InlineData(RefusalKind.NotNews, false)]
    [InlineData(RefusalKind.UnknownSealer, true), InlineData(RefusalKind.UnknownSealer, false)]
    public async Task A_refused_block_is_fetched_again_after_an_adoption_and_punished_only_without_one(RefusalKind kind, bool isAdopted)
    {
        var (peer, block) = (await Connect(), MakeBlock(6, Keys[3], null));
        _gateway.Chain.Judge = _ => Task.FromResult<RefusalKind?>(kind);
        await Deliver(peer, Wire.Frame(MessageType.Block, block.Bytes.ToArray()));
        if (isAdopted)
        {
            Adopt(Prove(5));
            await Eventually.True("the sync is told of the block", () => peer.Blocks.Announced == block.Hash);
            Assert.Empty(_gateway.Peers.Noted(peer.Session.Key, PeerEvent.InvalidBlock));
            return;
        }

        await Eventually.True("the gateway waits for a proof", () => _gateway.Time.HasDelay(OtherDefinition.ProofTimeout));
        _gateway.Time.Advance(OtherDefinition.ProofTimeout);
        if (kind == RefusalKind.NotNews) await Eventually.True("the sync can ask for it later", () => peer.Blocks.Announced == block.Hash);
        else Assert.Equal(DisconnectReason.InvalidBlock, (await peer.Ended).Reason);
    }

    [Fact]
    public async Task A_peer_that_an_amendment_excludes_gets_the_proof_and_is_cut_off_even_if_it_does_not_close()
    {
        var (peer, proof) = (await Connect(), Prove(5, new() { Members = [] }));
        _network.Adopt(proof);
        peer.Pass(1);
        Assert.Equal(proof.Bytes.ToArray(), await peer.Peer.Expect(MessageType.Amendment));
        peer.Pass(1);
        Assert.Equal(DisconnectReason.NotAdmitted, (await peer.Ended).Reason);
    }

    private static byte[] Frame(Proposal proposal) => Wire.Frame(MessageType.Approvals, proposal.ToArray());

    private static byte[] Frame(AmendmentProof proof) => Wire.Frame(MessageType.Amendment, proof.Bytes.ToArray());

    private static byte[] Question(uint height) => Wire.Frame(new GetAmendmentMessage(height));

    private static Proposal Approve(Amendment amendment, params int[] keys) =>
        new(amendment, keys.Select(key => Keys[key].Approve(amendment)));

    private static async Task<int> ExpectQuestion(SessionPair pair) =>
        BinaryPrimitives.ReadInt32BigEndian(await pair.Peer.Expect(MessageType.GetAmendment));

    /// <summary>Sends frames, and waits until the gateway has handled them without an answer.</summary>
    private static async Task Deliver(SessionPair pair, params byte[][] frames)
    {
        await pair.Peer.Send(frames);
        await pair.Peer.ExpectAnswerToPing();
    }

    private Amendment Amend(NetworkChange? change = null, Hash256? genesis = null) =>
        new(genesis ?? _network.GenesisHash, AmendmentRules.FindList(_theirs)!.Hash, Now + 3600, change ?? Replacement);

    private Block MakeBlock(int height, PrivateKey sealer, Proposal? carried) =>
        SealedBlocks.Bare(_network, new(default, height - 1, Now - 2, Constants.EasiestDifficulty), sealer, Now, carried);

    private VoteSet Votes(NetworkDefinition under, int height, params int[] keys) => Votes(under, height, default, keys);

    private VoteSet Votes(NetworkDefinition under, int height, Hash256 block, int[] keys)
    {
        var ballot = new Ballot(VoteKind.Commit, height, block, SealerList.At(under, height)!.Hash);
        return new VoteSet(ballot, keys.Select(key => Keys[key].Vote(ballot, _network.GenesisHash)));
    }

    /// <summary>Lets the peers adopt an amendment, and returns its proof.</summary>
    private AmendmentProof Prove(int height, NetworkChange? change = null, Hash256? genesis = null)
    {
        var stop = MakeBlock(height, Keys[0], Approve(Amend(change, genesis), 0, 1));
        var proof = AmendmentProof.Create(stop, stop.Bytes.Span[..BlockHeader.Length], Votes(_theirs, height, stop.Hash, [0, 1]));
        _theirs = AmendmentRules.Apply(_theirs, proof)!;
        return proof;
    }

    /// <summary>Does what the chain and the gateway's host do.</summary>
    private void Adopt(params AmendmentProof[] proofs)
    {
        _network.Adopt(proofs);
        foreach (var feature in _gateway.Messages.Features) feature.OnRedefined();
    }

    /// <summary>Connects a peer, and reads what the gateway sends first, in whatever order.</summary>
    private async Task<SessionPair> Connect(
        NodeServices services = Newer, bool outbound = false, int asked = 0, MessageType? greeting = null)
    {
        var pair = await SessionPair.Establish(_gateway, services, from: $"127.0.1.{_gateway.Pairs.Count + 1}", outbound: outbound);
        MessageType?[] first = [MessageType.Headers, services == Newer ? MessageType.GetAmendment : null, greeting];
        for (var missing = first.OfType<MessageType>().ToList(); missing.Count > 0;)
        {
            var (type, payload) = await pair.Peer.Next();
            Assert.True(missing.Remove(type) || type == MessageType.GetAddr, $"{type}");
            if (type == MessageType.GetAmendment) Assert.Equal(asked, BinaryPrimitives.ReadInt32BigEndian(payload));
        }

        return pair;
    }
}
