using System.Security.Cryptography;

namespace BloomCoin.Wallet.Reading;

/// <summary>Pauses that double with each attempt. Each is up to half shorter at random, so that clients do not meet again.</summary>
/// <param name="First">The limit of the first pause.</param>
/// <param name="Longest">The limit of all pauses.</param>
internal sealed record Backoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>After 429 or 503 without Retry-After, as from the rate limit of a proxy.</summary>
    public static readonly Backoff Overload = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(5));

    /// <summary>While a node lacks what another node has. That usually ends within milliseconds.</summary>
    public static readonly Backoff Lag = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(5));

    /// <summary>The longest Retry-After that is awaited.</summary>
    public static readonly TimeSpan LongestRetryAfter = TimeSpan.FromMinutes(5);

    /// <summary>Returns the pause after an attempt, counted from 1.</summary>
    public TimeSpan After(int attempt)
    {
        var limit = (int)Math.Min(Longest.TotalMilliseconds, First.TotalMilliseconds * Math.Pow(2, attempt - 1));
        return TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(limit / 2, limit + 1));
    }
}
