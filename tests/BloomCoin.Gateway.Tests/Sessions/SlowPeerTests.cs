using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>The time that a slow peer gets for a large message, and the limits of that time.</summary>
public sealed class SlowPeerTests
{
    [Fact]   // spec/wire-protocol 6.2: a slow link is allowed 30 s for each MiB or part of one
    public async Task A_large_requested_block_has_more_time_to_arrive()
    {
        await using var pair = await SessionPair.Establish();
        var block = new byte[(3 << 20) + 500];
        ReferenceChain.Block(1).CopyTo(block.AsSpan());
        var asked = pair.Blocks.BlockRequests.Ask(new BlockRequest(ReferenceChain.Hash(1), 1 << 20));
        await pair.Peer.Expect(MessageType.GetBlocks);

        var frame = Wire.Block(block);
        await pair.Peer.Send(frame[..1000]);
        await Eventually.True("a part of the block has arrived", () => pair.Connection.FrameAge is not null);
        pair.Pass(80);
        Assert.True(pair.Connection.IsOpen);
        await pair.Peer.Send(frame[1000..]);
        Assert.Equal(block, (await asked).Split()[0].ToArray());
    }

    [Fact]   // otherwise a peer that sends a block every 29 s could delay the sync for hours
    public async Task An_answer_that_takes_90_s_ends_with_the_received_blocks()
    {
        await using var pair = await SessionPair.Establish();
        var asked = pair.Blocks.BlockRequests.Ask(new BlockRequest(ReferenceChain.Hashes(1, 2, 3, 4, 5), 1 << 20));
        await pair.Peer.Expect(MessageType.GetBlocks);
        for (var height = 1; height <= 3; height++)
        {
            pair.Pass(29);
            await pair.Peer.Send(Wire.Block(ReferenceChain.Block(height)));
            await pair.Peer.ExpectAnswerToPing();
        }

        Assert.False(asked.IsCompleted);
        pair.Pass(3);
        Assert.Equal(3, (await asked).Split().Count);
        Assert.True(pair.Connection.IsOpen);
    }

    [Fact]   // internals/scenarios 11
    public async Task A_peer_that_does_not_read_for_90_s_is_disconnected()
    {
        await using var pair = await SessionPair.Establish(receiveBuffer: 4096);
        var headers = new byte[HeadersMessage.MaxCount * HeaderLayout.Size];
        while (pair.Connection.Unsent < 2 << 20) pair.Session.Send(new HeadersMessage(0, new HeaderList(headers)));
        await pair.Blocked();

        pair.Pass(89);
        Assert.True(pair.Connection.IsOpen);
        pair.Pass(Bounds.StallTimeout.TotalSeconds - 89);
        Assert.Equal(DisconnectReason.SlowReader, (await pair.Ended).Reason);
    }
}
