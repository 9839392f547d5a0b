using BloomCoin.Abstractions;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Measures the <see cref="SealTimes"/> of one height.</summary>
/// <remarks>A rival of the tip gets no new timer, or a liar's rivals could prevent all blocks.</remarks>
/// <param name="first">The news in which the tip first had this height.</param>
/// <param name="sealing">The value of <see cref="SealTimes.Sealing"/>.</param>
/// <param name="time">The clock.</param>
internal sealed class SealTimer(MiningWork first, TimeSpan sealing, TimeProvider time)
{
    private readonly long _begun = time.GetTimestamp();
    private (int Height, long Since) _voted = (first.End.Tip.Height, time.GetTimestamp());
    private long? _readySince;

    public SealTimes Read(ChainEnd end)
    {
        var (now, voted) = (time.GetTimestamp(), Math.Min(end.Round ?? int.MaxValue, end.Tip.Height));
        if (voted != _voted.Height) _voted = (voted, now);
        return new(first.TipAge, sealing, Since(_begun), Since(_voted.Since), Since(_readySince ?? now));

        TimeSpan Since(long start) => time.GetElapsedTime(start, now);
    }

    public void RestartWait() => _readySince = null;

    public void Note(SealPlan plan) => _readySince = plan.IsReady ? _readySince ?? time.GetTimestamp() : null;
}
