using System.Net;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Addresses;

/// <summary>ADDR and GET_ADDR between real gateways, grains and stores, and scripted peers.</summary>
public sealed class AddressExchangeTests
{
    /// <summary>The node dials nobody: the addresses of these tests are those of real machines.</summary>
    private static readonly GatewayOptions Options =
        new() { Trusted = "", Listen = "127.0.0.1:0", AllowPrivateAddresses = true, MaxPeers = 0 };

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    [Fact]   // internals/scenarios 22: the honest second peer gets an answer to each PING throughout
    [Trait("Needs", "Time")]
    public async Task An_ADDR_flood_at_two_gateways_adds_one_address_per_gateway_and_both_still_answer()
    {
        await using var cluster = await GatewayCluster.Start(Options, Options);
        await using var honest = await cluster.Witness();
        using var one = await ScriptedPeer.Establish(cluster.Gateways[0].EndPoint);
        using var other = await ScriptedPeer.Establish(cluster.Gateways[1].EndPoint);
        for (var message = 0; message < 25; message++)
        {
            var told = Wire.Addr(Now, Enumerable.Range(0, 1000).Select(index => $"{20 + message}.{index % 250}.{index / 250}.1:8333"));
            await one.Send(told);
            await other.Send(told);
        }

        await one.ExpectAnswerAmongOthers();
        await other.ExpectAnswerAmongOthers();
        await Eventually.True("an address is stored", async () => (await cluster.Book.GetStatistics()).New > 0);
        Assert.InRange((await cluster.Book.GetStatistics()).New, 1, 2);   // both gateways may have picked the same address
    }

    [Fact]   // internals/scenarios 22
    public async Task GET_ADDR_returns_known_addresses_once_per_connection()
    {
        await using var gateway = await Start(Options);
        await using var honest = await gateway.Witness();
        using var teller = await ScriptedPeer.Establish(gateway.EndPoint);
        await teller.Send(Wire.Addr(Now - TimeSpan.FromHours(1), "8.1.1.1:8333"));   // too old to be passed on unasked
        await Eventually.True("the address is stored", async () => (await gateway.Book.GetStatistics()).New == 1);

        using var asker = await ScriptedPeer.Establish(gateway.EndPoint);
        await asker.Send(Wire.GetAddr());
        Assert.Equal(["8.1.1.1:8333"], AddressesOf(await asker.Expect(MessageType.Addr)));
        await asker.Send(Wire.GetAddr());
        await asker.ExpectAnswerToPing();
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task An_outbound_peer_gets_one_GET_ADDR_and_only_this_nodes_own_address()
    {
        using var listener = new ScriptedListener();
        await using var gateway = await Start(new GatewayOptions
        {
            Listen = "127.0.0.1:0",
            AllowPrivateAddresses = true,
            MaxPeers = 0,
            Connect = [listener.EndPoint],
            ExternalAddress = "127.0.0.1:9999",
        });
        using var peer = await listener.Accept();
        await peer.Expect(MessageType.Version);
        await peer.Send(Wire.Version(), Wire.Verack());
        await peer.Expect(MessageType.Verack);
        await peer.Expect(MessageType.GetAddr);   // requests are sent before address announcements
        Assert.Equal(["127.0.0.1:9999"], AddressesOf(await peer.Expect(MessageType.Addr)));

        string[] told = [.. Enumerable.Range(0, 100).Select(index => $"{20 + index}.1.1.1:8333")];
        await peer.Send(Wire.Addr(Now, [.. told, "127.0.0.1:9999"]), Wire.GetAddr());
        await peer.ExpectAnswerToPing();
        await Eventually.True("the addresses of the answer are stored", async () => (await gateway.Book.GetStatistics()).New > 90);
        Assert.DoesNotContain((await gateway.Book.List(0, 1000)).Addresses, one => one.Address.Equals(IPEndPoint.Parse("127.0.0.1:9999")));
    }

    [Fact]   // internals/scenarios 6: the address book marks the address as the node's own
    [Trait("Needs", "Time")]
    public async Task A_node_ignores_its_own_address_in_an_ADDR()
    {
        await using var gateway = await Start(Options);
        using var peer = await ScriptedPeer.Establish(gateway.EndPoint);
        await peer.Send(Wire.Addr(Now, gateway.EndPoint.ToString()));
        await peer.ExpectAnswerToPing();
        using var other = await ScriptedPeer.Establish(gateway.EndPoint);
        await other.Send(Wire.Addr(Now, "8.1.1.1:8333"));
        await Eventually.True("the address is stored", async () => (await gateway.Book.GetStatistics()).New > 0);
        Assert.Equal(IPEndPoint.Parse("8.1.1.1:8333"), Assert.Single((await gateway.Book.List(0, 10)).Addresses).Address);
    }

    private static Task<GatewayCluster> Start(GatewayOptions options) => GatewayCluster.Start(Chain.ChainParameters.Mainnet, options, new GossipOptions());

    private static string[] AddressesOf(byte[] payload)
    {
        Assert.True(AddrMessage.TryRead(payload, out var message, out _));
        var addresses = new List<string>();
        foreach (var entry in message.Addresses) addresses.Add(entry.Address.ToString());
        return [.. addresses];
    }
}
