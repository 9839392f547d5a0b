using System.Threading.RateLimiting;

namespace BloomCoin.Web.Limits;

/// <summary>What a <see cref="ReadLimiter"/> counts for one caller, under its lock.</summary>
/// <param name="Key">The caller.</param>
/// <param name="IsForPayments">Whether these are the reads that its payments need.</param>
/// <param name="Permits">Lets only a few of the caller's reads wait for the common permits, so that callers get those in rotation.</param>
internal sealed record ReadCaller(object Key, bool IsForPayments, ConcurrencyLimiter Permits)
{
    /// <summary>The open and the waiting reads.</summary>
    public int Reads { get; set; }

    public int Open { get; set; }

    public long SharedBytes { get; set; }
}
