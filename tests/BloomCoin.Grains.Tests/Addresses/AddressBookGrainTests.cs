using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Peers;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Grains.Tests.Addresses;

[Trait("Needs", "Time")]
public sealed class AddressBookGrainTests
{
    private static readonly AddressQuery Any = new(1, [], []);

    [Fact]   // internals/scenarios 22: all gateways share one address book
    public async Task A_flood_of_one_network_fills_at_most_64_buckets_whichever_gateways_it_comes_through()
    {
        await using var cluster = await Start();
        for (var batch = 0; batch < 20; batch++)
            await Add(cluster, $"9.9.{batch}.1", Enumerable.Range(batch * 1000, 1000).Select(index => $"{20 + (index / 256 % 200)}.{index % 256}.1.1:8333"));

        Assert.InRange((await cluster.Book.GetStatistics()).New, 1000, 64 * 64);
    }

    [Fact]   // internals/scenarios 25: addresses survive a crash
    public async Task What_was_learnt_two_seconds_ago_survives_a_kill()
    {
        await using var cluster = await Start();
        Assert.InRange(await Add(cluster, "9.9.9.9", Enumerable.Range(0, 1000).Select(index => $"{20 + (index / 256)}.{index % 256}.1.1:8333")), 500, 1000);
        var learnt = await cluster.Book.GetStatistics();
        cluster.Time.Advance(TimeSpan.FromSeconds(2));
        await Eventually.Passes(async () => Assert.Equal(learnt.New, (await ReadStored(cluster)).Count));

        await cluster.Kill(cluster.Silo);
        await cluster.Restart();
        Assert.Equal(learnt, await cluster.Book.GetStatistics());
    }

    [Fact]   // spec/wire-protocol 8.3: the last good outbound peers survive a crash, not only a clean stop
    public async Task An_outbound_peer_that_was_worth_keeping_is_an_anchor_at_once_and_after_a_kill()
    {
        await using var cluster = await Start();
        string[] peers = ["8.1.1.1:8333", "8.2.1.1:8333", "8.3.1.1:8333"];
        await Add(cluster, "9.9.9.9", peers);
        foreach (var peer in peers)
        {
            await cluster.Book.Good(IPEndPoint.Parse(peer), 7, isHeld: true);
            cluster.Time.Advance(TimeSpan.FromMinutes(1));
        }

        await cluster.Kill(cluster.Silo);
        await cluster.Restart();
        Assert.Equal([IPEndPoint.Parse(peers[2]), IPEndPoint.Parse(peers[1])], await cluster.Book.SelectAnchors(2));
        Assert.Equal(3, (await cluster.Book.GetStatistics()).Tried);
    }

    [Fact]   // spec/wire-protocol 7.1: addresses with a higher score are dialled more often
    public async Task An_address_that_has_earned_a_ban_is_not_picked_until_it_is_forgiven()
    {
        await using var cluster = await Start();
        var peer = IPEndPoint.Parse("8.1.1.1:8333");
        await Add(cluster, "9.9.9.9", ["8.1.1.1:8333"]);
        await cluster.Book.AsReference<IScoreFeed>().Add([("8.1.1.1", 0.05, cluster.Time.GetUtcNow())]);
        await Eventually.Passes(async () =>   // the report is a one-way call, which a later call can overtake
        {
            await cluster.Book.Left(peer);   // ends the reservation of an earlier try
            Assert.Empty(await cluster.Book.Select(Any));
        });

        cluster.Time.Advance(TimeSpan.FromHours(1));   // the score recovers to 0.15
        Assert.Equal([peer], await cluster.Book.Select(Any));
    }

    [Fact]
    public async Task A_store_that_fails_costs_no_address()
    {
        await using var cluster = await Start();
        cluster.Addresses.IsDown = true;
        await cluster.Book.Good(IPEndPoint.Parse("8.1.1.1:8333"), 1, isHeld: true);
        Assert.Empty(await ReadStored(cluster));
        cluster.Addresses.IsDown = false;
        await cluster.Stop(cluster.Silos.Single());
        await cluster.Restart();
        Assert.Equal(1, (await cluster.Book.GetStatistics()).Tried);
    }

    [Fact]
    public async Task A_gateway_is_given_no_address_that_it_has_or_whose_network_it_has()
    {
        await using var cluster = await Start();
        await Add(cluster, "9.9.9.9", "8.1.1.1:8333", "8.1.2.2:8333", "8.2.1.1:8333", "8.3.1.1:8333");
        var query = new AddressQuery(10, [Peering.Admission.NetworkGroup.Of(IPAddress.Parse("8.1.9.9"), Peering.TrustedNetworks.None)], [IPEndPoint.Parse("8.2.1.1:8333")]);
        Assert.Equal([IPEndPoint.Parse("8.3.1.1:8333")], await cluster.Book.Select(query));
        await cluster.Book.Left(IPEndPoint.Parse("8.3.1.1:8333"));
        Assert.Equal(IPEndPoint.Parse("8.3.1.1:8333"), await cluster.Book.SelectForTest(query));
    }

