using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Phases;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>
/// internals/scenarios 27: a stranger sends 63 equal phases with coherence 1, which would make every miner that adopts them bloom. Two nodes trust each
/// other, but not the stranger.
/// </summary>
[Trait("Needs", "Time")]
public sealed class StrangersPhasesTests : IAsyncLifetime
{
    private const uint Working = 1;

    private static readonly byte[] Equal = [.. Enumerable.Repeat((byte)7, PhaseContribution.PhasesLength)];

    private readonly StoppedClock _time = new();
    private GatewayCluster _node = null!, _friend = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await Start();
        _friend = await Start(_node.EndPoint.ToString());
        await Eventually.True(
            "the nodes are connected", () => _node.Sessions.AllEstablished.Any() && _friend.Sessions.AllEstablished.Any());
    }

    public async ValueTask DisposeAsync()
    {
        await _friend.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Theory, InlineData(true), InlineData(false)]   // spec/networks 4.2
    public async Task Equal_phases_of_a_stranger_move_no_merge_neither_directly_nor_through_a_trusted_peer(bool isDirect)
    {
        var target = isDirect ? _node : _friend;
        await using var witness = await target.Witness("127.8.0.1");
        using var stranger = await ScriptedPeer.Establish(target.EndPoint, from: "127.9.0.1", services: NodeServices.Phases);
        await Mine(TestPhases.Make(1));
        await AwaitMerge(TestPhases.Make(1));

        await stranger.Send(Wire.Phase(Working, 1, Equal));
        await _node.Time.RunUntil("the stranger's phases are shown", async () => (await ShownAt(target)).Any());
        Assert.Equal((1f, 0.0), (await ShownAt(target)).Select(one => (one.Coherence, one.Share)).Single());

        // Later phases of the friend pass through the same merges, which contain nothing else.
        await Mine(TestPhases.Make(2));
        await AwaitMerge(TestPhases.Make(2));
    }

    private Task<GatewayCluster> Start(params string[] connect) => GatewayCluster.Start(
        ChainParameters.Devnet,
        new GatewayOptions { Trusted = "127.0.0.1/32", Listen = "127.0.0.1:0", Connect = connect, MaxPeers = 0 },
        new GossipOptions { Strategy = GossipStrategies.Eager, Interval = TimeSpan.FromMilliseconds(100) },
        time: _time);

    private static IPhaseHeightGrain PhasesOf(GatewayCluster node) => node.Grains.GetGrain<IPhaseHeightGrain>(Working);

    /// <summary>Returns the contributions of untrusted peers that a node shows.</summary>
    private static async Task<IEnumerable<PhaseContributor>> ShownAt(GatewayCluster node) =>
        (await PhasesOf(node).Describe())?.Contributors.Where(one => one.Network != 0) ?? [];

    /// <summary>Contributes phases like a miner of the friend.</summary>
    private Task<MergedPhases> Mine(TestPhases phases) => PhasesOf(_friend).ContributeOwn(MinerName.Of(0), phases.Coherence, phases.Phases);

    /// <summary>Waits until the node's merge has exactly these phases of its friend.</summary>
    private Task AwaitMerge(TestPhases phases) => _node.Time.RunUntil(
        "the node's merge has the phases",
        async () => await PhasesOf(_node).GetMerged() is { } merged && merged.Phases.SequenceEqual(phases.Phases));
}
