using BloomCoin.Chain;

namespace BloomCoin.Cli.Watch;

/// <summary>Text with a tone.</summary>
public readonly record struct FrameSpan(string Text, Tone Tone);

/// <summary>A line of the live view. Every character is one column wide.</summary>
public sealed class FrameLine
{
    private readonly List<FrameSpan> _spans = [];

    public IReadOnlyList<FrameSpan> Spans => _spans;

    /// <summary>The width in columns.</summary>
    public int Width { get; private set; }

    public static FrameLine Of(string text, Tone tone = Tone.Plain) => new FrameLine().Add(text, tone);

    public FrameLine Add(string text, Tone tone = Tone.Plain)
    {
        if (text.Length == 0) return this;
        if (_spans is [.., var last] && last.Tone == tone) _spans[^1] = new(last.Text + text, tone);
        else _spans.Add(new(text, tone));
        Width += text.Length;
        return this;
    }

    public FrameLine Add(FrameLine other)
    {
        foreach (var span in other.Spans) Add(span.Text, span.Tone);
        return this;
    }

    /// <summary>Returns the line, truncated or padded to a width.</summary>
    public FrameLine Fit(int width)
    {
        var fitted = new FrameLine();
        foreach (var span in _spans)
        {
            var space = width - fitted.Width;
            fitted.Add(span.Text.Length <= space ? span.Text : span.Text[..space], span.Tone);
        }

        return fitted.Add(new string(' ', width - fitted.Width));
    }

    public override string ToString() => string.Concat(_spans.Select(span => span.Text));
}

/// <summary>
/// The meaning of a piece of text. The palette of the terminal determines its colour, so it is readable on light and dark backgrounds.
/// </summary>
public enum Tone
{
    Plain,
    Strong,
    Faint,

    /// <summary>A coherence of at least 0.8, where gossip becomes eager.</summary>
    Near,

    /// <summary>A coherence of at least z_c.</summary>
    Bloomed,

    /// <summary>The mean field of the oscillators.</summary>
    Mean,
    Alarm,
}

/// <summary>Maps a coherence to a tone, by the thresholds at which the network changes its behaviour (spec/wire-protocol 4).</summary>
public static class Thresholds
{
    public static Tone ToneOf(double coherence) => coherence switch
    {
        >= CoherenceThresholds.Critical => Tone.Bloomed,
        >= CoherenceThresholds.Eager => Tone.Near,
        _ => Tone.Plain,
    };
}

/// <summary>The characters to draw with.</summary>
/// <param name="HasBraille">Whether to draw dots as braille characters.</param>
/// <param name="Levels">Eight characters for increasing heights.</param>
/// <param name="Full">The filled part of a bar.</param>
/// <param name="Empty">The empty part of a bar.</param>
/// <param name="Tick">A threshold on a bar.</param>
public sealed record Glyphs(bool HasBraille, string Levels, char Full, char Empty, char Tick)
{
    public static readonly Glyphs Unicode = new(true, "▁▂▃▄▅▆▇█", '█', '░', '┃');

    /// <summary>For terminals without UTF-8.</summary>
    public static readonly Glyphs Ascii = new(false, "_.-~=+*#", '#', '.', '|');

    /// <summary>Returns the character that replaces a cell of dots on a terminal without braille.</summary>
    public static char DotOf(Tone tone) => tone switch
    {
        Tone.Faint => '.',
        Tone.Mean => '*',
        _ => 'o',
    };
}
