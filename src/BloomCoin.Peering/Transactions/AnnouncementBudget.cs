using BloomCoin.Peering.Limits;

namespace BloomCoin.Peering.Transactions;

/// <summary>What a gateway may spend on announcing transactions to all strangers together. Not thread-safe.</summary>
/// <param name="bandwidth">The gateway's bytes a second; 0 means unlimited.</param>
/// <param name="time">The clock.</param>
public sealed class AnnouncementBudget(long bandwidth, TimeProvider time)
{
    /// <summary>The inventories a second, and after a pause. Each costs a system call, however short it is.</summary>
    public const int MessagesPerSecond = 1000, MessagesAtOnce = 20_000;

    /// <summary>The percentage of the bandwidth. A payment has seven times the bytes of its txid, so all of them can be fetched.</summary>
    // Tests: TransactionSpreadTests.
    public const int Percent = 10;

    private const long BandwidthWithoutLimit = 20_000_000;

    private readonly TokenBucket _messages = new(MessagesAtOnce, TimeSpan.FromSeconds(MessagesAtOnce / MessagesPerSecond), time);
    private readonly TokenBucket _bytes = new(
        int.CreateSaturating((bandwidth == 0 ? BandwidthWithoutLimit : bandwidth) / 100 * Percent * 2), TimeSpan.FromSeconds(2), time);

    public bool IsSpent => !_messages.HasToken || !_bytes.HasToken;

    /// <summary>True while only the reserve is left, with which peers that fetch transactions need not wait for the others.</summary>
    public bool IsHalfSpent => _messages.Whole <= _messages.Size / 2 || _bytes.Whole <= _bytes.Size / 2;

    /// <summary>Counts an inventory. It may be longer than what is left, so that long ones get their turn.</summary>
    public void Spend(int bytes)
    {
        _messages.Spend(1);
        _bytes.Spend(bytes);
    }
}
