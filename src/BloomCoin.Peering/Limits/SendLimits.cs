using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Limits;

/// <summary>Keeps the messages to one peer within the limits that the peer applies (spec/wire-protocol 6.3). Thread-safe.</summary>
/// <remarks>A caller passes a rate only if the rate depends on the services of the peer.</remarks>
/// <param name="rates">The limits of the network.</param>
/// <param name="time">The clock.</param>
public sealed class SendLimits(MessageRates rates, TimeProvider time)
{
    private readonly Lock _lock = new();

    /// <summary>Created on first use, because most connections are idle.</summary>
    private TokenBucket?[]? _buckets;

    /// <summary>Returns the part of the peer's limit that this node uses.</summary>
    public SendRate RateOf(MessageType type) => SendRate.PerMinute((type, rates.PerMinute(type)) switch
    {
        (MessageType.Block or MessageType.Approvals, var limit) => limit - 1,   // they can arrive closer together than they were sent
        (MessageType.Votes, var limit) => limit * 4 / 5,   // the rest is for answers and for the commits of final blocks
        (MessageType.GetAmendment, var limit) => limit / 2,   // answers and pushed proofs share the limit of AMENDMENT
        (MessageType.Amendment, var limit) => limit / 4,
        (_, var limit) => limit,
    });

    /// <summary>Returns how many messages the peer accepts now.</summary>
    public int Available(MessageType type, SendRate? rate = null)
    {
        lock (_lock) return BucketOf(type, rate).Whole;
    }

    /// <summary>Counts a message if the peer accepts it now.</summary>
    public bool TryTake(MessageType type, SendRate? rate = null)
    {
        lock (_lock) return BucketOf(type, rate).TryTake();
    }

    /// <summary>Counts messages, and returns the time until the peer accepts them.</summary>
    public TimeSpan Reserve(MessageType type, SendRate rate, int count = 1)
    {
        lock (_lock) return BucketOf(type, rate).Reserve(count);
    }

    /// <summary>Returns the bucket of a type. When the rate has changed, the bucket is replaced without a new burst.</summary>
    private TokenBucket BucketOf(MessageType type, SendRate? rate)
    {
        var (burst, period) = rate ?? RateOf(type);
        ref var bucket = ref (_buckets ??= new TokenBucket?[MessageRates.LimitedTypes.Count])[MessageRates.IndexOf(type)];
        if (bucket?.Size == burst && bucket.Refill == period) return bucket;
        var left = bucket?.Whole ?? burst;
        bucket = new TokenBucket(burst, period, time);
        bucket.Spend(Math.Max(0, burst - left));
        return bucket;
    }
}

/// <summary>A rate that a sender keeps to.</summary>
/// <param name="Burst">The most items at once.</param>
/// <param name="Period">The time in which as many are allowed again.</param>
public readonly record struct SendRate(int Burst, TimeSpan Period)
{
    public static SendRate PerMinute(int count) => new(count, TimeSpan.FromMinutes(1));
}
