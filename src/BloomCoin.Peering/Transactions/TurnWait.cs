using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Transactions;

/// <summary>Decides how long the payments of other sealers wait for the mempool (spec/fast-blocks 4). Not thread-safe.</summary>
/// <remarks>
/// Only the next sealer needs them at once, and only when its block can soon be due. The others take one batch shortly before the block, so
/// that they have verified most of its signatures. When the block is late, one of them may have to seal, and nothing waits any more.
/// </remarks>
internal sealed class TurnWait(TimeSpan spacing, TimeProvider time)
{
    /// <summary>The age of the tip from which the next sealer takes payments, in spacings. No block is due before 0.5.</summary>
    private const double OwnTurnAt = 0.4;

    /// <summary>The ages of the tip at which the others' batch is due and the block is late, in spacings.</summary>
    private const double BatchAt = 0.75, LateAt = 1.5;

    private (int Height, long Since) _tip = (-1, 0);
    private bool _isOthersTurn, _hasBatch;

    /// <summary>The tip's block if payments have waited beyond its arrival, until their batch is taken.</summary>
    private byte[]? _block;

    /// <summary>The time until the next check; zero if nothing waits.</summary>
    /// <remarks>A pause ends in time even if a new tip brings this sealer's turn meanwhile.</remarks>
    public TimeSpan Pause => _tip.Height >= 0 && (spacing * EndsAt) - Age is { Ticks: > 0 } rest
        ? TimerDelay.RoundUp(new TimeSpan(Math.Min(rest.Ticks, (spacing * OwnTurnAt).Ticks)))
        : TimeSpan.Zero;

    private double EndsAt => !_isOthersTurn ? OwnTurnAt : _hasBatch ? LateAt : BatchAt;

    private TimeSpan Age => time.GetElapsedTime(_tip.Since);

    /// <remarks>A rival of the tip starts no new wait, or a liar's rivals could hold payments back.</remarks>
    public void OnTip(int height, TipNews news, bool havePaymentsWaited)
    {
        _block = havePaymentsWaited && Pause > TimeSpan.Zero ? news.Block : null;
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
