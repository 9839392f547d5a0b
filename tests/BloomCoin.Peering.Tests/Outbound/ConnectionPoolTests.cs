using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Tests.Outbound;

public sealed class ConnectionPoolTests
{
    private readonly ConnectionPool _pool = new(size: 3);

    [Fact]
    public void It_grows_while_the_sync_keeps_waiting_and_up_to_its_size()
    {
        bool[] waits = [true, false, true, true, true, false];
        Assert.Equal([0, 0, 0, 1, 1, 0], waits.Select(wait => _pool.Next([], isSyncing: true, wait).Count(step => step.Action == OutboundAction.Dial)).ToList());
        Assert.All(waits, wait => Assert.Empty(_pool.Next([Unused(1), Unused(2), Unused(3)], isSyncing: true, wait)));
    }

    [Fact]
    public void The_least_recently_used_connection_is_closed_first_and_all_of_them_after_the_sync()
    {
        OutboundConnection[] all = [Unused(40), Unused(50), Unused(1), Unused(60) with { Kind = OutboundKind.Chosen }];
        Assert.Equal([new OutboundStep(OutboundAction.Drop, all[1])], _pool.Next(all, isSyncing: true, waitsForPeers: false));
        Assert.Equal(all[..3], _pool.Next(all, isSyncing: false, waitsForPeers: false).Select(step => step.Connection));
    }

    private static OutboundConnection Unused(ushort seconds) =>
        new(new NetworkAddress(1, seconds), OutboundKind.Pooled, TimeSpan.FromHours(1), null, TimeSpan.FromSeconds(seconds));
}
