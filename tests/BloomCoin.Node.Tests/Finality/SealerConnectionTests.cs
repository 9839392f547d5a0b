using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>Sealers find each other again, and notice another node with their key (spec/finality 3 and 4).</summary>
/// <remarks>SealerLinkTests and OutboundPeersTests of the gateway check how soon, on a fake clock.</remarks>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.Second)]
public sealed class SealerConnectionTests
{
    [Fact]
    public async Task A_connection_between_sealers_that_falls_silent_is_dialled_again()
    {
        await using var network = new RelayedNetwork(nodes: 2);
        await network.Start(network.All);
        await network.Pay(network.All);

        network.Links.Single().Silence();
        var (payment, _) = network.Rivals();
        Assert.True(await network.Submit(0, payment));   // the other node dials, and does not know that anything waits
        await network.AwaitFinal([0], payment);
    }

    [Fact]
    public async Task A_sealer_finds_the_other_through_a_seed_that_has_refused_it()
    {
        await using var network = new RelayedNetwork(nodes: 2);
        var link = network.Links.Single();
        link.RefusesUpTo = 2;
        var sealer = network.Files.Sealer(1, network.Stores[1], roundsPerSecond: 400);
        await network.Start(0);
        network[1] = await HostedNode.Start(sealer with
        {
            More = [.. sealer.More, "--Bloom:Gateway:AllowPrivateAddresses=true", $"--Bloom:Gateway:Seeds:0={link.Address}"],
        });

        await network.Pay(network.All);
    }

    [Fact]
    public async Task A_sealer_dials_all_sealers_in_its_address_book_however_few_peers_it_looks_for()
    {
        await using var network = new RelayedNetwork(nodes: 3, all => all with { Quorum = 3 });
        foreach (var number in network.All)
        {
            var sealer = network.Files.Sealer(number, network.Stores[number], roundsPerSecond: 400);
            network[number] = await HostedNode.Start(sealer with
            {
                More = [.. sealer.More, "--Bloom:Gateway:AllowPrivateAddresses=true", $"--Bloom:Gateway:MaxPeers={(number == 0 ? 1 : 0)}"],
            });
        }

        var book = ((HostedNode)network[0]).Services.GetRequiredService<IGrainFactory>().GetGrain<IAddressBookGrain>(IAddressBookGrain.Key);
        foreach (var other in network.All[1..])
        {
            var address = new IPEndPoint(IPAddress.Loopback, network[other].Ports.Gateway);
            await book.Good(address, (ulong)NodeServices.Blocks, isHeld: false);
            await book.Left(address);
        }

        await network.Pay(network.All);
    }

    [Fact]
    public async Task Of_two_nodes_with_one_key_the_later_one_stops_and_stays_so_when_they_lose_each_other()
    {
        const int Earlier = 0, Other = 1, Later = 2;
        await using var network = new RelayedNetwork(nodes: 3);
        await network.Begin(Earlier, Other);
        var second = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        await network.Pay(Earlier, Other);
        await Eventually.True("a later second has begun", () => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() > second);
        var settings = network.SettingsOf(Later);
        settings = settings with { More = [.. settings.More, $"--Bloom:Mining:KeyFile={network.Files.KeyPath(Earlier)}"] };
        network[Later] = await HostedNode.Start(settings);
        await network.AwaitReason(Later, "a node that had started earlier");
        await network.AwaitReason(Earlier, "Another node is connected with this node's key");
        await network.Pay(Earlier, Other);

        await network.Stop(Earlier);
        await network.Stop(Later);
        network[Later] = await HostedNode.Start(settings);
        var (payment, _) = network.Rivals();
        Assert.True(await network.Submit(Other, payment));
        await network.AwaitReason(Later, "a node that had started earlier");
        Assert.False(await network.IsFinal(Other, payment));

        await Bloom.GiveUpSilentNode(network[Later]);
        Assert.Equal(0, (await Bloom.Run(network[Later], "resume", "--yes")).Code);
        await network.AwaitFinal([Other, Later], payment);
    }
}
