using BloomCoin.Gateway.Connections;

namespace BloomCoin.Gateway.Tests.Connections;

public sealed class FrameMemoryTests
{
    private const int MiB = 1024 * 1024;

    [Theory, InlineData(MiB / 2), InlineData(MiB), InlineData(2 * MiB)]
    public void An_array_is_no_larger_because_others_of_its_size_are_in_use(int length)
    {
        var rented = Enumerable.Range(0, 5).Select(_ => FrameMemory.Rent(length)).ToList();
        rented.ForEach(FrameMemory.Return);
        Assert.All(rented, bytes => Assert.Equal(length, bytes.Length));
    }

    [Fact]
    public void An_array_above_the_largest_pooled_size_is_rounded_up_and_not_kept()
    {
        var first = FrameMemory.Rent((2 * MiB) + 1);
        FrameMemory.Return(first);
        Assert.Equal(4 * MiB, first.Length);
        Assert.NotSame(first, FrameMemory.Rent(4 * MiB));
    }
}
