using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Decides when a sealer seals its next block (spec/networks 2.9, spec/finality 2.3, spec/fast-blocks 2).</summary>
/// <remarks>The chain's writer repeats the hold and checks the parent, because both can change while the block is on its way.</remarks>
internal static class SealPlanner
{
    /// <summary>The bytes for which a sealer waits once more, about 500 payments, and the most waits.</summary>
    private const int BytesPerWait = 100_000, MaxWaits = 16;

    /// <summary>The same for the milliseconds that the mempool takes to answer, by which a sealer knows that it is overloaded.</summary>
    private const int DelayPerWait = 50;

    /// <summary>
    /// The block times after which a bloom is late. All must be above 1, or blocks would come too early on average, and the difficulty
    /// would rise without end.
    /// </summary>
    private const double LateWithoutHope = 1.25, LateWithPayments = 2, LateWithoutPayments = 3;

    /// <summary>The difficulty at which the coupling is too weak for any synchronisation. Only false phases raise it so far.</summary>
    private const double HopelessDifficulty = 12;

    /// <summary>The share of the spacing by which a sealer may begin early. One slow block says little about the next one.</summary>
    private const double MaxHeadStart = 0.1;

    /// <summary>The share of the spacing in which the tip's votes have the processor and the connections to themselves.</summary>
    private const double LeftToVotes = 0.25;

    /// <summary>Returns whether to seal now, or what the block waits for and how long.</summary>
    /// <param name="rules">The rules of the network.</param>
    /// <param name="end">The end of the chain, with what finality says about the next block.</param>
    /// <param name="turn">How long the sealer leaves to those whose turn comes first; null if it may not seal this block.</param>
    /// <param name="demand">The payments that wait.</param>
    /// <param name="times">How long the sealer has waited.</param>
    /// <param name="hasBloom">Whether its oscillators have bloomed.</param>
    /// <param name="now">The time of day.</param>
    public static SealPlan Plan(
        SealedRules rules, ChainEnd end, TimeSpan? turn, Demand demand, SealTimes times, bool hasBloom, DateTimeOffset now)
    {
        var network = rules.Network;
        var idle = BlockDemand.UntilNext(network, end, demand.HasPayments, now);
        var votes = UntilVotesEnd(network, end, times);
        var spacing = UntilSpaced(network, end, demand, times);
        var isDue = !end.IsSealingHeld && idle <= TimeSpan.Zero && votes <= TimeSpan.Zero && spacing <= TimeSpan.Zero;
        var pace = turn is not null && IsLate(network, end, demand, times, isDue) ? BloomPace.Late
            : KeepsPhases(network, end) || BlockDemand.IsFast(network, end, demand.HasPayments) ? BloomPace.FullSpeed
            : BloomPace.Usual;

        if (end.IsSealingHeld) return new(end.Hold ?? SealWait.Recovery, null, pace);
        if (idle > TimeSpan.Zero) return new(SealWait.Payments, idle, pace);
        if (turn is null) return new(SealWait.Turn, null, pace);
        if (votes > TimeSpan.Zero) return new(SealWait.Votes, votes, pace);
        if (spacing > TimeSpan.Zero) return new(SealWait.Spacing, spacing, pace);
        if (!hasBloom) return new(SealWait.Bloom, null, pace);
        if ((turn * CountWaits(demand)) - times.SinceReady is { Ticks: > 0 } older) return new(SealWait.OlderSealer, older, pace);
        if (UntilDateIsValid(rules, end, now) is { Ticks: > 0 } date) return new(SealWait.ParentDate, date, pace);
        return new(null, null, pace);
    }

    /// <summary>Returns whether the oscillators go on from the phases of the parent.</summary>
    public static bool KeepsPhases(NetworkDefinition network, ChainEnd end) =>
        network.MinBlockTimeMs is not null && end.BlocksSincePayment == 0;

    /// <summary>Returns the time until the search for a bloom begins. That is always before the block is due.</summary>
    public static TimeSpan UntilSearch(NetworkDefinition network, ChainEnd end, SealTimes times) =>
        KeepsPhases(network, end) ? (network.BusyBlockTime * LeftToVotes) - times.SinceTip : TimeSpan.Zero;

    /// <remarks>A block has no pause if the votes are past its height.</remarks>
    private static TimeSpan UntilVotesEnd(NetworkDefinition network, ChainEnd end, SealTimes times) =>
        end.Round > end.Tip.Height + 1 ? TimeSpan.Zero : BlockDemand.GetPause(network, end) - times.SinceVotes;

