using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Propagation;

/// <summary>spec/wire-protocol 5.4: requests for announced blocks beside the real sync, which downloads the same blocks if nobody delivers them.</summary>
[Trait("Needs", "Time")]
public sealed class FetchAndSyncTests : IAsyncLifetime
{
    private const int Held = 10;

    private static readonly GatewayOptions Options = new() { Trusted = "", Listen = "127.0.0.1:0", MaxPeers = 0, BandwidthLimit = 0 };

    private readonly ServedChain _chain = ReferenceChain.ServedTo(Held + 20);
    private readonly List<ChainPeer> _peers = [];
    private GatewayCluster _node = null!;

    /// <summary>The height of the peers' chain.</summary>
    private int _height = Held;

    public async ValueTask InitializeAsync()
    {
        _node = await GatewayCluster.Start(Options, Options);
        await _node.Append(1, Held);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in _peers) await peer.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Blocks_that_four_peers_announce_are_downloaded_once_and_without_their_headers()
    {
        for (var i = 0; i < 4; i++) await Connect(gateway: 0);
        await UntilExamined();
        var examined = _peers.Sum(peer => peer.HeadersAsked.Count);
        while (_height < Held + 20) await Find(_height + 1);

        Assert.Equal(Enumerable.Range(Held + 1, 20), _peers.SelectMany(peer => peer.BlocksAsked).Order());
        Assert.Equal(examined, _peers.Sum(peer => peer.HeadersAsked.Count));
    }

    [Fact]   // spec/wire-protocol 9
    public async Task Each_gateway_requests_an_announced_block_at_most_once()
    {
        for (var i = 0; i < 4; i++) await Connect(gateway: i % 2);
        await UntilExamined();
        while (_height < Held + 20) await Find(_height + 1);
        Assert.All(
            _peers.SelectMany(peer => peer.BlocksAsked).GroupBy(height => height), requests => Assert.InRange(requests.Count(), 1, _node.Gateways.Count));
    }

    [Fact]
    public async Task When_the_only_announcer_does_not_deliver_at_first_the_sync_downloads_the_block()
    {
        var refused = 0;
        var peer = await Connect(gateway: 0, script => script with { Block = height => Interlocked.Exchange(ref refused, 1) == 0 ? null : _chain.BlockAt(height) });
        await UntilExamined();
        await _node.Time.RunUntil(Find(Held + 1));
        Assert.Equal([Held + 1, Held + 1], peer.BlocksAsked);
        Assert.Contains(Held + 1, peer.HeadersAsked);
    }

    [Fact]   // internals/scenarios 19
    public async Task A_peer_that_announces_a_block_first_and_never_sends_it_does_not_keep_it_away()
    {
        var never = new TaskCompletionSource();
        var hostile = await Connect(gateway: 0, script => script with { BeforeBlock = _ => never.Task });
        await Connect(gateway: 0);
        await UntilExamined();
        _height++;
        await hostile.Announce(_height);
        await Eventually.True("the first announcer is asked", () => hostile.BlocksAsked.Count == 1);
        await _peers[1].Announce(_height);
        await Task.WhenAll(_peers.Select(peer => peer.Ping()));   // the gateway has handled both announcements
        _node.Time.Advance(TimeSpan.FromMilliseconds(400));
        await Eventually.True("the block has arrived from the other peer", async () => (await _node.Chain.GetTip()).Height == _height);
        Assert.Equal([_height], _peers[1].BlocksAsked);
        never.SetResult();
    }

    private async Task<ChainPeer> Connect(int gateway, Func<PeerScript, PeerScript>? change = null)
    {
        var script = new PeerScript(IPAddress.Parse($"127.{60 + _peers.Count}.0.1"), _chain)
        {
            Claims = Held,
            Headers = (start, count) => _chain.Headers(start, Math.Min(count, Math.Max(0, _height + 1 - start))),
        };
        var peer = await ChainPeer.Connect(change?.Invoke(script) ?? script, _node.Gateways[gateway].EndPoint.Port);
        _peers.Add(peer);
        return peer;
    }

    /// <summary>Waits until the sync has asked every new peer for headers, as it always does, and has ended.</summary>
    private Task UntilExamined() => _node.Time.RunUntil(
        "the sync has examined all peers",
        async () => _peers.TrueForAll(peer => !peer.HeadersAsked.IsEmpty)
            && !(await _node.Grains.GetGrain<ISyncGrain>(0).GetStatus()).IsRunning);

    /// <summary>Lets all peers announce the next block at the same moment, and waits until all gateways know that the node has it.</summary>
    private async Task Find(int height)
    {
        _height = height;
        await Task.WhenAll(_peers.Select(peer => peer.Announce(height)));
        await Eventually.True($"block {height} is downloaded", () => _node.Gateways.All(gateway => gateway.Tip.Height == height));
    }
}
