using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>Closing after the queued frames are sent, as the accepting side of a self-connection does (spec/wire-protocol 3.4).</summary>
public sealed class FinishTests
{
    /// <summary>The nonce of the gateway in <see cref="SessionContext"/>.</summary>
    private const ulong Ours = 1;

    [Fact]
    public async Task Queued_frames_arrive_before_the_close_and_the_first_reason_is_kept()
    {
        await using var pair = await SessionPair.Open();
        await pair.Peer.Send(Wire.Version(nonce: Ours));
        await pair.Peer.Expect(MessageType.Version);
        await pair.Peer.ExpectClose();
        pair.Peer.Dispose();
        Assert.Equal(DisconnectReason.SelfConnection, (await pair.Ended).Reason);
    }

    [Fact]   // without the close, the second VERSION would be accepted and the large block buffered
    public async Task Later_frames_are_ignored_and_the_connection_is_cut_after_10_s()
    {
        await using var pair = await SessionPair.Open();
        await pair.Peer.Send(Wire.Version(nonce: Ours), Wire.Version(nonce: 7), Wire.Verack(), Wire.Ping(1), Wire.Header(MessageType.Block, 32 << 20));
        await pair.Peer.Expect(MessageType.Version);
        await pair.Peer.ExpectClose();
        Assert.False(pair.Session.IsEstablished);
        pair.Pass(9.9);
        Assert.True(pair.Connection.IsOpen);
        Assert.InRange(pair.Connection.BufferedCapacity, 0, 64 * 1024);
        pair.Pass(0.1);
        Assert.Equal(DisconnectReason.SelfConnection, (await pair.Ended).Reason);
    }

    [Fact]   // the violation has no penalty, because the connection is already closing
    public async Task A_violation_while_closing_does_not_change_the_reason()
    {
        await using var pair = await SessionPair.Open();
        await pair.Peer.Send(Wire.Version(nonce: Ours));
        await pair.Peer.Expect(MessageType.Version);
        await pair.Peer.Send(new byte[64]);
        Assert.Equal(DisconnectReason.SelfConnection, (await pair.Ended).Reason);
    }
}
