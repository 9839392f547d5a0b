using System.Net;

namespace BloomCoin.Peering.Tests;

/// <summary>spec/networks 4: the networks that an operator trusts.</summary>
public sealed class TrustedNetworksTests
{
    [Theory]
    [InlineData("127.0.0.0/8,::1/128", "127.9.9.9", true)]
    [InlineData("127.0.0.0/8,::1/128", "::ffff:127.9.9.9", true)]   // as a dual-mode listener reports it
    [InlineData("127.0.0.0/8,::1/128", "::1", true)]
    [InlineData("127.0.0.0/8,::1/128", "::2", false)]
    [InlineData("127.0.0.0/8,::1/128", "10.0.0.1", false)]
    [InlineData(" 10.1.0.0/16 , 192.0.2.7/32 ", "192.0.2.7", true)]
    [InlineData("10.1.0.0/16,192.0.2.7/32", "::ffff:10.2.0.1", false)]
    [InlineData("::/0", "10.1.0.1", false)]
    [InlineData("192.0.2.7,::1", "192.0.2.7", true)]
    [InlineData("192.0.2.7,::1", "::2", false)]
    [InlineData("", "127.0.0.1", false)]
    public void An_address_is_trusted_if_a_network_of_the_list_contains_it(string networks, string address, bool isTrusted) =>
        Assert.Equal(isTrusted, TrustedNetworks.Parse(networks).Contains(IPAddress.Parse(address)));

    [Theory]
    [InlineData("10/8")]
    [InlineData("010.0.0.0/8")]   // .NET reads an octal number
    [InlineData("192.168.010.020")]
    [InlineData("10.0.0.0/33")]
    [InlineData("10.0.0.0/8;::1/128")]
    [InlineData("localhost/8")]
    public void Any_other_text_is_not_accepted(string networks) => Assert.False(TrustedNetworks.TryParse(networks, out _));

    [Theory]   // an IPv6 /64 has one score
    [InlineData("::1/128", "::/64", true)]
    [InlineData("2001:db8::/32", "2001:db8:1:2::/64", true)]
    [InlineData("2001:db8::/32", "2001:db9::/64", false)]
    public void A_network_overlaps_if_any_of_its_addresses_is_trusted(string networks, string other, bool overlaps) =>
        Assert.Equal(overlaps, TrustedNetworks.Parse(networks).Overlaps(IPNetwork.Parse(other)));

    [Fact]   // runs for every connection
    public void Checking_an_address_does_not_allocate()
    {
        var (trusted, address) = (TrustedNetworks.Loopback, IPAddress.Parse("::ffff:10.0.0.1"));
        trusted.Contains(address);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var time = 0; time < 1000; time++) trusted.Contains(address);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }
}
