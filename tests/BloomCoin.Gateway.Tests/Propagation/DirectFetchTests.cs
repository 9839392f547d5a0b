using System.Buffers.Binary;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>spec/wire-protocol 5.4: a block whose announced header follows the tip is requested at once. Over sockets; the test controls the clock.</summary>
public sealed class DirectFetchTests : IAsyncDisposable
{
    private const int Tip = 10, Next = Tip + 1, Mebibyte = 1 << 20, TimestampAt = 68, OrderParameterAt = 80;

    /// <summary>A gateway whose clock shows the time of the next block.</summary>
    private readonly SessionContext _gateway = new(
        trusted: TrustedNetworks.Parse("127.77.0.1/32"),
        time: new StoppedClock(DateTimeOffset.FromUnixTimeSeconds(BlockHeader.Read(ReferenceChain.Headers(Next, 1)).Timestamp)));

    public DirectFetchTests() => _gateway.Tip.MoveTo(Tip, new Hash256(ReferenceChain.Hash(Tip)));

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task The_first_of_several_announcers_is_asked_and_its_block_offered_to_the_chain()
    {
        var peers = await Establish(5);
        await AnnounceFirst(peers);

        await peers[0].Peer.Send(Wire.Block(ReferenceChain.Block(Next)));
        await Eventually.Passes(() => Assert.Single(_gateway.Chain.Offers));
        Assert.Equal(ReferenceChain.Block(Next), _gateway.Chain.Offers.Single());
    }

    [Fact]   // its own side of the exchange: all peers that got the header ask at the same moment
    public async Task A_new_block_is_sent_on_request_without_a_read_from_the_store()
    {
        var peer = (await Establish(1))[0];   // this gateway has no grain that reads blocks
        _gateway.Blocks.OnTip(new TipNews(new HeaderRange(Next, ReferenceChain.Headers(Next, 1)), ReferenceChain.Block(Next), null));
        Assert.Equal(ReferenceChain.Block(Next), await peer.Peer.Expect(MessageType.Block));
        await peer.Peer.Send(Wire.GetBlocks(ReferenceChain.Hash(Next)));
        Assert.Equal(ReferenceChain.Block(Next), await peer.Peer.Expect(MessageType.Block));
    }

    [Fact]   // over the limit of unsolicited blocks (spec/wire-protocol 6.3)
    public async Task A_requested_block_does_not_count_as_unsolicited()
    {
        var peer = (await Establish(1))[0];
        for (var height = 1; height <= 10; height++) await peer.Peer.Send(Wire.Block(ReferenceChain.Block(height)));
        await Announce(peer);
        await ExpectRequest(peer);
        await peer.Peer.Send(Wire.Block(ReferenceChain.Block(Next)));
        await Eventually.Passes(() => Assert.Equal(11, _gateway.Chain.Offers.Count));
    }

    [Fact]   // internals/scenarios 19
    public async Task A_silent_announcer_delays_a_block_by_400_ms_and_a_trusted_one_is_asked_next()
    {
        var peers = await Establish(4);
        peers.Add(await Establish("127.77.0.1"));
        await AnnounceFirst(peers);
        _gateway.Time.Advance(TimeSpan.FromSeconds(0.3));
        await peers[4].Peer.ExpectAnswerToPing();
        _gateway.Time.Advance(TimeSpan.FromSeconds(0.1));
        await ExpectRequest(peers[4]);

        // The first peer delivers after all. Its block is as good as any, and the second copy costs no call.
        await peers[0].Peer.Send(Wire.Block(ReferenceChain.Block(Next)));
        await peers[0].Peer.ExpectAnswerToPing();
        await peers[4].Peer.Send(Wire.Block(ReferenceChain.Block(Next)));
        await peers[4].Peer.ExpectAnswerToPing();
        await Eventually.Passes(() => Assert.Single(_gateway.Chain.Offers));
        Assert.Single(_gateway.Chain.Offers);
    }

