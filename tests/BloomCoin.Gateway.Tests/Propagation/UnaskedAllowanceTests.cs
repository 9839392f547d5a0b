using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>
/// spec/wire-protocol 6.3, unsolicited blocks: 10 a minute per peer, and a memory limit for long ones that no peer can exhaust for the others.
/// </summary>
public sealed class UnaskedAllowanceTests : IDisposable
{
    private const int Mebibyte = 1 << 20;

    private readonly SessionContext _gateway = new();

    public void Dispose() => _gateway.Dispose();

    [Fact]
    public async Task Ten_blocks_are_accepted_at_once_and_one_more_every_six_seconds()
    {
        await using var peer = await SessionPair.Establish(_gateway);
        for (var i = 0; i < 10; i++) Assert.True(Arrives(peer));
        Assert.False(Arrives(peer));

        _gateway.Time.Advance(TimeSpan.FromSeconds(6));
        Assert.True(Arrives(peer));
        Assert.False(Arrives(peer));
    }

    [Fact]
    public async Task A_long_frame_that_arrives_in_pieces_counts_once()
    {
        await using var peer = await SessionPair.Establish(_gateway);
        for (var piece = 1; piece < 1000; piece++) Assert.True(Holds(peer, piece * 1000));
        peer.Blocks.Incoming.Release();
        for (var i = 0; i < 9; i++) Assert.True(Arrives(peer));
        Assert.False(Arrives(peer));
    }

    [Fact]   // an announced length alone reserves no memory
    public async Task The_whole_buffer_is_reserved_and_released_once()
    {
        await using var peer = await SessionPair.Establish(_gateway);
        Assert.True(Holds(peer, HeaderLayout.Size));
        Assert.Equal(0, _gateway.Context.Capacity.IncomingBlocks.Bytes);
        Assert.True(Holds(peer, 5 * Mebibyte));
        Assert.Equal((8 * Mebibyte) - ReceiveBuffer.Counted, _gateway.Context.Capacity.IncomingBlocks.Bytes);
        peer.Blocks.Incoming.Release();
        peer.Blocks.Incoming.Release();
        Assert.Equal(0, _gateway.Context.Capacity.IncomingBlocks.Bytes);
    }

    [Fact]
    public async Task Over_64_MiB_the_longest_block_is_evicted_and_never_one_within_its_share()
    {
        var peers = new SessionPair[5];
        for (var i = 0; i < peers.Length; i++) peers[i] = await SessionPair.Establish(_gateway);
        Assert.True(Holds(peers[0], 31 * Mebibyte));
        Assert.True(Holds(peers[1], 15 * Mebibyte));
        Assert.True(Holds(peers[2], 15 * Mebibyte));
        Assert.True(Holds(peers[3], 2 * Mebibyte));   // buffers of 68 MiB: the longest block, that of the first peer, is evicted
        Assert.Equal((36 * Mebibyte) - (3 * ReceiveBuffer.Counted), _gateway.Context.Capacity.IncomingBlocks.Bytes);
        Assert.False(Holds(peers[0], 31 * Mebibyte + 1));
        Assert.False(Holds(peers[4], 31 * Mebibyte));   // refused, because it would be the longest block itself

        // A peer whose block was evicted may send another one.
        Assert.True(Holds(peers[0], Mebibyte));
        Assert.True(Holds(peers[3], 4 * Mebibyte));
        foreach (var peer in peers) await peer.DisposeAsync();
        Assert.Equal(0, _gateway.Context.Capacity.IncomingBlocks.Bytes);
    }

    [Fact]   // spec/networks 4.1
    public async Task A_trusted_peers_block_always_has_room_and_takes_it_from_others()
    {
        using var gateway = new SessionContext(trusted: TrustedNetworks.Parse("127.0.0.1/32"));
        var friends = new SessionPair[3];
        for (var i = 0; i < friends.Length; i++) friends[i] = await SessionPair.Establish(gateway);
        await using var stranger = await SessionPair.Establish(gateway, from: "127.9.0.1");
        Assert.True(Holds(stranger, 2 * Mebibyte));
        Assert.True(Holds(friends[0], 31 * Mebibyte));
        Assert.True(Holds(friends[1], 31 * Mebibyte));
        Assert.True(Holds(friends[2], 31 * Mebibyte));   // over the limit of 64 MiB
        Assert.False(Holds(stranger, 2 * Mebibyte));
        Assert.All(friends, friend => Assert.True(Holds(friend, 32 * Mebibyte)));

        foreach (var friend in friends) await friend.DisposeAsync();
        Assert.Equal(0, gateway.Context.Capacity.IncomingBlocks.Bytes);
    }

