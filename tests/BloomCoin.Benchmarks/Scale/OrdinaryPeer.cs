using System.Diagnostics;
using BloomCoin.Crowd;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>A light peer that also has the chain: it asks for the header of each new block, and answers requests for headers.</summary>
/// <param name="number">Determines its address.</param>
/// <param name="chain">The sealer's chain.</param>
/// <param name="choosePort">Returns the port of the gateway for the next connection.</param>
/// <param name="log">Records what the peer experiences; null to record nothing.</param>
internal sealed class OrdinaryPeer(int number, SealedHeaders chain, Func<int> choosePort, CrowdLog? log = null)
    : LightPeer(number, choosePort)
{
    /// <summary>The timestamp of the oldest PHASE that is not acknowledged; 0 if there is none.</summary>
    private long _phaseSent;

    /// <summary>False until the first HEADERS of a connection, which announce an old block.</summary>
    private bool _knowsTip;

    /// <summary>True from the loss of a connection until the next handshake is complete.</summary>
    public bool IsCutOff { get; private set; }

    protected override VersionMessage Greet()
    {
        (Height, _knowsTip, _phaseSent) = (chain.Announced, false, 0);
        return base.Greet() with
        {
            Services = NodeServices.Blocks | NodeServices.Phases,
            StartHeight = Height,
            GenesisHash = chain.Genesis.ToArray(),
        };
    }

    protected override byte[] NextPhase()
    {
        Interlocked.CompareExchange(ref _phaseSent, Stopwatch.GetTimestamp(), 0);
        return base.NextPhase();
    }

    protected override void OnLost(int port)
    {
        IsCutOff = true;
        log?.Lost(port);
    }

    protected override byte[]? AnswerTo(Frame frame)
    {
        log?.Received();
        var known = Height;
        switch (frame.Type)
        {
            case MessageType.GetHeaders when GetHeadersMessage.TryRead(frame.Payload, out var asked, out _):
                var count = (uint)Math.Clamp(Height + 1L - asked.StartHeight, 0, asked.Count);
                return Encode(new HeadersMessage(asked.StartHeight, new(chain.From(asked.StartHeight, count))));
            case MessageType.Block when BlockMessage.TryRead(frame.Payload, out var block, out _):
                Height = Math.Max(Height, chain.HeightOf(block.Header));
                break;
            case MessageType.Coherence when Interlocked.Exchange(ref _phaseSent, 0) is var sent and not 0:
                log?.Acknowledged(Stopwatch.GetElapsedTime(sent));
                break;
            case MessageType.Verack when IsCutOff:
                IsCutOff = false;
                log?.Returned();
                break;
        }

        var answer = base.AnswerTo(frame);
        chain.Announced = Math.Max(chain.Announced, Height);
        for (var height = known + 1; _knowsTip && height <= Height; height++) log?.Heard(height);
        _knowsTip |= frame.Type == MessageType.Headers;
        return Height > known ? Encode(new GetHeadersMessage(known + 1, 2000)) : answer;
    }
}