    [Fact]   // internals/scenarios 19
    public async Task An_announcer_that_has_not_delivered_after_two_seconds_gets_a_penalty()
    {
        var peer = (await Establish(1))[0];
        await Announce(peer);
        await ExpectRequest(peer);
        _gateway.Time.Advance(TimeSpan.FromSeconds(1.9));
        await peer.Peer.ExpectAnswerToPing();
        Assert.Empty(_gateway.Peers.Noted(peer.Session.Key, PeerEvent.SlowResponse));
        _gateway.Time.Advance(TimeSpan.FromSeconds(0.1));
        await Eventually.Passes(() => Assert.Equal([1], _gateway.Peers.Noted(peer.Session.Key, PeerEvent.SlowResponse)));
    }

    [Fact]
    public async Task After_NOT_FOUND_another_announcer_is_asked_at_once_and_after_two_the_sync_takes_over()
    {
        var peers = await Establish(2);
        await AnnounceFirst(peers);
        foreach (var peer in peers)
        {
            if (peer != peers[0]) await ExpectRequest(peer);
            Assert.False(await _gateway.Sessions.WaitForChange(TimeSpan.Zero, TestContext.Current.CancellationToken));
            await peer.Peer.Send(Wire.NotFound(ReferenceChain.Hash(Next)));
        }

        Assert.True(await _gateway.Sessions.WaitForChange(Eventually.Limit, TestContext.Current.CancellationToken));
        Assert.All(peers, peer => Assert.Equal([1], _gateway.Peers.Noted(peer.Session.Key, PeerEvent.SlowResponse)));
    }

    [Fact]   // the hash covers neither certificate nor signatures
    public async Task After_an_invalid_body_the_block_is_requested_from_another_announcer()
    {
        _gateway.Chain.Judge = block => Task.FromResult<RefusalKind?>(block.Length == ReferenceChain.Block(Next).Length ? null : RefusalKind.Invalid);
        var peers = await Establish(2);
        await AnnounceFirst(peers);
        await peers[0].Peer.Send(Wire.Block([.. ReferenceChain.Block(Next), 0]));
        Assert.Equal(DisconnectReason.InvalidBlock, (await peers[0].Ended).Reason);
        await Eventually.Passes(() => Assert.Equal([1], _gateway.Peers.Noted(peers[0].Session.Key, PeerEvent.InvalidBlock)));

        await ExpectRequest(peers[1]);
        await peers[1].Peer.Send(Wire.Block(ReferenceChain.Block(Next)));
        await Eventually.Passes(() => Assert.Equal(2, _gateway.Chain.Offers.Count));
    }

    [Fact]
    public async Task A_block_that_is_pushed_by_one_peer_is_not_requested_from_another()
    {
        var isJudged = new TaskCompletionSource<RefusalKind?>();
        _gateway.Chain.Judge = _ => isJudged.Task;
        var peers = await Establish(3);
        await peers[0].Peer.Send(Wire.Block(ReferenceChain.Block(Next)));
        await peers[0].Peer.ExpectAnswerToPing();
        await Announce(peers[1]);
        isJudged.SetResult(null);
        await Eventually.Passes(() => Assert.Single(_gateway.Peers.Noted(peers[0].Session.Key, PeerEvent.ValidBlock)));
        await Announce(peers[2]);
        foreach (var peer in peers[1..]) await peer.Peer.ExpectAnswerToPing();
    }

    [Fact]
    public async Task A_block_that_the_sync_has_requested_is_not_requested_again()
    {
        var peers = await Establish(2);
        var asked = peers[0].Blocks.BlockRequests.Ask(new BlockRequest(ReferenceChain.Hash(Next), Mebibyte));
        await ExpectRequest(peers[0]);
        await Announce(peers[1]);
        await peers[1].Peer.ExpectAnswerToPing();
        await peers[0].Peer.Send(Wire.Block(ReferenceChain.Block(Next)));
        Assert.Equal(ReferenceChain.Batch(Next, 1).Blob, (await asked).Blob);
    }

