using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>
/// The memory for long blocks that are being sent: one copy of each block and at most 64 MiB in total. When a block must wait for memory, peers that
/// do not read are disconnected.
/// </summary>
public sealed class SharedBlocksTests : IDisposable
{
    private static readonly byte[] Block = new byte[Constants.MaxBlockLength];

    private readonly SessionContext _gateway = new();

    private SharedBlocks Copies => _gateway.Context.Capacity.SharedBlocks;

    public void Dispose() => _gateway.Dispose();

    [Fact]
    public void All_borrowers_share_one_copy_until_the_last_returns_it()
    {
        var first = Copies.Borrow(Hash(1), Block)!;
        Assert.Same(first, Copies.Borrow(Hash(1), new byte[Block.Length]));
        Assert.Same(first, Copies.Borrow(Hash(1)));
        Assert.Equal(Block.Length, Copies.Bytes);

        first.Return();
        first.Return();
        Assert.Equal(Block.Length, Copies.Bytes);
        first.Return();
        Assert.Equal(0, Copies.Bytes);
        Assert.Null(Copies.Borrow(Hash(1)));
    }

    [Fact]   // all peers that are sent the same block share one copy
    public async Task A_block_that_does_not_fit_waits_until_another_is_returned()
    {
        var first = Copies.Borrow(Hash(1), Block)!;
        var second = Copies.Borrow(Hash(2), Block)!;
        Assert.Null(Copies.Borrow(Hash(3), Block));
        var (waiting, behind) = (WaitForRoom(), WaitForRoom());
        Assert.True(Copies.AreAwaited);
        Assert.False(waiting.IsCompleted || behind.IsCompleted);

        first.Return();
        await waiting.WithinLimit();
        await behind.WithinLimit();
        Assert.False(Copies.AreAwaited);
        second.Return();
    }

    [Fact]
    public async Task A_peer_that_does_not_read_has_90_s_or_30_s_while_others_wait()
    {
        await using var silent = await Greedy(1);
        await using var other = await Greedy(2);
        silent.Pass(31);
        Assert.True(silent.Connection.IsOpen);

        var waiting = WaitForRoom();
        silent.Pass(1);
        Assert.Equal(DisconnectReason.SlowReader, (await silent.Ended).Reason);
        await waiting.WithinLimit();
    }

    [Fact]
    public async Task A_sealer_that_waits_for_memory_goes_before_those_who_waited_longer()
    {
        var held = Enumerable.Range(1, 4).Select(number => Copies.Borrow(Hash(number), Block, PeerRank.Sealer)!).ToList();
        var (stranger, member, sealer) = (WaitForRoom(), WaitForRoom(PeerRank.Member), WaitForRoom(PeerRank.Sealer));
        Assert.False(sealer.IsCompleted);
        held[0].Return();
        await sealer.WithinLimit();
        Assert.False(stranger.IsCompleted || member.IsCompleted);
    }

    [Fact]   // at 64 KiB every 9 s, a peer would hold the block for more than an hour
    public async Task A_peer_that_reads_very_slowly_is_also_disconnected_while_others_wait()
    {
        await using var dripping = await Greedy(1);
        await using var other = await Greedy(2);
        var waiting = WaitForRoom();
        for (var drip = 0; drip < 3; drip++)
        {
            dripping.Pass(9);
            Assert.True(dripping.Connection.IsOpen);
            var sent = dripping.Connection.BytesSent;
            while (dripping.Connection.BytesSent == sent) await dripping.Peer.Read(16 * 1024);
            await dripping.Blocked();
        }

        dripping.Pass(9);
        Assert.Equal(DisconnectReason.SlowReader, (await dripping.Ended).Reason);
        await waiting.WithinLimit();
    }

    /// <summary>Connects a peer that is being sent a long block and does not read it.</summary>
    private async Task<SessionPair> Greedy(int number)
    {
        var pair = await SessionPair.Establish(_gateway, receiveBuffer: 4096);
        pair.Connection.Send(Copies.Borrow(Hash(number), Block)!);
        await pair.Blocked();
        return pair;
    }

    private Task WaitForRoom(PeerRank rank = PeerRank.Stranger) =>
        Copies.WaitForRoom(Block.Length, rank, key: null, CancellationToken.None);

    private static Hash256 Hash(int height) => new(ReferenceChain.Hash(height));
}
