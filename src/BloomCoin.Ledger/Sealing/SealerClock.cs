using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Notices that the time of day has jumped ahead, by comparing it with the time that has passed. Thread-safe.</summary>
/// <remarks>No block can follow a final one before its date, so a clock that is wrong for a moment must not date a block.</remarks>
internal sealed class SealerClock(TimeProvider time)
{
    /// <summary>How long a clock must keep its new time before it is believed.</summary>
    public static readonly TimeSpan Probation = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly long _started = time.GetTimestamp();

    /// <summary>The last reading that was believed.</summary>
    private (DateTimeOffset Shown, long At) _believed = (time.GetUtcNow(), time.GetTimestamp());

    /// <summary>How far the clock is from that reading, and since when; null while it agrees with it.</summary>
    private (TimeSpan Lead, long Since)? _jump;

    /// <summary>Whether the clock has been watched for less than the probation. A machine can start with a wrong date.</summary>
    public bool IsNew => time.GetElapsedTime(_started) < Probation;

    /// <summary>Says why the node does not seal; null without a jump.</summary>
    public static string? Describe(TimeSpan? jump) => jump is not { } lead ? null : FormattableString.Invariant(
        $"This machine's clock has jumped {lead.TotalSeconds:0} s ahead, so it seals nothing for a minute. Set it back if it is wrong");

    /// <summary>Says that the clock is too far behind the last block to date another one; null if it is not.</summary>
    public static string? DescribeLag(uint tipTimestamp, DateTimeOffset now) =>
        DateTimeOffset.FromUnixTimeSeconds(tipTimestamp) is var tip && tip > now + SealerWait.ClockMargin
            ? $"The last block is dated {Stall.Format(tip)}, which is ahead of this machine's clock. Set the clock if it is wrong (NTP). "
                + "Otherwise the sealer goes on by itself at that time"
            : null;

    /// <summary>Returns how far the clock has jumped ahead; null if it has not, or is believed. Call it every few seconds.</summary>
    /// <param name="nextBlock">When the next block is expected. A jump up to there delays no block.</param>
    public TimeSpan? FindJump(DateTimeOffset nextBlock)
    {
        using var locked = _lock.EnterScope();
        var (now, at, margin) = (time.GetUtcNow(), time.GetTimestamp(), SealerWait.ClockMargin);
        var lead = now - _believed.Shown - time.GetElapsedTime(_believed.At, at);
        var since = _jump is { } jump && (lead - jump.Lead).Duration() <= margin ? jump.Since : at;
        var isHarmless = lead > TimeSpan.Zero && now <= nextBlock + margin;
        if (lead.Duration() <= margin || isHarmless || time.GetElapsedTime(since, at) >= Probation) (_believed, _jump) = ((now, at), null);
        else _jump = (lead, since);
        return _jump?.Lead > TimeSpan.Zero ? lead : null;
    }
}
