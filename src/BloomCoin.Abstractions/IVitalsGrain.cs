using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>Reports the figures by which an operator sees trouble coming. Key: 0.</summary>
/// <remarks>
/// It is the same activation as <see cref="IChainGrain"/>. Each silo calls it once a second while its live view is open.
/// </remarks>
[Alias("vitals.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public interface IVitalsGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the figures. Never waits for the store.</summary>
    [Alias("get"), Needs(Right.Read)]
    Task<Vitals> GetVitals();
}

/// <summary>How fast a node's last blocks have become final, and how its store grows. What is not known yet is null.</summary>
/// <param name="TimeUntilFinal">The median time from storing a block until it is final.</param>
/// <param name="Sealers">The present sealers; none on a network without votes.</param>
/// <param name="StoreSize">The size of the database in bytes.</param>
/// <param name="StoreFree">The bytes by which it can still grow.</param>
/// <param name="StoreGrowth">The bytes by which it grows in a day.</param>
[GenerateSerializer, Immutable, Alias("vitals.view.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Vitals(
    [property: Id(0)] TimeSpan? TimeUntilFinal, [property: Id(1)] SealerVitals[] Sealers,
    [property: Id(2)] long? StoreSize, [property: Id(3)] long? StoreFree, [property: Id(4)] long? StoreGrowth)
{
    /// <summary>The last 20 to 25 s, or the time since the Chain grain has started.</summary>
    [Id(5)]
    public FlowPeriod? Recent { get; init; }

    /// <summary>
    /// The complete periods of 5 s in the last two minutes, oldest first. If none has a timed payment, the last earlier one with such a
    /// payment precedes them.
    /// </summary>
    [Id(6)]
    public FlowPeriod[]? Periods { get; init; }
}

/// <summary>What a node's chain has done in a period.</summary>
/// <param name="Start">When the period began.</param>
/// <param name="Length">How long it has lasted.</param>
/// <param name="Blocks">The number of new blocks.</param>
/// <param name="Payments">The number of transactions that have become final, without rewards.</param>
[GenerateSerializer, Immutable, Alias("vitals.period.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FlowPeriod(
    [property: Id(0)] DateTimeOffset Start, [property: Id(1)] TimeSpan Length,
    [property: Id(2)] int Blocks, [property: Id(3)] int Payments)
{
    /// <summary>
    /// The median time from the node's acceptance of a payment until it was final, to two digits. A payment that the node first saw in a
    /// block is not timed. Null if none was timed.
    /// </summary>
    [Id(4)]
    public TimeSpan? Median { get; init; }

    /// <summary>The longest of these times.</summary>
    [Id(5)]
    public TimeSpan? Slowest { get; init; }
}

/// <summary>What a node has lately seen of a sealer. What it has not seen is null.</summary>
/// <param name="Key">The sealer's key.</param>
/// <param name="LastHeight">The height of its last block that has joined the best chain.</param>
/// <param name="LastTime">The timestamp of that block.</param>
/// <param name="VoteDelay">The median time from storing a block until the sealer's first vote for it arrives.</param>
/// <param name="Missed">The share of the blocks that became final before any vote of the sealer had arrived, from 0 to 1.</param>
[GenerateSerializer, Immutable, Alias("vitals.sealer.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SealerVitals(
    [property: Id(0)] Hash256 Key, [property: Id(1)] int? LastHeight, [property: Id(2)] DateTimeOffset? LastTime,
    [property: Id(3)] TimeSpan? VoteDelay, [property: Id(4)] double? Missed);