    [Fact]   // headers cost nothing: two unanswered requests are all that an inventor of headers gets, and they do not delay the true block
    public async Task Invented_headers_cause_two_requests_and_delay_no_other_block()
    {
        var peers = await Establish(2);
        for (byte nonce = 1; nonce <= 50; nonce++) await peers[0].Peer.Send(Wire.Headers(Next, Changed(76, nonce)));
        for (var request = 0; request < BlockSources<PeerBlocks>.MaxUnanswered; request++) await peers[0].Peer.Expect(MessageType.GetBlocks);
        await peers[0].Peer.ExpectAnswerToPing();

        await Announce(peers[1]);
        await ExpectRequest(peers[1]);
        await peers[1].Peer.Send(Wire.Block(ReferenceChain.Block(Next)));
        await Eventually.Passes(() => Assert.Single(_gateway.Chain.Offers));

        // spec/wire-protocol 6.2, message_timeout
        peers[0].Pass(30);
        Assert.Equal(DisconnectReason.MessageTimeout, (await peers[0].Ended).Reason);
    }

    [Theory, InlineData(OrderParameterAt, 0x3F000000u), InlineData(TimestampAt, uint.MaxValue), InlineData(4, 1u)]   // r = 0.5; in the future; another parent
    public async Task A_header_that_cannot_follow_the_tip_now_is_left_to_the_sync(int offset, uint value)
    {
        var peer = (await Establish(1))[0];
        await peer.Peer.Send(Wire.Headers(Next, Changed(offset, value)));
        await peer.Peer.ExpectAnswerToPing();
        Assert.True(await _gateway.Sessions.WaitForChange(TimeSpan.Zero, TestContext.Current.CancellationToken));
    }

    [Fact]   // their headers prove nothing, so the memory for pushed blocks bounds them too
    public async Task Long_blocks_with_invented_headers_share_the_memory_of_pushed_blocks()
    {
        var peers = await Establish(3);
        for (var i = 0; i < peers.Count; i++)
        {
            var header = Changed(76, (uint)i + 1);
            await peers[i].Peer.Send(Wire.Headers(Next, header));
            await peers[i].Peer.Expect(MessageType.GetBlocks);
            await peers[i].Peer.Send(Wire.Header(MessageType.Block, 32 * Mebibyte), header);
            await peers[i].Peer.Send(new byte[30 * Mebibyte]);
        }

        await Eventually.True(
            "one block is evicted",
            () => _gateway.Context.Capacity.IncomingBlocks.Bytes is > 0 and <= Bounds.IncomingBlocks
                && peers.Count(peer => !peer.Blocks.BlockRequests.Any) == 1);
        Assert.All(peers, peer => Assert.True(peer.Connection.IsOpen));
    }

    private static Task Announce(SessionPair peer) => peer.Peer.Send(Wire.Headers(Next, ReferenceChain.Headers(Next, 1)));

    /// <summary>Lets the first peer announce the block and get the request, and then the others announce it too.</summary>
    private static async Task AnnounceFirst(List<SessionPair> peers)
    {
        await Announce(peers[0]);
        await ExpectRequest(peers[0]);
        foreach (var peer in peers[1..])
        {
            await Announce(peer);
            await peer.Peer.ExpectAnswerToPing();
        }
    }

    private static async Task ExpectRequest(SessionPair peer) =>
        Assert.Equal(Wire.GetBlocks(ReferenceChain.Hash(Next))[FrameHeader.Size..], await peer.Peer.Expect(MessageType.GetBlocks));

    /// <summary>Returns the next header with another value in one of its fields.</summary>
    private static byte[] Changed(int offset, uint value)
    {
        var header = ReferenceChain.Headers(Next, 1);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(offset), value);
        return header;
    }

    private async Task<List<SessionPair>> Establish(int count)
    {
        var peers = new List<SessionPair>();
        for (var i = 0; i < count; i++) peers.Add(await Establish("127.0.0.1"));
        return peers;
    }

    private Task<SessionPair> Establish(string from) =>
        SessionPair.Establish(_gateway, NodeServices.Blocks, from: from);
}
