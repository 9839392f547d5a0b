using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Gateway.Tests.Outbound;

/// <summary>Peer discovery with real gateways, grains, stores and sockets.</summary>
public sealed class DiscoveryTests
{
    private static readonly OutboundPace Unhurried = new(TimeSpan.FromHours(1)) { FeelerEvery = TimeSpan.FromHours(1), AskWhileLacking = TimeSpan.FromHours(1) };

    private static readonly OutboundSettings Hurried = new()
    {
        Beat = TimeSpan.FromMilliseconds(50),
        Pace = Unhurried,
        WorthKeepingAfter = TimeSpan.Zero,
    };

    private readonly StoppedClock _time = new();

    private DateTimeOffset Now => _time.GetUtcNow();

    [Fact]
    public async Task A_node_dials_its_seed_and_then_the_addresses_that_the_seed_returns()
    {
        using var seed = new ScriptedListener();
        using var first = new ScriptedListener();
        using var second = new ScriptedListener();
        await using var gateway = await Start(Options([seed.EndPoint]));

        using var asked = await _time.RunUntil(seed.AcceptAndEstablish());
        await asked.Send(Wire.Addr(Now, first.EndPoint, second.EndPoint));
        var both = await _time.RunUntil(Task.WhenAll(first.AcceptAndEstablish(), second.AcceptAndEstablish()));
        using ScriptedPeer one = both[0], other = both[1];
        await _time.RunUntil("all three peers are tried", async () => (await gateway.Book.GetStatistics()).Tried == 3);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_sync_that_its_peer_limits_gets_its_blocks_over_another_connection_and_closes_it()
    {
        using var seed = new ScriptedListener();
        await using var source = await GatewayCluster.Start(height: 500, time: _time);
        await using var node = await Start(new GatewayOptions { Listen = "127.0.0.1:0", AllowPrivateAddresses = true, MaxPeers = 1, Seeds = [seed.EndPoint] });
        using var chosen = await _time.RunUntil(seed.AcceptAndEstablish());
        await chosen.Send(Wire.Addr(Now, $"{source.EndPoint}"));

        var chain = new ServedChain(Enumerable.Range(0, 501).Select(height => ReferenceChain.Batch(height, 1).Split()[0].ToArray()));
        var synced = new TaskCompletionSource();
        _time.ExpectsLateAnswers = true;
        await using var slow = await ChainPeer.Connect(new PeerScript(IPAddress.Parse("127.5.0.1"), chain) { BeforeBlock = _ => synced.Task }, node.EndPoint.Port);
        try
        {
            await _time.RunUntil("the node has all blocks", async () => (await node.Chain.GetTip()).Height == 500);
            await _time.RunUntil("it keeps no connection of the pool", () => !source.Sessions.All.Any());
        }
        finally
        {
            synced.SetResult();
        }
    }

    [Fact]   // spec/networks 1.1
    [Trait("Needs", "Time")]
    public async Task A_node_dials_the_seeds_in_the_definition_of_its_network()
    {
        using var seed = new ScriptedListener();
        var network = ChainParameters.Sealed(NetworkDefinition.Devnet with { Seeds = [seed.EndPoint] });
        await using var gateway = await GatewayCluster.Start(network, Options([]), new GossipOptions(), outbound: Hurried, time: _time);
        using var asked = await _time.RunUntil(seed.AcceptAndEstablish());
    }

    [Theory, InlineData(true), InlineData(false)]
    [Trait("Needs", "Time")]
    public async Task A_node_is_found_through_the_seed_at_its_external_address_or_else_where_it_listens(bool hasExternal)
    {
        await using var seed = await Start(Options([]));
        var address = ReservedPorts.TakeEndPoint("127.2.0.1");
        await using var known = await Start(Options([seed.EndPoint.ToString()], listen: address, external: hasExternal ? address : null));
        await _time.RunUntil(
            "the seed has the node's address", async () => await seed.Book.GetStatistics() is { New: 1 } or { Tried: 1 });

        await using var finder = await Start(Options([seed.EndPoint.ToString()]));
        await _time.RunUntil(
            "the node is found",
            () => finder.Sessions.AllEstablished.Any(session => session.Key == PeerAddress.KeyOf(IPEndPoint.Parse(address))));
    }

    [Fact]   // spec/wire-protocol 8.3: one outbound peer per network
    [Trait("Needs", "Time")]
    public async Task A_node_chooses_its_outbound_peers_from_different_networks()
    {
        using var seed = new ScriptedListener("127.1.0.1");
        using var sameNetwork = new ScriptedListener("127.1.0.2");
        using var second = new ScriptedListener("127.2.0.1");
        using var third = new ScriptedListener("127.3.0.1");
        await using var gateway = await Start(Options([seed.EndPoint]));

        using var asked = await _time.RunUntil(seed.AcceptAndEstablish());
        await asked.Send(Wire.Addr(Now, sameNetwork.EndPoint, second.EndPoint, third.EndPoint));
        var both = await _time.RunUntil(Task.WhenAll(second.AcceptAndEstablish(), third.AcceptAndEstablish()));
        using ScriptedPeer one = both[0], other = both[1];
        Assert.Null((await Find(gateway, sameNetwork.EndPoint)).LastTry);
    }

    [Fact]   // internals/scenarios 25: after a restart, a node first dials the outbound peers that it had before
    [Trait("Needs", "Time")]
    public async Task After_a_kill_a_node_first_dials_its_last_good_peer()
    {
        using var good = new ScriptedListener();
        var first = await Start(Options([good.EndPoint], maxPeers: 1));
        using (var peer = await _time.RunUntil(good.AcceptAndEstablish()))
        {
            var closed = ReservedPorts.Take();
            await peer.Send(Wire.Addr(Now, Enumerable.Range(1, 30).Select(index => $"127.77.0.{index}:{closed}")));
            await _time.RunUntil(
                "the address book has saved the peer and its addresses",
                async () => (await first.KeptAddresses.ReadAddresses(after: null, 100)) is { Count: > 20 } kept
                    && kept.Any(one => one.LastHeld > 0));
        }

        await using var second = await first.Kill(Options([], maxPeers: 1), Hurried);
        using var again = await _time.RunUntil(good.AcceptAndEstablish());
        var known = (await second.Book.List(0, 100)).Addresses;
        Assert.InRange(known.Length, 21, 31);
        Assert.All(known.Where(one => one.Address.ToString() != good.EndPoint), one => Assert.Null(one.LastTry));
    }

    [Fact]   // delays of 1 s, 2 s and 4 s, each reduced at random by up to half
    [Trait("Needs", "Time")]
    public async Task The_delay_between_dials_grows_while_no_node_answers()
    {
        using var dead = new ScriptedListener();
        var began = _time.GetTimestamp();
        await using var gateway = await Start(Options([dead.EndPoint]));
        for (var attempt = 0; attempt < 4; attempt++)
        {
            using var peer = await _time.RunUntil(dead.Accept());   // closes the connection at once
        }

        Assert.InRange(_time.GetElapsedTime(began), TimeSpan.FromSeconds(0.5 + 1 + 2), TimeSpan.MaxValue);
        await Eventually.Passes(async () =>
            Assert.Equal((1, 0), ((await Find(gateway, dead.EndPoint)).Failures, (await gateway.Book.GetStatistics()).Tried)));
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_feeler_marks_an_address_as_tried_and_disconnects()
    {
        using var kept = new ScriptedListener();
        using var felt = new ScriptedListener();
        await using var gateway = await Start(Options([kept.EndPoint], maxPeers: 1), Hurried with { Pace = Unhurried with { FeelerEvery = TimeSpan.FromMilliseconds(100) } });
        using var peer = await _time.RunUntil(kept.AcceptAndEstablish());
        await peer.Send(Wire.Addr(Now, felt.EndPoint));

        using var feeler = await _time.RunUntil(felt.Accept());
        await feeler.Expect(MessageType.Version);
        await feeler.Send(Wire.Version(), Wire.Verack());
        Assert.EndsWith(felt.EndPoint, await gateway.Events.FirstToEnd(DisconnectReason.Feeler), StringComparison.Ordinal);
        await _time.RunUntil("the address is tried", async () => (await Find(gateway, felt.EndPoint)).IsTried);
        await Eventually.Passes(() => Assert.Single(gateway.Sessions.AllEstablished, session => session.Outbound));
        await peer.ExpectAnswerToPing();
    }

    [Fact]   // like Bitcoin Core's addr-fetch connections: a peer that cannot be kept may still know others
    [Trait("Needs", "Time")]
    public async Task A_second_node_of_one_network_is_only_asked_for_addresses()
    {
        using var seed = new ScriptedListener("127.1.0.1");
        using var sameNetwork = new ScriptedListener("127.1.0.2");
        using var other = new ScriptedListener("127.2.0.1");
        await using var gateway = await Start(
            Options([seed.EndPoint]), Hurried with { Pace = Unhurried with { AskWhileLacking = TimeSpan.FromMilliseconds(200) } });
        using var first = await _time.RunUntil(seed.AcceptAndEstablish());
        await first.Send(Wire.Addr(Now, sameNetwork.EndPoint));
        using var asked = await _time.RunUntil(sameNetwork.AcceptAndEstablish());
        await asked.Send(Wire.GetHeaders(0, 1), Wire.Addr(Now, other.EndPoint));
        await asked.Expect(MessageType.Headers);
        var next = other.AcceptAndEstablish();
        await _time.RunUntil(asked.ExpectClose());
        using var found = await _time.RunUntil(next);
        Assert.EndsWith(sameNetwork.EndPoint, await gateway.Events.FirstToEnd(DisconnectReason.ExchangeOver), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_node_with_MaxPeers_0_dials_nobody()
    {
        using var seed = new ScriptedListener();
        await using var gateway = await Start(Options([seed.EndPoint], maxPeers: 0));
        using var teller = await ScriptedPeer.Establish(gateway.EndPoint);
        await teller.Send(Wire.Addr(Now, seed.EndPoint));
        await Eventually.True("the address is stored", async () => (await gateway.Book.GetStatistics()).New == 1);
        var end = Now + (20 * Hurried.Beat);
        await _time.RunUntil("many beats have passed", () => Now >= end, Hurried.Beat);
        await teller.ExpectAnswerToPing();
        Assert.Null((await Find(gateway, seed.EndPoint)).LastTry);
    }

    private static GatewayOptions Options(
        IReadOnlyList<string> seeds, int maxPeers = 8, string listen = "127.0.0.1:0", string? external = null) => new()
        {
            Listen = listen,
            ExternalAddress = external,
            Seeds = seeds,
            MaxPeers = maxPeers,
            AllowPrivateAddresses = true,
            Trusted = "",
        };

    private Task<GatewayCluster> Start(GatewayOptions options, OutboundSettings? outbound = null) =>
        GatewayCluster.Start(ChainParameters.Mainnet, options, new GossipOptions(), outbound: outbound ?? Hurried, time: _time);

    private static async Task<AddressView> Find(GatewayCluster gateway, string address) =>
        Assert.Single((await gateway.Book.List(0, 1000)).Addresses, one => one.Address.Equals(IPEndPoint.Parse(address)));
}
