using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Members;
using BloomCoin.Peering;
using BloomCoin.Peering.Outbound;
using static BloomCoin.Gateway.Tests.Members.KeyedNetwork;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>A sealer with four gateways has configured another sealer, which is one process (spec/fast-blocks 4).</summary>
[Trait("Needs", "Time")]
public sealed class FewLinksTests : IAsyncLifetime
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(400);

    private readonly KeyedNetwork _network = new();
    private GatewayCluster _single = null!, _cluster = null!;

    private List<ClusterGateway> Linked => [.. _cluster.Gateways.Where(gateway => gateway.Sessions.AllEstablished.Any())];

    public async ValueTask InitializeAsync()
    {
        var definition = Open with { Quorum = 2 };
        _single = await _network.Start(definition, Sealers[1]);
        GatewayOptions[] gateways = [.. Enumerable.Range(0, 4).Select(_ => Configure())];
        _cluster = await GatewayCluster.Start(_network.Time, ChainParameters.Sealed(definition), Sealers[0], gateways);
        await AwaitLinks(2);

        GatewayOptions Configure() => new() { Listen = "127.0.0.1:0", Trusted = "", MaxPeers = 0, Connect = [$"{_single.EndPoint}"] };
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _network.DisposeAsync();
    }

    [Fact]
    public async Task Another_gateway_takes_over_when_a_linked_one_stops()
    {
        var lost = Linked[0];
        await _network.Time.RunUntil(_cluster.Stop(lost));
        await AwaitLinks(2);
        Assert.DoesNotContain(lost, Linked);
    }

    [Fact]
    public async Task A_gateway_that_stands_by_misses_no_peer_and_dials_for_a_sealer_that_seeks_its_peers()
    {
        var idle = _cluster.Gateways.Except(Linked).First();
        var until = _network.Time.GetUtcNow() + PeerConditions.MissingTimeout + TimeSpan.FromSeconds(2);
        await _network.Time.RunUntil("a missing peer would be reported", () => _network.Time.GetUtcNow() > until, Step);
        await AwaitLinks(2);
        Assert.DoesNotContain(idle.Conditions.Active, condition => condition.Kind == ConditionKind.PeerUnreachable);

        // A sealer that starts must not take this report for a peer that is down.
        idle = _cluster.Gateways.Except(Linked).First();
        var untried = new DialTarget($"{_single.EndPoint}", Connection: null, WasTried: false);
        await _network.Time.RunUntil("the peer counts as untried", () => idle.Context.Sealer is { LacksSealers: true } sealer
            && sealer.GetReach!().Configured.SequenceEqual([untried]));

        foreach (var gateway in _cluster.Gateways) await gateway.Service.SeekNodes();
        await AwaitLinks(4);
        await AwaitLinks(2);
    }

    private Task AwaitLinks(int count) => _network.Time.RunUntil(
        $"{count} gateways are linked", () => Linked.Count == count && _single.Sessions.AllEstablished.Count() == count, Step);
}
