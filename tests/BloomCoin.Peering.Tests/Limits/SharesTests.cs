using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using CsCheck;

namespace BloomCoin.Peering.Tests.Limits;

public sealed class SharesTests
{
    private const int Pool = 20, Reserved = 3, Keys = 5;

    private static readonly Gen<Party> Parties = Gen.Select(
        Gen.Enum<PeerRank>(), Gen.Int[0, Keys], (rank, key) => Party.Of(rank, key == 0 ? null : DoubleSha256.Of([(byte)key])));

    [Fact]
    public void Whatever_others_take_and_release_a_party_can_have_its_share_and_all_stay_within_the_bound() =>
        Gen.Select(Parties, Gen.Int[-1, 10]).Array[0, 200].Seeded().Sample(steps =>
        {
            var shares = new Shares(Pool, Reserved);
            foreach (var (party, places) in steps)
            {
                if (places < 0) shares.Add(party, -shares.HeldBy(party));
                for (var place = 0; place < places && shares.HasRoom(party); place++) shares.Add(party, 1);
                Assert.True(shares.HasRoom(party) || shares.HeldBy(party) >= (party.Key is null ? Pool : Reserved));
            }

            Assert.InRange(steps.Select(step => step.Item1).Distinct().Sum(shares.HeldBy), 0, (3 * Pool) + (Keys * Reserved));
        });

    [Theory, InlineData(PeerRank.Outbound), InlineData(PeerRank.Stranger)]
    public void A_key_that_the_network_does_not_name_gets_no_share_of_its_own(PeerRank rank) =>
        Assert.Equal(Party.Of(rank, null), Party.Of(rank, DoubleSha256.Of("own"u8)));
}
