using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>The view of the cluster that a gateway builds from the directory's answers and pushes.</summary>
public sealed class OtherGatewaysTests
{
    private readonly Guid _directory = Guid.NewGuid();
    private readonly OtherGateways _members = new();

    [Fact]   // an answer and a push can arrive in the wrong order
    public void An_older_view_does_not_replace_a_newer_one()
    {
        Assert.True(_members.Learn(View(_directory, 2, isSettled: true, 1, 2) with { Node = 2 }));
        Assert.False(_members.Learn(View(_directory, 1, isSettled: true, 1) with { Node = 1 }));
        Assert.Equal(2UL, _members.Nonce);
        Assert.True(_members.Holds(2));
        Assert.True(_members.Learn(View(_directory, 3, isSettled: true, 1)));
        Assert.False(_members.Holds(2));
    }

    [Fact]   // the directory's silo died, and not every gateway has registered at the new activation yet
    public void A_restarted_directory_removes_no_member_until_it_is_settled()
    {
        Assert.True(_members.Learn(View(_directory, 9, isSettled: true, 1, 2)));
        var anew = Guid.NewGuid();
        Assert.False(_members.Learn(View(anew, 1, isSettled: false, 1)));
        Assert.True(_members.Holds(2));
        Assert.True(_members.Addresses.Contains(Address(2)));
        Assert.True(_members.Learn(View(anew, 2, isSettled: false, 1, 3)));   // the same number of gateways as before
        Assert.True(_members.Holds(2));
        Assert.True(_members.Learn(View(anew, 3, isSettled: true, 1)));
        Assert.False(_members.Holds(2) || _members.Addresses.Contains(Address(2)));
    }

    [Fact]
    public void The_last_1024_addresses_that_led_to_this_node_are_remembered_whatever_the_view_says()
    {
        for (var host = 1; host <= OwnAddresses.MaxMet + 1; host++) _members.Addresses.Meet(Address(host));
        _members.Learn(View(_directory, 1, isSettled: true));
        Assert.False(_members.Addresses.Contains(Address(1)));
        Assert.True(_members.Addresses.Contains(Address(2)));
        Assert.True(_members.Addresses.Contains(Address(OwnAddresses.MaxMet + 1)));
        Assert.True(_members.Addresses.Contains(new IPEndPoint(Address(2).Address.MapToIPv6(), Address(2).Port)));
    }

    private static IPEndPoint Address(int number) => new(new IPAddress([10, 0, (byte)(number >> 8), (byte)number]), 8333);

    private static ClusterView View(Guid activation, long sequence, bool isSettled, params int[] gateways) => new(
        activation, sequence, isSettled, gateways.Length, [.. gateways.Select(gateway => (ulong)gateway)],
        [.. gateways.Select(gateway => Address(gateway).ToString())], 0, [], []);
}
