using BloomCoin.Peering.Limits;

namespace BloomCoin.Peering.Transactions;

/// <summary>The limits within which sealers send each other transactions without an announcement (spec/fast-blocks 4).</summary>
/// <remarks>A push saves a round trip and two messages. That matters for single payments; long batches keep their flow control.</remarks>
public static class TransactionPushes
{
    /// <summary>The longest transaction, in bytes.</summary>
    public const int MaxLength = 2048;

    /// <summary>The most transactions of a batch.</summary>
    public const int MaxBatch = 50;

    /// <summary>What a sender keeps to on one connection.</summary>
    public static readonly SendRate Sent = new(400, TimeSpan.FromSeconds(1));

    /// <summary>What a receiver accepts from all connections of a key.</summary>
    public static readonly SendRate Accepted = Sent with { Burst = Sent.Burst * Bounds.RatesPerKey };
}