    /// <remarks>
    /// Without fast blocks, the blooms set the pace. With them, the spacing includes the storing of the tip and the sealing of the block.
    /// These count for at most half of it, so that an overloaded node still gets to its payments.
    /// </remarks>
    private static TimeSpan UntilSpaced(NetworkDefinition network, ChainEnd end, Demand demand, SealTimes times)
    {
        if (network.MinBlockTimeMs is null) return TimeSpan.Zero;
        if (!BlockDemand.IsFast(network, end, demand.HasPayments)) return TimeSpan.FromSeconds(network.BlockTime) - times.SinceTip;
        var spacing = network.BusyBlockTime;
        var work = (times.Storing / spacing) + Math.Min(times.Sealing / spacing, MaxHeadStart);
        return (spacing * Math.Max(0.5, 1 - work)) - times.SinceTip;
    }

    /// <summary>Returns how many times a sealer waits for each one whose turn comes first.</summary>
    /// <remarks>
    /// An older sealer has about the same block and the same load, and needs longer to store and send a long block. Sealing meanwhile would
    /// make a fork, which costs each node a second block when it is busiest.
    /// </remarks>
    public static double CountWaits(Demand demand) =>
        Math.Min(MaxWaits, (demand.Bytes / BytesPerWait) + Math.Max(1, demand.SelectionDelay.TotalMilliseconds / DelayPerWait));

    /// <remarks>A block may not be dated before its parent, which can be ahead of the clock.</remarks>
    private static TimeSpan UntilDateIsValid(SealedRules rules, ChainEnd end, DateTimeOffset now) =>
        DateTimeOffset.FromUnixTimeSeconds((long)end.Timestamp + rules.MinSecondsLater - rules.MaxSecondsAhead) - now;

    /// <summary>Returns whether an amendment, a round of votes, or a block that has taken too long waits for the bloom.</summary>
    private static bool IsLate(NetworkDefinition network, ChainEnd end, Demand demand, SealTimes times, bool isDue)
    {
        var followsAmendment = network.Amendments is [.., var last] && end.Tip.Height <= last.Commits.Ballot.Height + 1;
        return followsAmendment || end.Approved is not null
            || (isDue && (end.Round > end.Tip.Height || times.SinceTip >= LateAfter(network, end, demand)));
    }

    /// <summary>Returns the time at one height after which a bloom is late; null on the devnet.</summary>
    /// <remarks>A lone sealer has no phases to adopt, so many of its blooms are long.</remarks>
    private static TimeSpan? LateAfter(NetworkDefinition network, ChainEnd end, Demand demand) =>
        TimeSpan.FromSeconds(network.BlockTime) * network.SealersAt(end.Tip.Height + 1) switch
        {
            [var only] when NetworkKeys.IsPublic(only) => (double?)null,
            [_] when demand.HasPayments => LateWithoutHope,
            _ when CompactTarget.DifficultyOf(end.Difficulty) > HopelessDifficulty => LateWithoutHope,
            _ => demand.HasPayments ? LateWithPayments : LateWithoutPayments,
        };
}

/// <summary>What a sealer does next.</summary>
/// <param name="WaitsFor">What the block waits for; null if the sealer seals now.</param>
/// <param name="Delay">The time after which that wait ends by itself; null if only news or the bloom can end it.</param>
/// <param name="Pace">How the oscillators run until they bloom.</param>
internal readonly record struct SealPlan(SealWait? WaitsFor, TimeSpan? Delay, BloomPace Pace)
{
    /// <summary>Whether the block is due and has its bloom, so that the wait for other sealers runs.</summary>
    public bool IsReady => WaitsFor is null or SealWait.OlderSealer or SealWait.ParentDate;
}

/// <summary>The payments for the next block.</summary>
/// <param name="HasPayments">Whether a payment waits that the block could take.</param>
/// <param name="Bytes">The size of the last selection for this block; 0 before the first.</param>
/// <param name="SelectionDelay">How long the mempool took for that selection.</param>
internal readonly record struct Demand(bool HasPayments, int Bytes = 0, TimeSpan SelectionDelay = default);

/// <summary>How long a sealer has waited at one height, by a clock that never jumps.</summary>
/// <param name="Storing">The time in which the tip was judged and stored.</param>
/// <param name="Sealing">The time that its own last block took; zero if that block is the tip, whose storing already counts.</param>
/// <param name="SinceTip">The time since the tip has its height.</param>
/// <param name="SinceVotes">The time since the votes have last reached a new height, up to that of the tip.</param>
/// <param name="SinceReady">The time for which the plan has been <see cref="SealPlan.IsReady"/>.</param>
internal readonly record struct SealTimes(TimeSpan Storing, TimeSpan Sealing, TimeSpan SinceTip, TimeSpan SinceVotes, TimeSpan SinceReady);
