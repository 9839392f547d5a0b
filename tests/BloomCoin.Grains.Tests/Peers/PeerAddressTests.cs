using System.Net;
using BloomCoin.Abstractions;

namespace BloomCoin.Grains.Tests.Peers;

/// <summary>The keys of the grains of a peer and of its address.</summary>
public sealed class PeerAddressTests
{
    [Theory, InlineData("127.0.0.1:8333", "peer:127.0.0.1:8333"), InlineData("[::ffff:10.0.0.1]:1", "peer:10.0.0.1:1"), InlineData("[2001:db8::1]:2", "peer:[2001:db8::1]:2")]
    public void An_address_has_one_key_however_it_is_written(string endpoint, string key)
    {
        Assert.Equal(key, PeerAddress.KeyOf(IPEndPoint.Parse(endpoint)));
        Assert.Equal(key["peer:".Length..], PeerAddress.Display(key));
    }

    [Fact]   // an IPv4 address mapped into IPv6 is the same account
    public void An_account_is_an_IPv4_address_or_an_IPv6_64_prefix()
    {
        Assert.Equal("203.0.113.7", PeerAddress.AccountOf(IPAddress.Parse("::ffff:203.0.113.7")));
        Assert.Equal("2001:db8:1:2::/64", PeerAddress.AccountOf(IPAddress.Parse("2001:db8:1:2:3:4:5:6")));
    }

    [Theory]
    [InlineData("203.0.113.7", "203.0.113.7")]
    [InlineData("203.0.113.7:8333", "203.0.113.7")]
    [InlineData("[2001:db8::1]:8333", "2001:db8::/64")]
    [InlineData("2001:db8::1", "2001:db8::/64")]
    [InlineData("2001:db8:0:1::/64", "2001:db8:0:1::/64")]
    [InlineData("203.0.113.0/64", null)]
    [InlineData("12", null)]
    [InlineData("192.168.010.020", null)]   // .NET reads octal numbers
    [InlineData("192.168.010.020:8333", null)]
    [InlineData("seed.example.org", null)]
    [InlineData("", null)]
    public void An_account_is_parsed_from_an_address_with_or_without_port(string text, string? account)
    {
        Assert.Equal(account is not null, PeerAddress.TryParseAccount(text, out var read));
        Assert.Equal(account, read);
    }
}
