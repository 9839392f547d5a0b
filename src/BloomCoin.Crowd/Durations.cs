namespace BloomCoin.Crowd;

/// <summary>Counts durations in hundredths of a second, so that a run of any length needs little memory.</summary>
internal sealed class Durations
{
    private readonly SortedDictionary<double, long> _counts = [];

    public void Add(TimeSpan duration)
    {
        var seconds = Math.Round(duration.TotalSeconds, 2);
        _counts[seconds] = _counts.GetValueOrDefault(seconds) + 1;
    }

    public override string ToString() =>
        $"the slowest took {Quantile(1):0.0} s, the median {Quantile(0.5):0.00} s, the p99 {Quantile(0.99):0.00} s";

    private double Quantile(double part)
    {
        var left = part * _counts.Values.Sum();
        foreach (var (seconds, count) in _counts)
        {
            left -= count;
            if (left <= 0) return seconds;
        }

        return 0;
    }
}
