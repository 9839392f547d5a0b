using BloomCoin.Gateway.Connections;

namespace BloomCoin.Gateway.Tests.Connections;

public sealed class FrameMemoryTests
{
    private const int MiB = 1024 * 1024;

    [Fact]
    public void An_array_above_the_largest_pooled_size_is_rounded_up_and_not_kept()
    {
        var first = FrameMemory.Rent((2 * MiB) + 1);
        FrameMemory.Return(first);
        Assert.Equal(4 * MiB, first.Length);
        Assert.NotSame(first, FrameMemory.Rent(4 * MiB));
    }
}
