using BloomCoin.Chain;

namespace BloomCoin.Peering.Tests.Limits;

/// <summary>spec/wire-protocol 6.4 and spec/networks 4.</summary>
public sealed class PeerRankTests
{
    [Fact]
    public void An_inbound_member_goes_before_a_dialled_stranger() =>
        Assert.True(PeerRanks.Of(KeyRole.Member, false, isOutbound: false) < PeerRanks.Of(KeyRole.Stranger, false, isOutbound: true));

    [Theory]
    [InlineData(KeyRole.Sealer, false, false, true, true, 0)]
    [InlineData(KeyRole.Stranger, true, false, true, true, 1)]
    [InlineData(KeyRole.Member, true, false, true, true, 1)]
    [InlineData(KeyRole.Member, false, true, false, true, 1)]
    [InlineData(KeyRole.Stranger, false, true, false, false, 1)]
    [InlineData(KeyRole.Stranger, false, false, false, false, 2)]
    public void Privileges_follow_from_the_rank(KeyRole role, bool trustedAddress, bool outbound, bool merges, bool isTrusted, int tier)
    {
        var rank = PeerRanks.Of(role, trustedAddress, outbound);
        Assert.Equal((merges, isTrusted, tier), (rank.MergesPhases(), rank.IsTrusted(), rank.Tier()));
    }
}
