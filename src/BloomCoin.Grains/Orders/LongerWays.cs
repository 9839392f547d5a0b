using System.Diagnostics.Metrics;
using BloomCoin.Peering;

namespace BloomCoin.Grains.Orders;

/// <summary>Counts the look-ups that <see cref="GatheredLookUps"/> leaves to the Claims worker.</summary>
internal sealed class LongerWays
{
    private readonly KindCounts<LongerWay> _counts = new("reason");

    public LongerWays(IMeterFactory meters) => meters.CreateBloomMeter().CreateObservableCounter(
        "bloom.orders.longer_way", () => _counts.Measure(), "{lookup}",
        "Look-ups of funds or claims that could not share their queries, and so cost several times as much. Labels: reason.");

    public long this[LongerWay reason] => _counts[reason];

    public void Count(int payers, LongerWay reason) => _counts.Add(reason, payers);

    /// <summary>Counts a payer, and returns the null that sends it the longer way.</summary>
    public T? Send<T>(LongerWay reason)
        where T : class => Send<T>(1, reason)[0];

    /// <summary>Does the same for all payers of a call.</summary>
    public T?[] Send<T>(int payers, LongerWay reason)
        where T : class
    {
        Count(payers, reason);
        return new T?[payers];
    }
}

/// <summary>Why a look-up takes the longer way.</summary>
internal enum LongerWay
{
    /// <summary>The payer has more than <see cref="Abstractions.PayerQuestion.MaxCoins"/> coins.</summary>
    ManyCoins,

    /// <summary>The store would have to read blocks or to write, because its claims or its history are incomplete.</summary>
    Unindexed,

    /// <summary>The store and the mempool had different tips at each read.</summary>
    TipsDiffer,

    /// <summary>The block of a claim has left the best chain between two reads.</summary>
    Reorganised,

    /// <summary>The mempool is moving to another silo.</summary>
    NoMempool,
}