    [Fact]   // spec/wire-protocol 9: one logical node over several gateways
    public async Task Two_gateways_are_not_given_the_same_address_until_it_is_free_again()
    {
        await using var cluster = await Start();
        var address = IPEndPoint.Parse("8.1.1.1:8333");
        await Add(cluster, "9.9.9.9", "8.1.1.1:8333");
        Assert.Equal([address], await cluster.Book.Select(Any));
        Assert.Empty(await cluster.Book.Select(Any));

        await cluster.Book.Good(address, 1, isHeld: true);
        Assert.Empty(await cluster.Book.SelectAnchors(2));
        await cluster.Book.Left(address);
        Assert.Equal([address], await cluster.Book.SelectAnchors(2));
        Assert.Empty(await cluster.Book.Select(Any));
        await cluster.Book.Good(address, 1, isHeld: true);
        cluster.Time.Advance(AddressReservations.Duration);   // the gateway that reserved the address has died
        Assert.Equal([address], await cluster.Book.Select(Any));
    }

    [Fact]   // spec/wire-protocol 8.3: one outbound peer per network, over all gateways
    public async Task A_network_that_another_gateway_has_a_peer_of_is_given_out_to_keep_only_when_no_other_is_left()
    {
        await using var cluster = await Start();
        await Add(cluster, "9.9.9.9", "8.1.1.1:8333");
        await cluster.Book.Select(Any with { IsToKeep = true });
        var connected = Peering.Admission.NetworkGroup.Of(IPAddress.Parse("8.3.9.9"), Peering.TrustedNetworks.None);
        var query = new AddressQuery(10, [], [], IsToKeep: true) { OtherGroups = [connected] };

        await Add(cluster, "9.9.9.9", "8.1.2.2:8333", "8.3.3.3:8333", "8.2.1.1:8333");
        Assert.Equal([IPEndPoint.Parse("8.2.1.1:8333")], await cluster.Book.Select(query));
        Assert.Equal(2, (await cluster.Book.Select(query)).Length);
    }

    [Fact]
    public async Task An_own_address_is_not_dialled_and_a_dead_one_seldom()
    {
        await using var cluster = await Start();
        await Add(cluster, "9.9.9.9", "8.1.1.1:8333", "8.2.1.1:8333");
        await cluster.Book.MarkOwn(IPEndPoint.Parse("8.1.1.1:8333"));
        await cluster.Book.Trying(IPEndPoint.Parse("8.2.1.1:8333"));
        await cluster.Book.Failed(IPEndPoint.Parse("8.2.1.1:8333"));
        var page = await cluster.Book.List(0, 100);
        var dead = Assert.Single(page.Addresses);
        Assert.Equal((1, 1), (page.Book.New, dead.Failures));
        Assert.NotNull(dead.LastTry);
        Assert.Null(dead.LastSuccess);
    }

    [Theory, InlineData(false, 0), InlineData(true, 1)]
    public async Task Private_addresses_are_for_networks_of_development(bool allowPrivate, int added)
    {
        await using var cluster = await Start(allowPrivate);
        Assert.Equal(added, await Add(cluster, "127.0.0.1", "127.0.0.1:8333"));
    }

    [Fact]   // spec/wire-protocol 2
    public async Task A_sample_is_what_ADDR_carries()
    {
        await using var cluster = await Start();
        await Add(cluster, "9.9.9.9", "8.1.1.1:8333");
        var entries = new ItemList<AddressEntry, AddressEntry>(await cluster.Book.Sample());
        Assert.Equal(1, entries.Count);
        Assert.Equal("8.1.1.1:8333", entries[0].Address.ToString());
        Assert.Equal(NodeServices.Blocks, entries[0].Services);
    }

    [Fact]
    public async Task A_question_out_of_range_is_a_bug_of_the_caller()
    {
        await using var cluster = await Start();
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.Book.Select(Any with { Count = 101 }));
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.Book.List(0, 1001));
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.Book.List(-1, 10));
    }

    private static Task<ChainCluster> Start(bool allowPrivate = false) =>
        ChainCluster.StartWith(services => services.AddSingleton(new AddressBookSettings(allowPrivate)));

    private static Task<IReadOnlyList<KnownAddress>> ReadStored(ChainCluster cluster) =>
        cluster.Storage.Addresses.ReadAddresses(after: null, 100_000);

    private static Task<int> Add(ChainCluster cluster, string source, params IEnumerable<string> addresses) =>
        cluster.Book.Add(new AddressBatch(IPAddress.Parse(source), Wire.Entries(cluster.Time.GetUtcNow(), addresses).Bytes.ToArray()));
}
