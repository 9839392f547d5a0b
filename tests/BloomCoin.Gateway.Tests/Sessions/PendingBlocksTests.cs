using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Blocks;
using CsCheck;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>One GET_BLOCKS request, with different answers from the peer.</summary>
public sealed class PendingBlocksTests
{
    private const int Plenty = 1 << 20;

    [Fact]   // spec/wire-protocol 5: peers answer in the requested order, but the gateway does not rely on it
    public void Any_order_of_blocks_and_misses_completes_the_answer() => Gen.Int[1, 40].SelectMany(count =>
        Gen.Select(Gen.Shuffle(Enumerable.Range(0, count).ToArray()), Gen.Bool.Array[count])).Seeded().Sample((order, isFound) =>
    {
        var pending = new PendingBlocks(Request(order.Length), sent: 0);
        foreach (var number in order)
        {
            Assert.False(pending.IsComplete);
            Assert.True(isFound[number] ? pending.TryDeliver(Hash(number), Body(number)) : pending.TryMiss(Hash(number)));
        }

        Assert.True(pending.IsComplete);
        Assert.Equal(order.Where(number => isFound[number]).Select(Body), Answer(pending));
    });

    [Fact]
    public void Unrequested_and_duplicate_blocks_are_rejected()
    {
        var pending = new PendingBlocks(Request(2), sent: 0);
        Assert.False(pending.TryDeliver(Hash(2), Body(2)));
        Assert.False(pending.TryMiss(Hash(2)));
        Assert.True(pending.TryDeliver(Hash(0), Body(0)));
        Assert.False(pending.TryDeliver(Hash(0), Body(0)));
        Assert.False(pending.IsComplete);
    }

    [Fact]   // a repeated hash is answered with a repeated block
    public void A_hash_requested_twice_needs_two_blocks()
    {
        var pending = new PendingBlocks(BlockRequest.For([Hash(1), Hash(1)], Plenty), sent: 0);
        Assert.True(pending.TryDeliver(Hash(1), Body(1)));
        Assert.False(pending.IsComplete);
        Assert.True(pending.TryDeliver(Hash(1), Body(1)));
        Assert.Equal([Body(1), Body(1)], Answer(pending));
    }

    [Fact]   // BlockRequest.MaxBytes
    public void The_answer_is_complete_when_it_reaches_the_requested_bytes()
    {
        var pending = new PendingBlocks(Request(3) with { MaxBytes = 2 * (BlockBatch.PrefixLength + Body(0).Length) }, sent: 0);
        Assert.True(pending.TryDeliver(Hash(0), Body(0)));
        Assert.False(pending.IsComplete);
        Assert.True(pending.TryDeliver(Hash(1), Body(1)));
        Assert.True(pending.IsComplete);
    }

    [Fact]
    public async Task An_abandoned_request_returns_the_received_blocks_or_fails_without_any()
    {
        var some = new PendingBlocks(Request(2), sent: 0);
        some.TryDeliver(Hash(0), Body(0));
        some.Abandon("the connection ended");
        Assert.Equal([Body(0)], Answer(some));

        var none = new PendingBlocks(Request(2), sent: 0);
        none.TryMiss(Hash(0));
        none.Abandon("the connection ended");
        var failure = await Assert.ThrowsAsync<PeerUnavailableException>(() => none.Answer);
        Assert.Equal("the connection ended", failure.Message);
    }

    private static BlockRequest Request(int count) => BlockRequest.For([.. Enumerable.Range(0, count).Select(Hash)], Plenty);

    private static Hash256 Hash(int number) => new(Enumerable.Repeat((byte)number, Hash256.Length).ToArray());

    private static byte[] Body(int number) => [(byte)number, 2, 3];

    private static IEnumerable<byte[]> Answer(PendingBlocks pending) =>
        pending.Answer.GetAwaiter().GetResult().Split().Select(block => block.ToArray());
}
