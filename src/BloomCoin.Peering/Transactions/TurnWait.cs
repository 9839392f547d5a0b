using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Transactions;

/// <summary>Decides how long the payments of other sealers wait for the mempool (spec/fast-blocks 4). Not thread-safe.</summary>
/// <remarks>
/// Only the next sealer needs them at once. The others take one batch shortly before the block is due, so that they have verified most of
/// its signatures. When the block is late, one of them may have to seal, and nothing waits any more.
/// </remarks>
internal sealed class TurnWait(TimeSpan spacing, TimeProvider time)
{
    /// <summary>The ages of the tip at which the batch is due and the block is late, in spacings.</summary>
    private const double BatchAt = 0.75, LateAt = 1.5;

    private (int Height, long Since) _tip = (-1, 0);
    private bool _isOthersTurn, _hasBatch;

    /// <summary>The tip's block if payments have waited beyond its arrival, until their batch is taken.</summary>
    private byte[]? _block;

    /// <summary>The rest of the wait, in whole milliseconds because timers round down. Not positive if payments do not wait.</summary>
    public TimeSpan Remaining => !_isOthersTurn ? TimeSpan.Zero
        : TimeSpan.FromMilliseconds(Math.Ceiling(((spacing * (_hasBatch ? LateAt : BatchAt)) - Age).TotalMilliseconds));

    private TimeSpan Age => time.GetElapsedTime(_tip.Since);

    /// <remarks>A rival of the tip starts no new wait, or a liar's rivals could hold payments back.</remarks>
    public void OnTip(int height, TipNews news, bool havePaymentsWaited)
    {
        _block = havePaymentsWaited && Remaining > TimeSpan.Zero ? news.Block : null;
        if (_tip.Height != height) (_tip, _hasBatch) = ((height, time.GetTimestamp()), false);
        _isOthersTurn = news.IsOthersTurn;
    }

    /// <summary>Notes that a batch is taken, and returns the txids that a block has brought while the batch waited.</summary>
    public HashSet<Hash256> OnBatch()
    {
        _hasBatch = Age >= spacing * BatchAt;
        (var bytes, _block) = (_block, null);
        return bytes is not null && Block.TryParse(bytes, out var block, out _) ? [.. block.Transactions.Select(one => one.Id)] : [];
    }
}
