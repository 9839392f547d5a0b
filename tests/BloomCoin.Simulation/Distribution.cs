namespace BloomCoin.Simulation;

/// <summary>Measured values, with their mean and quantiles.</summary>
public sealed class Distribution(IEnumerable<double> values)
{
    private readonly double[] _ascending = [.. values.Order()];

    public int Count => _ascending.Length;

    /// <summary>The mean. There must be at least one value.</summary>
    public double Mean => _ascending.Average();

    /// <summary>Returns a quantile, linearly interpolated. There must be at least one value.</summary>
    /// <param name="part">0 to 1; 0.5 is the median.</param>
    public double Quantile(double part)
    {
        var at = part * (Count - 1);
        var below = (int)at;
        var above = Math.Min(below + 1, Count - 1);
        return _ascending[below] + ((at - below) * (_ascending[above] - _ascending[below]));
    }
}
