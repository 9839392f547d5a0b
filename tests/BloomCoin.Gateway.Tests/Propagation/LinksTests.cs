using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using BloomCoin.Testing;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>spec/fast-blocks 4: what LINKS does to the copies of blocks and votes, over real sockets.</summary>
public sealed class LinksTests : IAsyncLifetime
{
    private static readonly PrivateKey Own = PrivateKey.Generate(), Author = PrivateKey.Generate();
    private static readonly PrivateKey Linked = PrivateKey.Generate(), CutOff = PrivateKey.Generate();

    private static readonly ChainParameters Network = ChainParameters.Sealed(
        new NetworkDefinition("linked", 1_767_225_600, 2, [Own.Address, Author.Address, Linked.Address, CutOff.Address], [], [])
        {
            Quorum = 3,
            MinBlockTimeMs = 200,
        });

    private readonly SessionContext _gateway = new(Network, trusted: TrustedNetworks.Parse("127.0.0.1"), rateLimits: []);

    /// <summary>The author is a cluster with two gateways.</summary>
    private SessionPair _author = null!, _otherGateway = null!, _linked = null!, _cutOff = null!;

    public async ValueTask InitializeAsync()
    {
        var membership = _gateway.Context.Membership;
        membership.Credential = Own.Certify(membership.Tls.CertificateHash, ulong.MaxValue, Network.GenesisHash);
        (_author, _otherGateway) = (await Connect(Author, Linked), await Connect(Author, Linked));
        (_linked, _cutOff) = (await Connect(Linked, Author), await Connect(CutOff, Linked));
    }

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task An_own_block_goes_to_all_sealers_at_once()
    {
        AddBlock(1, source: null);
        foreach (var pair in _gateway.Pairs) Assert.Equal(ReferenceChain.Block(1), await pair.Peer.Expect(MessageType.Block));
    }

    [Fact]
    public async Task A_forwarded_block_goes_only_to_the_sealer_without_a_link_and_its_header_to_the_others_when_they_are_late()
    {
        AddBlock(1, _author);
        await _cutOff.Peer.Expect(MessageType.Block);
        _gateway.Time.Advance(DirectLinks.LateAfter - TimeSpan.FromMilliseconds(1));
        await ExpectSilence();

        await PassUntilLateCopy(_linked, MessageType.Headers);
        await _otherGateway.Peer.Expect(MessageType.Headers);
        await ExpectSilence();
    }

    [Fact]
    public async Task A_sealer_that_has_committed_the_height_gets_no_late_header()
    {
        AddBlock(1, _author);
        await _cutOff.Peer.Expect(MessageType.Block);
        await _otherGateway.Peer.Send(Wire.Frame(MessageType.Votes, Vote(Author, VoteKind.Commit, 1).ToArray()));
        await _otherGateway.Peer.ExpectAnswerToPing();

        await PassUntilLateCopy(_linked, MessageType.Headers);
        await ExpectSilence();
    }

    [Fact]
    public async Task A_newer_tip_replaces_the_late_header()
    {
        AddBlock(1, _author);
        await _cutOff.Peer.Expect(MessageType.Block);
        AddBlock(2, source: null);
        foreach (var pair in _gateway.Pairs) await pair.Peer.Expect(MessageType.Block);

        Forward(Vote(Author, VoteKind.Prepare, 1));   // postponed after the header, so its arrival shows that the header's time is over
        await _cutOff.Peer.Expect(MessageType.Votes);
        await PassUntilLateCopy(_linked, MessageType.Votes);
    }

    [Fact]
    public async Task The_vote_of_a_cluster_does_not_go_back_to_its_other_gateway()
    {
        var commit = Vote(Author, VoteKind.Commit, 1);
        await _otherGateway.Peer.Send(Wire.Frame(MessageType.Votes, commit.ToArray()));
        await _otherGateway.Peer.ExpectAnswerToPing();
        Forward(commit);
        await _cutOff.Peer.Expect(MessageType.Votes);

        await PassUntilLateCopy(_linked, MessageType.Votes);
        await ExpectSilence();
    }

    [Fact]
    public async Task A_block_that_a_sealer_has_delivered_to_another_gateway_is_not_taken_for_an_own_one()
    {
        var elsewhere = Guid.NewGuid();
        _gateway.Votes.Relay.Votes.Audience.Links.OfNode = new Dictionary<Guid, Hash256> { [elsewhere] = Author.Address };
        _gateway.Blocks.OnTip(new TipNews(new HeaderRange(1, ReferenceChain.Headers(1, 1)), ReferenceChain.Block(1), elsewhere));
        await _cutOff.Peer.Expect(MessageType.Block);
        await PassUntilLateCopy(_linked, MessageType.Headers);
    }

    [Fact]
    public async Task A_gateway_also_reports_the_links_of_the_other_gateways()
    {
        var distant = DoubleSha256.Of("distant"u8);
        _gateway.Votes.Relay.Votes.Audience.Links.OfNode = new Dictionary<Guid, Hash256> { [Guid.NewGuid()] = distant };
        _gateway.Votes.Beat();
        var keys = await _linked.Peer.Expect(MessageType.Links);
        Assert.Equal(4, keys.Length / Hash256.Length);
        Assert.True(keys.AsSpan().IndexOf(distant.ToArray()) >= 0);
    }

    [Fact]
    public async Task No_copy_waits_while_an_earlier_height_is_not_final()
    {
        AddBlock(2, _author);
        Forward(Vote(Author, VoteKind.Prepare, 2));
        foreach (var pair in new[] { _otherGateway, _linked, _cutOff })
        {
            MessageType[] heard = [(await pair.Peer.Next()).Type, (await pair.Peer.Next()).Type];
            Assert.Equal([MessageType.Block, MessageType.Votes], heard.Order());
        }
    }

    private static VoteSet Vote(PrivateKey key, VoteKind kind, int height)
    {
        var ballot = new Ballot(kind, height, ReferenceChain.Ids[height], SealerList.At(Network.Definition!, height)!.Hash);
        return new VoteSet(ballot, key.Vote(ballot, Network.GenesisHash));
    }

    private void AddBlock(int height, SessionPair? source) => _gateway.Blocks.OnTip(
        new TipNews(new HeaderRange(height, ReferenceChain.Headers(height, 1)), ReferenceChain.Block(height), source?.Connection.Id));

    private void Forward(VoteSet votes) =>
        _gateway.Votes.OnNews(new VoteNews(new VoteScope(0, Network.GenesisHash, null, 1), [votes], Final: null, _author.Connection.Id));

    private Task<byte[]> PassUntilLateCopy(SessionPair pair, MessageType type) => _gateway.Time.RunUntil(pair.Peer.Expect(type));

    private async Task ExpectSilence()
    {
        foreach (var pair in _gateway.Pairs) await pair.Peer.ExpectAnswerToPing();
    }

    private async Task<SessionPair> Connect(PrivateKey key, PrivateKey link)
    {
        var pair = await SessionPair.Prove(_gateway, key, NodeServices.Blocks | NodeServices.Votes);
        await pair.Peer.Expect(MessageType.Headers);
        await pair.Peer.Send(Wire.Frame(new LinksMessage(new HashList(Hash256.Join([Own.Address, link.Address])))));
        await pair.Peer.ExpectAnswerToPing();
        return pair;
    }
}
