using BloomCoin.Peering.Admission;
using CsCheck;

namespace BloomCoin.Peering.Tests.Admission;

/// <summary>internals/scenarios 24: at most 8 pending handshakes of one prefix.</summary>
public sealed class PendingHandshakesTests
{
    private readonly PendingHandshakes _pending = new();

    [Fact]
    public void One_network_may_have_eight_pending_handshakes_but_not_nine()
    {
        for (var count = 0; count < 8; count++)
        {
            Assert.True(_pending.Admits(1));
            _pending.Begin(1);
        }

        Assert.False(_pending.Admits(1));
        Assert.True(_pending.Admits(2));
        _pending.End(1);
        Assert.True(_pending.Admits(1));
    }

    [Fact]   // trusted peers
    public void Trusted_connections_are_not_limited()
    {
        for (var count = 0; count < 100; count++)
        {
            Assert.True(_pending.Admits(NetworkGroup.None));
            _pending.Begin(NetworkGroup.None);
        }

        Assert.Equal(100, _pending.Count);
    }

    [Fact]
    public void No_network_ever_exceeds_eight_and_ended_handshakes_leave_no_trace() =>
        Gen.Select(Gen.ULong[1, 5], Gen.Bool).Array[0, 200].Seeded().Sample(steps =>
        {
            var (pending, begun) = (new PendingHandshakes(), new List<ulong>());
            foreach (var (network, comes) in steps)
            {
                if (!comes && begun.Remove(network)) pending.End(network);
                if (!comes || !pending.Admits(network)) continue;
                pending.Begin(network);
                begun.Add(network);
                Assert.InRange(begun.Count(one => one == network), 1, PendingHandshakes.MaxPerNetwork);
            }

            Assert.Equal(begun.Count, pending.Count);
            begun.ForEach(pending.End);
            Assert.Equal(0, pending.Count);
        });
}
