using BloomCoin.Crowd;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>A light peer that also has the chain: it asks for the header of each new block, and answers requests for headers.</summary>
/// <param name="number">Determines its address.</param>
/// <param name="cluster">The node.</param>
/// <param name="choosePort">Returns the port of the gateway for the next connection.</param>
internal sealed class OrdinaryPeer(int number, ScaledCluster cluster, Func<int> choosePort) : LightPeer(number, choosePort)
{
    protected override VersionMessage Greet()
    {
        Height = (uint)cluster.Height;
        return base.Greet() with
        {
            Services = NodeServices.Blocks | NodeServices.Phases,
            StartHeight = Height,
            GenesisHash = cluster.Network.GenesisHash.ToArray(),
        };
    }

    protected override byte[]? AnswerTo(Frame frame)
    {
        if (frame.Type == MessageType.GetHeaders && GetHeadersMessage.TryRead(frame.Payload, out var asked, out _))
            return Encode(new HeadersMessage(asked.StartHeight, new(cluster.HeadersFrom(asked.StartHeight, asked.Count))));

        var known = Height;
        var answer = base.AnswerTo(frame);
        return Height > known ? Encode(new GetHeadersMessage(known + 1, 2000)) : answer;
    }
}
