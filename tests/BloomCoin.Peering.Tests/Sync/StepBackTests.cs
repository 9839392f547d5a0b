using BloomCoin.Peering.Sync;
using CsCheck;

namespace BloomCoin.Peering.Tests.Sync;

/// <summary>spec/wire-protocol 5.1: if headers do not connect, the next request starts 1, 2, 4, ... heights further down.</summary>
public sealed class StepBackTests
{
    [Fact]
    public void The_steps_are_1_2_4_and_so_on()
    {
        var (start, step) = (1000, 1);
        var visited = new List<int>();
        for (var i = 0; i < 5; i++) visited.Add(start = StepBack.From(start, ref step));
        Assert.Equal([999, 997, 993, 985, 969], visited);
    }

    // The longest step is 2^20, so it takes at most about two thousand requests.
    [Fact]
    public void Every_start_leads_to_height_1() => Gen.Int[1, int.MaxValue].Seeded().Sample(from =>
    {
        var (start, step) = (from, 1);
        for (var i = 0; i < 2100; i++)
        {
            var next = StepBack.From(start, ref step);
            Assert.True(next < start || next == 1);
            Assert.InRange(step, 2, 1 << 20);
            start = next;
        }

        Assert.Equal(1, start);
    });

    // A fork of depth d is found with at most log2(d) + 2 requests.
    [Fact]
    public void A_short_fork_takes_few_requests() => Gen.Int[1, 100_000].Seeded().Sample(depth =>
    {
        var (start, step, questions) = (1_000_001, 1, 0);
        for (; start > 1_000_001 - depth; questions++) start = StepBack.From(start, ref step);
        Assert.InRange(questions, 1, Math.Log2(depth) + 2);
    });
}
