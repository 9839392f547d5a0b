using BloomCoin.Chain;

namespace BloomCoin.Cli.Watch;

/// <summary>Draws a coherence as a bar from 0 to 1 with ticks at 0.8 and z_c, and the labels below it.</summary>
public static class CoherenceBar
{
    private const string EagerLabel = "0.8", CriticalLabel = "z_c";

    /// <param name="coherence">[0, 1]; null if there are no phases.</param>
    /// <param name="width">The width in columns.</param>
    /// <param name="glyphs">The characters to use.</param>
    public static FrameLine Draw(double? coherence, int width, Glyphs glyphs)
    {
        var r = coherence ?? 0;
        var (eager, critical) = (ColumnOf(CoherenceThresholds.Eager, width), ColumnOf(CoherenceThresholds.Critical, width));
        var (reached, line) = ((int)Math.Round(Math.Clamp(r, 0, 1) * width), new FrameLine());
        for (var column = 0; column < width; column++)
        {
            if (column == eager || column == critical) line.Add($"{glyphs.Tick}", Tone.Strong);
            else if (column < reached) line.Add($"{glyphs.Full}", Thresholds.ToneOf(r));
            else line.Add($"{glyphs.Empty}", Tone.Faint);
        }

        return line;
    }

    /// <summary>Draws the labels: "0.8" ends and "z_c" begins at its tick.</summary>
    public static FrameLine Labels(int width)
    {
        var (eager, critical) = (ColumnOf(CoherenceThresholds.Eager, width), ColumnOf(CoherenceThresholds.Critical, width));
        return FrameLine.Of(EagerLabel.PadLeft(eager + 1).PadRight(critical) + CriticalLabel, Tone.Faint);
    }

    private static int ColumnOf(double threshold, int width) => (int)(threshold * width);
}

/// <summary>Draws values from 0 to 1 as columns of eight heights, newest at the right.</summary>
public static class Sparkline
{
    /// <param name="values">The values, oldest first; null for a gap. The oldest are omitted if there are too many.</param>
    /// <param name="width">The width in columns.</param>
    /// <param name="glyphs">The characters to use.</param>
    public static FrameLine Draw(IReadOnlyList<double?> values, int width, Glyphs glyphs)
    {
        var line = FrameLine.Of(new string(' ', Math.Max(0, width - values.Count)));
        var highest = glyphs.Levels.Length - 1;
        foreach (var value in values.Skip(Math.Max(0, values.Count - width)))
        {
            if (value is not { } r) line.Add(" ");
            else line.Add($"{glyphs.Levels[Math.Clamp((int)(r * glyphs.Levels.Length), 0, highest)]}", Thresholds.ToneOf(r));
        }

        return line;
    }
}
