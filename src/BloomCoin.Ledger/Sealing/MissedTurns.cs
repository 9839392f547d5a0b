using BloomCoin.Chain;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Notices that a chain goes on without this node's sealer. It counts blocks and not time, so a chain that waits for payments is no fault.</summary>
/// <param name="network">The sealed network. Its definition can change.</param>
/// <param name="own">The key of this node.</param>
internal sealed class MissedTurns(ChainParameters network, Hash256 own)
{
    /// <summary>The sealers take turns, so one that runs practically never misses this many. Fast blocks get a second for each.</summary>
    public const int Turns = 10;

    /// <summary>The height from which on blocks of others count: that of the last own block, or later.</summary>
    private int? _from;

    /// <summary>Returns what to do if the sealer is missing; otherwise null.</summary>
    /// <param name="height">The height of the tip.</param>
    /// <param name="last">The last sealers.</param>
    /// <param name="wasNews">Whether the tip was new when it arrived. The sealer could not take part in blocks that were made before the node had the chain.</param>
    public string? Describe(int height, SealerHistory last, bool wasNews)
    {
        var sealers = network.Definition!.SealersAt(height + 1);
        if (!wasNews || !sealers.Contains(own))
        {
            _from = null;
            return null;
        }

        var back = last.BlocksSince(own);
        _from = Math.Max(_from ?? height, back == int.MaxValue ? 0 : height - back);
        return height - _from >= network.Heights(Turns * sealers.Count)
            ? $"This node's key {Stall.Short(own)} has sealed no block since height {_from}, although it should seal one block in "
                + $"{sealers.Count}. Events 2042 and 2043 in the log say why. "
                + "Check this machine's clock too, and whether bloom peers shows the keys of the other sealers"
            : null;
    }
}
