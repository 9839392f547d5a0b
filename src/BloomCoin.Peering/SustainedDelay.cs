using System.Globalization;

namespace BloomCoin.Peering;

/// <summary>The delays from which on a part counts as slow.</summary>
/// <param name="Answer">That of one answer of the database, or of another silo.</param>
public sealed record SlowLimits(TimeSpan Answer)
{
    public const int DefaultMilliseconds = 15;

    /// <summary>What a commit takes beyond an answer.</summary>
    public TimeSpan Commit => 2 * Answer;

    /// <summary>How long work that is due waits for the processor, on average.</summary>
    public TimeSpan Lateness => 2 * Answer;

    /// <summary>The round trip to a peer, which can be on another continent.</summary>
    public TimeSpan RoundTrip => 20 * Answer;
}

/// <summary>Decides from samples of a delay whether a part is slow. A busy moment is not enough. One caller at a time.</summary>
/// <remarks>
/// The part is slow once three quarters of the recent samples are above the limit, and they began <paramref name="onset"/> ago. It is
/// quick again when no sample has been above the limit for three seconds.
/// </remarks>
public sealed class SustainedDelay(TimeSpan limit, TimeSpan onset, TimeProvider time)
{
    /// <summary>The onset for a part that is measured directly.</summary>
    public static readonly TimeSpan Direct = TimeSpan.FromSeconds(8);

    /// <summary>The onset for a link. A slow silo at its end also delays the samples, and must have the time to report itself.</summary>
    public static readonly TimeSpan Indirect = TimeSpan.FromSeconds(20);

    private const int LeastSamples = 3;

    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(3);

    /// <summary>The samples since a slow one, oldest first; null for a quick one.</summary>
    private readonly Queue<(long At, TimeSpan? Delay)> _samples = [];

    private long _lastSlow;

    /// <summary>The median of the recent slow samples; null unless the part is slow.</summary>
    public TimeSpan? Usual { get; private set; }

    /// <summary>Whether a recent sample was slow.</summary>
    public bool IsSuspected => _samples.Count > 0;

    /// <summary>Adds a sample.</summary>
    /// <param name="measured">The delay.</param>
    /// <param name="explained">The share of it that another part may have caused.</param>
    public void Add(TimeSpan measured, TimeSpan explained = default)
    {
        var (now, isSlow) = (time.GetTimestamp(), measured - explained >= limit);
        if (isSlow) _lastSlow = now;
        if (!isSlow && (!IsSuspected || time.GetElapsedTime(_lastSlow) >= Calm))
        {
            Reset();
            return;
        }

        _samples.Enqueue((now, isSlow ? measured : null));
        while (_samples.Count > LeastSamples && time.GetElapsedTime(_samples.ElementAt(1).At) >= onset) _samples.Dequeue();
        var slow = _samples.Select(sample => sample.Delay).OfType<TimeSpan>().Order().ToList();
        var hasBegun = slow.Count >= LeastSamples && 4 * slow.Count >= 3 * _samples.Count
            && time.GetElapsedTime(_samples.Peek().At) >= onset;
        if (slow.Count > 0 && (hasBegun || Usual is not null)) Usual = slow[slow.Count / 2];
    }

    public void Reset()
    {
        _samples.Clear();
        Usual = null;
    }

    /// <summary>Rounds a delay to one digit, so that silos which measure the same part report it in the same words.</summary>
    public static string InWords(TimeSpan delay)
    {
        var unit = Math.Pow(10, Math.Floor(Math.Log10(Math.Max(1, delay.TotalMilliseconds))));
        return string.Create(CultureInfo.InvariantCulture, $"about {Math.Round(delay.TotalMilliseconds / unit) * unit:0} ms");
    }
}
