using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway.Connections;

/// <summary>The rates, memory and reads that all connections of one key of the network share (spec/members 3.3). Thread-safe.</summary>
/// <remarks>
/// The bounds for single connections would let a key fill the gateway by opening enough of them. The relays' queues and tables are not
/// counted here: each divides its own places by <see cref="Party"/>.
/// </remarks>
/// <param name="rates">The limits of one connection.</param>
/// <param name="time">The clock.</param>
internal sealed class KeyShare(MessageRates rates, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly MessageLimit?[] _limits = new MessageLimit?[MessageRates.LimitedTypes.Count];
    private readonly TokenBucket _pushes = new(TransactionPushes.Accepted.Burst, TransactionPushes.Accepted.Period, time);
    private long _blockBytes;
    private int _validating;

    public MemoryBudget Unsent { get; } = new(Bounds.UnsentPerKey);

    public MemoryBudget Received { get; } = new(Bounds.ReceivedPerKey);

    /// <summary>The concurrent reads for answers. Never disposed of, because answers can outlive the gateway.</summary>
    public SemaphoreSlim Reads { get; } = new(Bounds.ReadsPerKey);

    /// <summary>The bytes of the long blocks that the key has borrowed. Guarded by the lock of their owner.</summary>
    public long BorrowedBytes { get; set; }

    /// <summary>Counts a message, and returns whether it is within the key's rate.</summary>
    /// <remarks>
    /// Only the messages that every connection repeats are counted, so a dropped one is usually a copy. Requests are not repeated, and
    /// wait for the key's <see cref="Reads"/>.
    /// </remarks>
    public bool TryTake(MessageType type)
    {
        if (type is not (MessageType.Block or MessageType.Headers or MessageType.Votes or MessageType.Phase or MessageType.Coherence
            or MessageType.Approvals or MessageType.Amendment or MessageType.NeedBlock or MessageType.Mempool or MessageType.Tx))
            return true;

        var perMinute = int.CreateSaturating((long)rates.PerMinute(type) * Bounds.RatesPerKey);
        using var locked = _lock.EnterScope();
        ref var limit = ref _limits[MessageRates.IndexOf(type)];
        if (limit?.PerMinute != perMinute) limit = new MessageLimit(perMinute, time);
        return limit.TryTake();
    }

    /// <summary>Counts a transaction that was not requested, and returns whether it is within the key's rate.</summary>
    public bool TryTakePush()
    {
        lock (_lock) return _pushes.TryTake();
    }

    /// <summary>Reserves memory for a block that is arriving. Negative bytes release it.</summary>
    public bool TryAddArriving(long bytes)
    {
        using var locked = _lock.EnterScope();
        if (bytes > 0 && _blockBytes + bytes > Bounds.BlockBytesPerKey) return false;
        _blockBytes += bytes;
        return true;
    }

    /// <summary>Reserves a place and memory for the validation of a block.</summary>
    public bool TryBeginValidation(int bytes)
    {
        using var locked = _lock.EnterScope();
        if (_validating == Bounds.BlocksPerKey || !TryAddArriving(bytes)) return false;
        _validating++;
        return true;
    }

    public void EndValidation(int bytes)
    {
        lock (_lock) (_validating, _blockBytes) = (_validating - 1, _blockBytes - bytes);
    }
}
