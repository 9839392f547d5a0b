using BloomCoin.Chain;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Peering.Relay;

/// <summary>What the relays of blocks, payments and votes share at one gateway.</summary>
public interface IRelayContext
{
    ChainParameters Network { get; }

    TimeProvider Time { get; }

    /// <summary>A generator whose numbers peers cannot predict.</summary>
    Random Random { get; }

    ILogger Log { get; }

    TipView Tip { get; }

    bool HasFastBlocks => Network.MinBlockTime is not null;
}
