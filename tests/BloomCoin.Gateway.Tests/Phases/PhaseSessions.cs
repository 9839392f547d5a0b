using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>A gateway without a silo, with its chain at height 500, and scripted peers on real sockets. It trusts them, so it merges their phases.</summary>
public abstract class PhaseSessions : IAsyncLifetime
{
    /// <summary>The height of the block that is being mined.</summary>
    protected const uint Working = 501;

    private protected PhaseSessions(SessionContext? gateway = null)
    {
        Gateway = gateway ?? new SessionContext(trusted: TrustedNetworks.Loopback);
        Gateway.Tip.MoveTo((int)Working - 1);
    }

    private protected SessionContext Gateway { get; }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Gateway.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private protected Task<SessionPair> Connect(NodeServices services = NodeServices.Phases) =>
        SessionPair.Establish(Gateway, services);

    private protected async Task<SessionPair[]> Connect(int count)
    {
        var pairs = new SessionPair[count];
        for (var index = 0; index < count; index++) pairs[index] = await Connect();
        return pairs;
    }

    /// <summary>Sends frames from a peer, and merges the collected batches when the gateway has read them.</summary>
    private protected async Task Deliver(SessionPair pair, params byte[][] frames)
    {
        await pair.Peer.Send(frames);
        await pair.Peer.ExpectAnswerToPing();
        Gateway.Gossip.Inbox.Flush();
    }

    private protected static async Task ExpectAcknowledgements(SessionPair pair, int count)
    {
        while (count-- > 0) await pair.Peer.Expect(MessageType.Coherence);
    }

    private protected int[] Noted(SessionPair pair, PeerEvent what) => Gateway.Peers.Noted(pair.Peer.Key, what);

    private protected static byte[] Payload(byte[] frame) => frame[FrameHeader.Size..];
}
