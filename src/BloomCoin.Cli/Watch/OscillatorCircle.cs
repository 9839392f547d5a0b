using BloomCoin.Phases;

namespace BloomCoin.Cli.Watch;

/// <summary>
/// Draws oscillators as points on the unit circle, with angle 0 at the right and counter-clockwise, and their mean field as a line from the centre.
/// </summary>
/// <remarks>Points at nearly the same angle are stacked outwards, so that a bloom appears as a peak and not as one dot.</remarks>
public static class OscillatorCircle
{
    /// <summary>The number of arcs in which points are stacked. An arc has 5 degrees, about one dot on the circle.</summary>
    private const int Arcs = 72;

    /// <summary>The number of dots that form the inner circle.</summary>
    private const int DialDots = 48;

    /// <summary>The radius of the circle as a part of the available radius. The rest is for stacked points.</summary>
    private const double CircleRadius = 0.6;

    /// <summary>The distance between the inner circle and the points, and between stacked points, in dots.</summary>
    private const double Gap = 2;

    /// <param name="radians">The phases; empty to draw only the inner circle.</param>
    /// <param name="columns">The width in characters.</param>
    /// <param name="rows">The height in characters.</param>
    /// <param name="glyphs">The characters to use.</param>
    public static IReadOnlyList<FrameLine> Draw(IReadOnlyList<double> radians, int columns, int rows, Glyphs glyphs)
    {
        ushort[] phases = [.. radians.Select(Quantization.Quantize)];
        var grid = new DotGrid(columns, rows);
        var radius = Math.Min(grid.Width, grid.Height) / 2.0 - 1;
        var circle = CircleRadius * radius;
        for (var i = 0; i < DialDots; i++) Set(grid, circle - Gap, 2 * Math.PI * i / DialDots, Tone.Faint);

        var order = OrderParameter.Of(phases);
        for (var length = 0.0; length <= order.R * (circle - Gap); length++) Set(grid, length, order.Psi, Tone.Mean);

        var (inArc, highest) = (new int[Arcs], 1);
        foreach (var phase in phases) highest = Math.Max(highest, ++inArc[ArcOf(phase)]);
        Array.Clear(inArc);
        var gap = Math.Min(Gap, (radius - circle) / highest);
        var tone = Thresholds.ToneOf(order.R) is var reached and not Tone.Plain ? reached : Tone.Strong;
        foreach (var phase in phases) Set(grid, circle + gap * inArc[ArcOf(phase)]++, Quantization.ToRadians(phase), tone);
        return grid.Draw(glyphs);
    }

    private static int ArcOf(ushort phase) => phase * Arcs / Quantization.StepsPerTurn;

    private static void Set(DotGrid grid, double radius, double angle, Tone tone)
    {
        var (sine, cosine) = Math.SinCos(angle);
        grid.Set(grid.Width / 2.0 + radius * cosine, grid.Height / 2.0 - radius * sine, tone);
    }
}

/// <summary>A grid of dots. A braille character has two columns and four rows of dots, so their distance is about equal in both directions.</summary>
/// <param name="columns">The width in characters.</param>
/// <param name="rows">The height in characters.</param>
public sealed class DotGrid(int columns, int rows)
{
    private const char FirstBraille = '\u2800';

    /// <summary>Compensates rounding errors of sines, so that angles of 90 and 270 degrees fall into the same column.</summary>
    private const double Rounding = 1e-9;

    /// <summary>The bits of a braille character by row, for the left and the right column (Unicode 3.0, Braille Patterns).</summary>
    private static readonly byte[] Left = [0x01, 0x02, 0x04, 0x40], Right = [0x08, 0x10, 0x20, 0x80];

    private readonly byte[] _dots = new byte[columns * rows];
    private readonly Tone[] _tones = new Tone[columns * rows];

    /// <summary>The width in dots.</summary>
    public int Width => columns * 2;

    /// <summary>The height in dots.</summary>
    public int Height => rows * 4;

    /// <summary>Sets a dot. Ignores positions outside of the grid. A character gets the tone of its last dot.</summary>
    /// <param name="x">The distance from the left edge, in dots.</param>
    /// <param name="y">The distance from the upper edge, in dots.</param>
    /// <param name="tone">The tone.</param>
    public void Set(double x, double y, Tone tone)
    {
        var (column, row) = ((int)Math.Floor(x + Rounding), (int)Math.Floor(y + Rounding));
        if (column < 0 || row < 0 || column >= Width || row >= Height) return;
        var cell = row / 4 * columns + column / 2;
        _dots[cell] |= (column % 2 == 0 ? Left : Right)[row % 4];
        _tones[cell] = tone;
    }

    /// <summary>Returns the lines, each as wide as the grid.</summary>
    /// <param name="glyphs">The characters to use.</param>
    public IReadOnlyList<FrameLine> Draw(Glyphs glyphs) => [.. Enumerable.Range(0, rows).Select(row => Line(row, glyphs))];

    private FrameLine Line(int row, Glyphs glyphs)
    {
        var line = new FrameLine();
        for (var cell = row * columns; cell < (row + 1) * columns; cell++)
        {
            if (_dots[cell] == 0) line.Add(" ");
            else line.Add($"{(glyphs.HasBraille ? (char)(FirstBraille + _dots[cell]) : Glyphs.DotOf(_tones[cell]))}", _tones[cell]);
        }

        return line;
    }
}
