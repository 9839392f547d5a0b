using BloomCoin.Crowd;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>The peers of <c>./dev cluster peers</c> and of the benchmarks.</summary>
public sealed class LightPeerTests
{
    [Fact]   // a gateway drops a silent peer whose PONG has another nonce
    public void A_PONG_repeats_the_nonce_of_its_PING()
    {
        const ulong Nonce = 0x1122334455667788;
        Assert.Equal(FrameStatus.Complete, FrameReader.TryRead(Wire.Ping(Nonce), out var ping, out _));
        Assert.Equal(Wire.Pong(Nonce), new UnconnectedPeer().Answer(ping));
    }

    private sealed class UnconnectedPeer() : LightPeer(number: 0, choosePort: () => 0)
    {
        public byte[]? Answer(Frame frame) => AnswerTo(frame);
    }
}
