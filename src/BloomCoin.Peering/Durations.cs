namespace BloomCoin.Peering;

/// <summary>Writes durations for the texts of conditions.</summary>
public static class Durations
{
    /// <summary>Returns a duration in the unit in which it has two digits or one, rounded down except for seconds.</summary>
    public static string InWords(TimeSpan time) => time switch
    {
        { TotalSeconds: < 120 } => $"{time.TotalSeconds:0} s",
        { TotalMinutes: < 120 } => $"{(int)time.TotalMinutes} minutes",
        { TotalHours: < 48 } => $"{(int)time.TotalHours} hours",
        _ => $"{(int)time.TotalDays} days",
    };
}