    [Fact]   // spec/wire-protocol 5: the header of a dropped block serves as its announcement
    public async Task A_dropped_block_still_counts_as_an_announcement()
    {
        await using var peer = await SessionPair.Establish(_gateway);
        for (var height = 1; height <= 11; height++) await peer.Peer.Send(Wire.Block(ReferenceChain.Block(height)));
        await peer.Peer.ExpectAnswerToPing();
        Assert.Equal(10, _gateway.Chain.Offers.Count);
        Assert.Equal(new Hash256(ReferenceChain.Hash(11)), peer.Blocks.Announced);
    }

    [Fact]   // 17 MiB take a buffer of 32 MiB
    public async Task The_buffers_of_arriving_blocks_stay_within_the_bound()
    {
        await using var gateway = new SessionContext();
        for (var height = 1; height <= 3; height++)
        {
            var pair = await SessionPair.Establish(gateway);
            await pair.Peer.Send(Wire.Header(MessageType.Block, 32 * Mebibyte), ReferenceChain.Headers(height, 1));
            await pair.Peer.Send(new byte[17 * Mebibyte]);
            await Eventually.True("the bytes have arrived", () => pair.Connection.BytesReceived > 17 * Mebibyte);
        }

        await Eventually.True(
            "the bound holds", () => gateway.Pairs.Sum(pair => pair.Connection.BufferedCapacity) <= Bounds.IncomingBlocks + Mebibyte);
        Assert.InRange(FrameMemory.SizeFor(FrameHeader.Size + Constants.MaxBlockLength), 32 * Mebibyte, 33 * Mebibyte);
    }

    [Fact]   // over sockets: three peers each send 30 MiB of a block and then stop
    public async Task An_evicted_block_releases_its_memory_at_once_and_counts_as_an_announcement()
    {
        var peers = new SessionPair[3];
        for (var i = 0; i < peers.Length; i++)
        {
            peers[i] = await SessionPair.Establish(_gateway);
            await peers[i].Peer.Send(Wire.Header(MessageType.Block, 32 * Mebibyte), ReferenceChain.Headers(i + 1, 1));
            await peers[i].Peer.Send(new byte[30 * Mebibyte]);
        }

        await Eventually.True(
            "one block is evicted", () => peers.Count(peer => peer.Connection.BufferedCapacity > ReceiveBuffer.Ahead) == 2);
        var evicted = peers.Single(peer => peer.Connection.BufferedCapacity <= ReceiveBuffer.Ahead);
        var hash = new Hash256(ReferenceChain.Hash(Array.IndexOf(peers, evicted) + 1));
        await Eventually.Passes(() => Assert.Equal(hash, evicted.Blocks.Announced));
        Assert.All(peers, peer => Assert.True(peer.Connection.IsOpen));

        await using var honest = await SessionPair.Establish(_gateway);
        await honest.Peer.Send(Wire.Block(ReferenceChain.Block(7)));
        await honest.Peer.ExpectAnswerToPing();
        Assert.Single(_gateway.Chain.Offers);
        foreach (var peer in peers) await peer.DisposeAsync();
    }

    private static bool Arrives(SessionPair peer)
    {
        var taken = peer.Blocks.Incoming.Admits();
        peer.Blocks.Incoming.Release();
        return taken;
    }

    /// <summary>Reports whether the gateway continues to buffer a block of 32 MiB when this many bytes have arrived.</summary>
    private static bool Holds(SessionPair peer, int arrived) => peer.Blocks.Incoming.Buffers(32 * Mebibyte, new byte[arrived]);
}
