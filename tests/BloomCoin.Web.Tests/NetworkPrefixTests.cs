using BloomCoin.Web.Facts;

namespace BloomCoin.Web.Tests;

public sealed class NetworkPrefixTests
{
    // IPv4: 4 << 32 | 16 bits << 16. IPv6: 6 << 32 | 32 bits. An unknown encoding is shown as a number.
    [Theory]
    [InlineData(0, "trusted")]
    [InlineData(0x4_CB00_0000, "203.0.0.0/16")]
    [InlineData(0x4_0000_0000, "0.0.0.0/16")]
    [InlineData(0x4_FFFF_0000, "255.255.0.0/16")]
    [InlineData(0x6_2001_0DB8, "2001:db8::/32")]
    [InlineData(0x6_FFFF_FFFF, "ffff:ffff::/32")]
    [InlineData(0x6_0000_0000, "::/32")]
    [InlineData(0x4_CB00_0001, "0x4cb000001")]
    [InlineData(0x5_0000_0000, "0x500000000")]
    [InlineData(7, "0x7")]
    public void An_encoded_network_is_shown_as_its_prefix(ulong key, string prefix) => Assert.Equal(prefix, NetworkPrefix.Format(key));
}
