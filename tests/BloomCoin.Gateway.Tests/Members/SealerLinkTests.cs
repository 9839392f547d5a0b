using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using static BloomCoin.Gateway.Tests.Members.KeyedNetwork;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>Connections between the sealers of a network with votes (spec/finality 3).</summary>
public sealed class SealerLinkTests : IAsyncLifetime
{
    private readonly KeyedNetwork _network = new();
    private GatewayCluster _node = null!;

    public async ValueTask InitializeAsync() => _node = await _network.Start(Open with { Quorum = 2 }, Sealers[0]);

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task A_silent_sealer_is_given_up_before_another_peer_would_get_a_PING()
    {
        var session = _node.Gateways[0].SessionOf(await _network.Establish(_node, Sealers[1]))!;
        for (var second = 0; second < 50 && session.Connection.IsOpen; second++)
        {
            _network.Time.Advance(TimeSpan.FromSeconds(1));
            await Eventually.True("everything is sent", () => !session.Connection.IsOpen || session.Connection.Unsent == 0);
            session.CheckDeadlines();
        }

        Assert.False(session.Connection.IsOpen);
        Assert.Equal(DisconnectReason.KeepaliveTimeout, await _node.Events.EndOf(session.Key));
    }

    [Fact]
    public async Task Three_connections_of_one_key_have_one_voice_about_the_clock()
    {
        var peers = new List<ScriptedPeer>();
        foreach (var key in new[] { Sealers[1], Sealers[1], Sealers[1], Sealers[2] })
        {
            peers.Add(await Complete(await _network.Greet(_node, Wire.Version(
                services: NodeServices.Tls, genesisHash: GenesisHash.ToArray(), credential: TestCertificate.Certify(key, GenesisHash),
                time: _network.Time.GetUtcNow().AddMinutes(-1)))));
        }

        // The gateway accepts peers before its timer exists, so one step may bring no beat. Silent peers would be given up meanwhile.
        await Eventually.Passes(async () =>
        {
            foreach (var peer in peers) await peer.ExpectAnswerAmongOthers();
            _network.Time.Advance(TimeSpan.FromSeconds(1));
            Assert.Contains("ahead of 2 of 2 peers", ConditionOf(_node, ConditionKind.ClockDiffers), StringComparison.Ordinal);
        });
    }
}
