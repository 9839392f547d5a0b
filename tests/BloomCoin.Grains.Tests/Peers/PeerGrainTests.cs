using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core.Internal;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Storage;

namespace BloomCoin.Grains.Tests.Peers;

/// <summary>The grain of a peer: its record, its lifetime, and the requests that it passes to the gateway.</summary>
public sealed class PeerGrainTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private static readonly TestBranch Branch = TestBranch.FromGenesis().Extend(30, nonce: 1);

    private readonly ChainCluster _cluster = shared.Cluster;

    [Fact]
    public async Task What_a_peer_delivers_is_counted()
    {
        var (peer, grain) = await Connected("peer:counted");
        await grain.RequestHeaders(_cluster.SocketOf(peer), 1, 30);
        await grain.RequestBlocks(_cluster.SocketOf(peer), Abstractions.BlockRequest.For([.. Branch.Blocks.Skip(1).Take(5).Select(block => block.Hash)], 1 << 20));

        var state = await grain.GetState();
        Assert.Equal((30, 30L, 5L), (state.BestHeight, state.HeadersDelivered, state.BlocksDelivered));
        Assert.NotNull(state.Latency);
        Assert.Equal(peer.Connection, state.Connection!.Connection);
    }

    [Fact]   // spec/wire-protocol 7
    public async Task What_counts_for_or_against_a_peer_is_counted()
    {
        var (_, grain) = await Connected("peer:noted");
        await grain.Note(PeerEvent.SlowResponse, 1);
        await grain.Note(PeerEvent.SlowResponse, 2);
        await grain.Note(PeerEvent.ValidBlock, 1);
        await Eventually.Passes(async () =>
        {
            var state = await grain.GetState();
            Assert.Equal([1, 3, 0], new[] { PeerEvent.ValidBlock, PeerEvent.SlowResponse, PeerEvent.InvalidBlock }.Select(state.CountOf));
        });
    }

    [Fact]
    public async Task The_end_of_a_connection_is_remembered()
    {
        var (peer, grain) = await Connected("peer:gone");
        await grain.Disconnected(peer.Connection, "RemoteClosed: it left");
        var state = await grain.GetState();
        Assert.Equal((null, "RemoteClosed: it left", "/test/"), (state.Connection, state.LastDisconnect, state.UserAgent));
    }

    [Fact]
    public async Task The_end_of_an_old_connection_leaves_the_new_one_alone()
    {
        var (old, grain) = await Connected("peer:back");
        var (current, _) = await Connected("peer:back");
        await grain.Disconnected(old.Connection, "RemoteClosed: late news");
        Assert.Equal(current.Connection, (await grain.GetState()).Connection!.Connection);
    }

    [Fact]
    public async Task A_request_on_a_connection_that_its_gateway_lost_fails_as_an_unavailable_peer()
    {
        var grain = _cluster.Grains.GetGrain<IPeerGrain>("peer:lost");
        var socket = new PeerSocket(_cluster.Silo, Guid.NewGuid());
        await Assert.ThrowsAsync<PeerUnavailableException>(() => grain.RequestHeaders(socket, 1, 1));
    }

    [Fact]   // docs/limits.md: remote peers can activate any number of these grains
    public async Task A_grain_lives_while_its_peer_is_connected_and_is_collected_soon_after()
    {
        var (peer, grain) = await Connected("peer:quiet");
        var management = _cluster.Grains.GetGrain<IManagementGrain>(0);
        await management.ForceActivationCollection(TimeSpan.Zero);
        Assert.Equal(peer.Connection, (await grain.GetState()).Connection?.Connection);

        await grain.Disconnected(peer.Connection, "RemoteClosed: it left");
        await Eventually.True("the grain is collected", async () =>
        {
            await management.ForceActivationCollection(TimeSpan.Zero);
            return (await grain.GetState()).LastDisconnect is null;
        });
    }

    [Fact]
    public async Task What_is_known_of_a_dialled_peer_that_stayed_survives_the_grain()
    {
        var (peer, grain) = await Connected("peer:stayed");
        var began = (await grain.GetState()).FirstSeen;
        await grain.RequestHeaders(_cluster.SocketOf(peer), 1, 30);
        await grain.Note(PeerEvent.ValidBlock, 7);
        await Eventually.Passes(async () => Assert.Equal(7, (await grain.GetState()).CountOf(PeerEvent.ValidBlock)));
        _cluster.Time.Advance(TimeSpan.FromMinutes(5));
        await grain.Connected(Report(peer, outbound: true, transactions: 2));
        await grain.Connected(Report(peer, outbound: true, transactions: 3));
        await grain.Disconnected(peer.Connection, "RemoteClosed: it left");
        await Forget(grain);

        var (_, again) = await Connected("peer:stayed");
        var state = await again.GetState();
        Assert.Equal((began, 2, 5, 30, 7), (state.FirstSeen, state.Connections, state.Transactions, state.BestHeight, state.CountOf(PeerEvent.ValidBlock)));
        Assert.Equal(("RemoteClosed: it left", "/test/"), (state.LastDisconnect, state.UserAgent));
        Assert.NotNull(state.Latency);
        Assert.True(state.LastSeen - state.FirstSeen >= TimeSpan.FromMinutes(5), $"{state.FirstSeen} to {state.LastSeen}");
    }

    [Fact]   // each gateway dials a configured peer, and repeats its report every five minutes
    public async Task Two_lasting_connections_count_as_two_and_are_stored()
    {
        var (first, grain) = await Connected("peer:twice");
        var (second, _) = await Connected("peer:twice");
        _cluster.Time.Advance(TimeSpan.FromMinutes(5));
        await ReportBoth();
        await Forget(grain);
        Assert.Equal(2, (await grain.GetRecord()).Connections);

        await ReportBoth();
        await grain.Disconnected(second.Connection, "RemoteClosed: it left");
        var state = await grain.GetRecord();
        Assert.Equal((2, first.Connection), (state.Connections, state.Connection?.Connection));

        async Task ReportBoth()
        {
            await grain.Connected(Report(first, outbound: true));
            await grain.Connected(Report(second, outbound: true));
        }
    }

    [Fact]
    public async Task After_a_write_whose_answer_was_lost_the_next_one_succeeds()
    {
        var (peer, grain) = await Connected("peer:unanswered");
        var storage = _cluster.Silos.First().ServiceProvider.GetRequiredKeyedService<IGrainStorage>(GrainStorage.Name);
        await storage.WriteStateAsync(PeerRecord.Name, grain.GetGrainId(), new GrainState<PeerRecord>(new()));

        _cluster.Time.Advance(TimeSpan.FromMinutes(5));
        await grain.Connected(Report(peer, outbound: true, transactions: 2));
        await Forget(grain);

        Assert.Equal(2, (await grain.GetRecord()).Transactions);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_connection_ends_with_its_gateway_and_the_grain_is_collected()
    {
        await using var cluster = await ChainCluster.Start(count: 2);
        var (survivor, gateway) = (cluster.Silos.First(), cluster.Silos.Last().SiloAddress);
        var grains = survivor.ServiceProvider.GetRequiredService<IGrainFactory>();
        var (grain, management) = (grains.GetGrain<IPeerGrain>("peer:orphan"), grains.GetGrain<IManagementGrain>(0));
        await grain.Connected(new PeerConnected(Guid.NewGuid(), gateway, Outbound: false, 1, 1, "/test/", 0));
        Assert.NotNull((await grain.GetRecord()).Connection);

        await cluster.Kill(gateway);

        await cluster.PassTime(async () => Assert.Null((await grain.GetRecord()).Connection), step: TimeSpan.FromSeconds(30));
        await Eventually.True("the grain is collected", async () =>
        {
            await management.ForceActivationCollection([survivor.SiloAddress], TimeSpan.Zero);
            return await management.GetActivationAddress(grain) is null;
        });
    }

    [Fact]   // the gateway repeats its report
    public async Task A_grain_that_is_lost_during_a_connection_knows_it_again_with_the_next_report()
    {
        var (peer, grain) = await Connected("peer:lasting");
        _cluster.Time.Advance(TimeSpan.FromMinutes(5));
        await grain.Connected(Report(peer, outbound: true));
        await Forget(grain);
        await grain.Connected(Report(peer, outbound: true));
        var state = await grain.GetState();
        Assert.Equal((peer.Connection, 1), (state.Connection?.Connection, state.Connections));
    }

    [Fact]   // a gateway that does not answer must not delay the dials of the others
    public async Task The_record_of_a_peer_is_read_without_asking_the_gateways()
    {
        var grain = _cluster.Grains.GetGrain<IPeerGrain>("peer:absent");
        Assert.False((await grain.GetRecord()).IsKnown);
        Assert.DoesNotContain("peer:absent", _cluster.Peers.Searched);
        Assert.False((await grain.GetState()).IsKnown);
        Assert.Single(_cluster.Peers.Searched, "peer:absent");
    }

    [Theory]   // docs/limits.md: remote peers cannot fill the store
    [InlineData("peer:inbound", false, 60)]
    [InlineData("peer:fleeting", true, 1)]
    public async Task Neither_an_inbound_peer_nor_a_short_connection_is_stored(string key, bool outbound, int minutes)
    {
        var (peer, grain) = await Connected(key, outbound);
        _cluster.Time.Advance(TimeSpan.FromMinutes(minutes));
        await grain.Connected(Report(peer, outbound));
        await grain.Disconnected(peer.Connection, "RemoteClosed: it left");
        Assert.True((await grain.GetState()).IsKnown);
        await Forget(grain);
        Assert.False((await grain.GetState()).IsKnown);
    }

    [Fact]   // a cluster that is upgraded silo by silo has both versions
    public void A_record_can_be_read_by_this_version_and_by_0_1_0()
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var serializer = services.GetRequiredService<Serializer>();
        var old = serializer.SerializeToArray(new FirstPeerRecord { UserAgent = "/old/", Version = 1, Services = 7 });
        var read = serializer.Deserialize<PeerRecord>(old)!;
        Assert.Equal(("/old/", 1u, 7ul, -1, null), (read.UserAgent, read.Version, read.Services, read.BestHeight, read.FirstSeen));
        Assert.Equal(Enum.GetValues<PeerEvent>().Length, read.Events.Length);

        read.Add(new PeerConnected(Guid.NewGuid(), _cluster.Silo, Outbound: true, 2, 3, "/new/", 0), DateTimeOffset.UnixEpoch);
        var back = serializer.Deserialize<FirstPeerRecord>(serializer.SerializeToArray(read))!;
        Assert.Equal(("/new/", 2u, 3ul), (back.UserAgent, back.Version, back.Services));
    }

    [Fact]   // as after the loss of the grain's silo, while the gateway keeps the connection
    public async Task A_peer_whose_grain_begins_anew_is_asked_and_judged_as_before()
    {
        var (peer, grain) = await Connected("peer:moved");
        await grain.AsReference<IGrainManagementExtension>().DeactivateOnIdle();
        await Eventually.True("the grain has begun anew", async () => (await grain.GetState()).Connection is null);

        Assert.Equal(30, (await grain.RequestHeaders(_cluster.SocketOf(peer), 1, 30)).Count);
        await grain.Disconnect(_cluster.SocketOf(peer), PeerFault.InvalidHeader, "rule 5");
        Assert.Equal((PeerFault.InvalidHeader, "rule 5"), await peer.Ended.Task.WaitAsync(Eventually.Limit));
    }

    [Fact]   // a gateway ignores a failed report to the grain
    public async Task A_peer_whose_grain_never_heard_of_its_connection_is_synced_from_all_the_same()
    {
        var peer = new ScriptedPeer("peer:untold", Branch);
        _cluster.Peers.Add(peer);
        await _cluster.Announce((peer, 30));
        await _cluster.AwaitTip(Branch.Tip);
    }

    [Fact]
    public async Task A_connection_is_ended_with_its_fault_and_detail()
    {
        var (peer, grain) = await Connected("peer:bad");
        await grain.Disconnect(_cluster.SocketOf(peer), PeerFault.InvalidBlock, "rule 3");
        Assert.Equal((PeerFault.InvalidBlock, "rule 3"), await peer.Ended.Task.WaitAsync(Eventually.Limit));
    }

    private async Task<(ScriptedPeer Peer, IPeerGrain Grain)> Connected(string key, bool outbound = true)
    {
        var peer = new ScriptedPeer(key, Branch);
        _cluster.Peers.Add(peer);
        var grain = _cluster.Grains.GetGrain<IPeerGrain>(key);
        await grain.Connected(Report(peer, outbound));
        return (peer, grain);
    }

    private PeerConnected Report(ScriptedPeer peer, bool outbound, long transactions = 0) =>
        new(peer.Connection, _cluster.Silo, outbound, 1, 1, "/test/", 30, transactions);

    /// <summary>Ends the grain's activation and waits until it is gone.</summary>
    private async Task Forget(IPeerGrain grain)
    {
        var management = _cluster.Grains.GetGrain<IManagementGrain>(0);
        await grain.AsReference<IGrainManagementExtension>().DeactivateOnIdle();
        await Eventually.True("the grain is gone", async () => await management.GetActivationAddress(grain) is null);
    }
}

/// <summary>The record of a peer as version 0.1.0 has it. Without an alias: the type of a root object is not serialized.</summary>
[GenerateSerializer]
internal sealed class FirstPeerRecord
{
    [Id(0)] public string UserAgent { get; set; } = "";

    [Id(1)] public uint Version { get; set; }

    [Id(2)] public ulong Services { get; set; }
}
