using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>
/// spec/wire-protocol 4.5, in a whole node: a gossip round starts at once when the merged coherence of the working height first exceeds 0.8 or z_c.
/// </summary>
[Trait("Needs", "Time")]
public sealed class CrossingTests
{
    [Fact]
    public async Task A_threshold_crossing_reported_by_a_grain_is_sent_to_peers_at_once()
    {
        await using var gateway = await GatewayCluster.Start(height: 10);
        using var peer = await ScriptedPeer.Connect(gateway.EndPoint);
        await peer.Send(Wire.Version(services: NodeServices.Phases), Wire.Verack());
        await peer.Expect(MessageType.Version);
        await peer.Expect(MessageType.Verack);
        await peer.ExpectAnswerToPing();

        var phases = TestPhases.Make(1, spread: 0.2);
        await gateway.Gateway.OnPhases(phases.Merged(11));
        Assert.Equal(phases.Frame(11)[FrameHeader.Size..], await peer.Expect(MessageType.Phase));
    }
}
