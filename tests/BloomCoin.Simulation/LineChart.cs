using System.Globalization;

namespace BloomCoin.Simulation;

/// <summary>A chart with one or more lines, as an SVG image. Both axes start at 0.</summary>
/// <param name="title">The title.</param>
/// <param name="across">The label of the horizontal axis, with its unit.</param>
/// <param name="up">The label of the vertical axis, with its unit.</param>
/// <param name="lines">The lines. A legend names them in this order.</param>
public sealed class LineChart(string title, string across, string up, IReadOnlyList<ChartLine> lines)
{
    /// <summary>Colours that remain distinct for colour-blind readers and in print.</summary>
    public const string Blue = "#0072b2", Orange = "#d55e00", Green = "#009e73", Grey = "#777777";

    private const int Width = 800, Height = 450, Left = 80, Right = 30, Top = 60, Bottom = 70;

    /// <summary>The most intervals between the marks of an axis.</summary>
    private const int MaxIntervals = 8;

    public void Write(TextWriter output)
    {
        var (stepX, endX) = Scale(lines.Max(line => line.Points.Max(point => point.X)));
        var (stepY, endY) = Scale(lines.Max(line => line.Points.Max(point => point.Y)));
        double X(double value) => Left + (value / endX * (Width - Left - Right));
        double Y(double value) => Height - Bottom - (value / endY * (Height - Top - Bottom));
        void Line(FormattableString text) => output.WriteLine(FormattableString.Invariant(text));

        Line($"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {Width} {Height}\" font-family=\"sans-serif\" font-size=\"15\" fill=\"#222222\">");
        Line($"<rect width=\"{Width}\" height=\"{Height}\" fill=\"#ffffff\"/>");
        Line($"<text x=\"{Left}\" y=\"32\" font-size=\"20\" font-weight=\"bold\">{title}</text>");
        for (var value = 0.0; value <= endY * 1.001; value += stepY)
        {
            Line($"<path d=\"M{Left} {Y(value):0.0}H{Width - Right}\" stroke=\"#dddddd\"/>");
            Line($"<text x=\"{Left - 10}\" y=\"{Y(value) + 5:0.0}\" text-anchor=\"end\">{Label(value)}</text>");
        }

        for (var value = 0.0; value <= endX * 1.001; value += stepX)
            Line($"<text x=\"{X(value):0.0}\" y=\"{Height - Bottom + 24}\" text-anchor=\"middle\">{Label(value)}</text>");

        Line($"<text x=\"{(Left + Width - Right) / 2}\" y=\"{Height - 16}\" text-anchor=\"middle\">{across}</text>");
        Line($"<text transform=\"translate(24 {(Top + Height - Bottom) / 2}) rotate(-90)\" text-anchor=\"middle\">{up}</text>");
        foreach (var (index, line) in lines.Index())
        {
            var style = FormattableString.Invariant($"stroke=\"{line.Colour}\" stroke-width=\"3\" fill=\"none\"{(line.IsDashed ? " stroke-dasharray=\"7 5\"" : "")}");
            var points = string.Join(' ', line.Points.Select(point => FormattableString.Invariant($"{X(point.X):0.0},{Y(point.Y):0.0}")));
            var legend = Height - Bottom - 24 - (26 * (lines.Count - 1 - index));
            Line($"<polyline points=\"{points}\" {style}/>");
            Line($"<path d=\"M{Width - 290} {legend - 5}h34\" {style}/>");
            Line($"<text x=\"{Width - 246}\" y=\"{legend}\">{line.Name}</text>");
        }

        Line($"</svg>");
    }

    /// <summary>Returns a round distance between the marks of an axis, and its end.</summary>
    private static (double Step, double End) Scale(double largest)
    {
        var step = Math.Pow(10, Math.Floor(Math.Log10(largest)) - 1);
        foreach (var factor in (double[])[2, 2.5, 2, 2, 2.5, 2])
        {
            if (largest / step <= MaxIntervals) break;
            step *= factor;
        }

        return (step, Math.Ceiling(largest / step) * step);
    }

    private static string Label(double value) => value.ToString("0.###", CultureInfo.InvariantCulture);
}

/// <summary>A line of a chart.</summary>
/// <param name="Name">Its name in the legend.</param>
/// <param name="Colour">Its colour.</param>
/// <param name="IsDashed">Whether it is dashed, for a reference that was not measured.</param>
/// <param name="Points">Its points, from left to right.</param>
public sealed record ChartLine(string Name, string Colour, bool IsDashed, IReadOnlyList<(double X, double Y)> Points);
