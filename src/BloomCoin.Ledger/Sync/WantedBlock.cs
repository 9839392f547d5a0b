using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Sync;

/// <summary>
/// The block that the chain lacks although it has seen a quorum for it, or although its definition names it (spec/finality 2).
/// </summary>
internal sealed class WantedBlock(TimeProvider time)
{
    /// <summary>The chain repeats its wish every second, so one that is older than this is fulfilled.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(3);

    /// <summary>The time after which the peers are examined again for a block that is still missing.</summary>
    private static readonly TimeSpan SearchAgain = TimeSpan.FromSeconds(5);

    /// <summary>The time for which votes may be ahead of the block above the tip. It is usually on its way then.</summary>
    private static readonly TimeSpan UsualLead = TimeSpan.FromSeconds(1);

    /// <summary>How long a wish shows that the node is behind. A chain that waits for its store repeats the wish late.</summary>
    private static readonly TimeSpan ProofLasts = TimeSpan.FromSeconds(15);

    private BlockId? _block;
    private long _first, _last;
    private long? _searched;

    public BlockId? Block => time.GetElapsedTime(_last) < Lifetime ? _block : null;

    /// <summary>Returns the number of blocks from a height up to the wanted block. A single one is on its way, and counts as 0.</summary>
    public int CountMissing(int height) =>
        _block?.Height - height is > 1 and var missing && time.GetElapsedTime(_last) < ProofLasts ? missing : 0;

    /// <summary>Notes the chain's wish, and returns whether a search is due.</summary>
    /// <param name="block">The block.</param>
    /// <param name="isNext">Whether it is higher than the tip.</param>
    public bool Note(BlockId block, bool isNext)
    {
        var now = time.GetTimestamp();
        if (block != Block) (_block, _first, _searched) = (block, now, null);
        _last = now;
        var isDue = _searched is { } searched
            ? time.GetElapsedTime(searched) >= SearchAgain
            : !isNext || time.GetElapsedTime(_first) >= UsualLead;
        if (isDue) _searched = now;
        return isDue;
    }
}
