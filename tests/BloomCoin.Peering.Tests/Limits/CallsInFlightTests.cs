using BloomCoin.Chain;
using BloomCoin.Peering.Limits;

namespace BloomCoin.Peering.Tests.Limits;

public sealed class CallsInFlightTests
{
    private const int Pool = 1000, Reserved = 3;

    private static readonly Party Flooder = Party.Of(PeerRank.Sealer, DoubleSha256.Of("flooder"u8));
    private static readonly Party Other = Party.Of(PeerRank.Sealer, DoubleSha256.Of("other"u8));

    private readonly CallsInFlight _calls = new(Pool, Reserved);

    [Fact]
    public void A_flood_from_many_threads_stays_within_the_pool_and_leaves_another_key_its_share()
    {
        Assert.Equal(Pool, Flood(Flooder));
        Assert.Equal(Reserved, Flood(Other));
    }

    [Fact]
    public void A_call_that_ends_makes_room_for_one_more()
    {
        Flood(Flooder);
        _calls.End(Flooder);
        Assert.Equal(1, Flood(Flooder));
    }

    private int Flood(Party party) => ParallelEnumerable.Range(0, 2 * Pool).Count(_ => _calls.TryBegin(party));
}
