using System.Buffers.Binary;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>Few unsolicited blocks reach the chain grain: at most the limit of each peer, and each block once, however many peers send it.</summary>
public sealed class UnaskedBlocksTests : IAsyncDisposable
{
    private readonly SessionContext _gateway = new();

    [Fact]   // spec/wire-protocol 6.3: 10 unsolicited blocks a minute per peer
    public async Task A_pending_request_does_not_raise_the_limit_of_unsolicited_blocks()
    {
        _gateway.Chain.Judge = _ => Task.FromResult<RefusalKind?>(RefusalKind.Orphan);
        await using var pair = await SessionPair.Establish(_gateway);
        var asked = pair.Blocks.BlockRequests.Ask(new BlockRequest(ReferenceChain.Hash(1), 1 << 20));
        await pair.Peer.Expect(MessageType.GetBlocks);

        await pair.Peer.Send([.. Enumerable.Range(0, 30).Select(Orphan)]);
        await pair.Peer.ExpectAnswerToPing();
        Assert.InRange(_gateway.Chain.Offers.Count, 1, 10);

        // Requested blocks are accepted, however many unsolicited ones the peer has sent before.
        await pair.Peer.Send(Wire.Block(ReferenceChain.Block(1)));
        Assert.Equal(ReferenceChain.Batch(1, 1).Blob, (await asked).Blob);
    }

    [Fact]   // spec/wire-protocol 5.4: every peer with a new block sends it to fanout peers, so a node gets several copies
    public async Task The_same_block_from_five_peers_reaches_the_chain_once()
    {
        var isJudged = new TaskCompletionSource<RefusalKind?>();
        _gateway.Chain.Judge = _ => isJudged.Task;
        var pairs = await Establish(5);
        foreach (var pair in pairs[..3]) await Send(pair, ReferenceChain.Block(7));
        Assert.Single(_gateway.Chain.Offers);

        isJudged.SetResult(null);
        await Await(() => _gateway.Peers.Notes.Sum(note => note.Count) == 1);
        foreach (var pair in pairs[3..]) await Send(pair, ReferenceChain.Block(7));
        Assert.Single(_gateway.Chain.Offers);
    }

    [Fact]   // spec/wire-protocol 7: the body of a known block is not validated, so it earns its sender nothing
    public async Task A_known_block_earns_its_sender_nothing()
    {
        _gateway.Chain.IsKnown = true;
        await using var pair = await SessionPair.Establish(_gateway);
        await Send(pair, ReferenceChain.Block(7));
        _gateway.Chain.IsKnown = false;
        await Send(pair, ReferenceChain.Block(8));
        await Await(() => !_gateway.Peers.Notes.IsEmpty);
        Assert.Equal([1], _gateway.Peers.Noted(pair.Session.Key, PeerEvent.ValidBlock));
    }

    [Fact]   // spec/chain 2.2: the hash covers neither certificate nor signatures, so another body of the same hash can be valid
    public async Task An_invalid_body_does_not_block_a_valid_one_with_the_same_hash()
    {
        var good = ReferenceChain.Block(7);
        var isJudged = new TaskCompletionSource();
        _gateway.Chain.Judge = async block =>
        {
            if (block.Length == good.Length) return null;
            await isJudged.Task;
            return RefusalKind.Invalid;
        };
        var pairs = await Establish(3);
        await Send(pairs[0], [.. good, 0]);
        await Send(pairs[1], good);
        Assert.Single(_gateway.Chain.Offers);

        // The second peer's copy is dropped, but the gateway records that this peer has the block. If the first body is invalid, as it is here, the
        // sync can request the block from the second peer.
        Assert.Equal(new Hash256(ReferenceChain.Hash(7)), pairs[1].Blocks.Announced);
        isJudged.SetResult();
        Assert.Equal(DisconnectReason.InvalidBlock, (await pairs[0].Ended).Reason);

        await Send(pairs[2], good);
        Assert.Equal([good.Length + 1, good.Length], _gateway.Chain.Offers.Select(block => block.Length));
        await Await(() => _gateway.Peers.Notes.Sum(note => note.Count) == 2);   // one valid and one invalid block
    }

    [Theory]   // a failover fails all calls at once, and a sync that hears only of the older, stored block requests nothing
    [InlineData(7, 8, false), InlineData(8, 7, false), InlineData(7, 8, true), InlineData(8, 7, true)]
    public async Task The_sync_hears_of_the_last_pushed_block_in_whatever_order_the_chain_answers(int first, int second, bool isLost)
    {
        var verdicts = new Dictionary<int, TaskCompletionSource<RefusalKind?>> { [7] = new(), [8] = new() };
        _gateway.Chain.Judge = block => verdicts[block.Span.SequenceEqual(ReferenceChain.Block(7)) ? 7 : 8].Task;
        await using var pair = await SessionPair.Establish(_gateway);
        await Send(pair, ReferenceChain.Block(7));
        await Send(pair, ReferenceChain.Block(8));

        // Without a context, the gateway handles each verdict before the call that gives it returns.
        await Task.Run(() => Array.ForEach([first, second], Answer), TestContext.Current.CancellationToken);
        Assert.Equal(new Hash256(ReferenceChain.Hash(8)), pair.Blocks.Announced);

        void Answer(int height)
        {
            if (isLost) verdicts[height].SetException(new TimeoutException());
            else verdicts[height].SetResult(RefusalKind.Orphan);
        }
    }

    [Fact]   // 256 accepted blocks are remembered, including those that were rejected at first
    public async Task A_block_that_was_rejected_at_first_is_remembered_as_long_as_any_other()
    {
        RefusalKind? judgement = RefusalKind.TooEarly;
        _gateway.Chain.Judge = _ => Task.FromResult(judgement);
        await using var pair = await SessionPair.Establish(_gateway);
        await Send(pair, ReferenceChain.Block(1));
        judgement = null;
        for (var height = 1; height <= 256; height++)
        {
            _gateway.Time.Advance(TimeSpan.FromSeconds(6));
            await Send(pair, ReferenceChain.Block(height));
        }

        Assert.Equal(257, _gateway.Chain.Offers.Count);
        _gateway.Time.Advance(TimeSpan.FromSeconds(6));
        await Send(pair, ReferenceChain.Block(1));
        Assert.Equal(257, _gateway.Chain.Offers.Count);
    }

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    /// <summary>Returns a well-formed block whose parent does not exist.</summary>
    private static byte[] Orphan(int number)
    {
        var block = ReferenceChain.Block(1);
        BinaryPrimitives.WriteInt32LittleEndian(block.AsSpan(sizeof(uint)), number);
        return Wire.Block(block);
    }

    private async Task<SessionPair[]> Establish(int count)
    {
        var pairs = new SessionPair[count];
        for (var i = 0; i < count; i++) pairs[i] = await SessionPair.Establish(_gateway);
        return pairs;
    }

    private static async Task Send(SessionPair pair, byte[] block)
    {
        await pair.Peer.Send(Wire.Block(block));
        await pair.Peer.ExpectAnswerToPing();
    }

    private static Task Await(Func<bool> condition) =>
        Eventually.True("the peer grains have the events", condition);
}
