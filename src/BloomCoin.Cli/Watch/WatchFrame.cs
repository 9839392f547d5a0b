using BloomCoin.Chain;
using BloomCoin.Cli.Terminal;
using static System.FormattableString;

namespace BloomCoin.Cli.Watch;

/// <summary>Draws the live view: the state of the node, the phases for the next block, the miners, and the contributors.</summary>
/// <remarks>Designed for 80 x 24 characters. A smaller terminal omits the circle first, and then the lowest lines.</remarks>
public static class WatchFrame
{
    private const int CircleColumns = 26, CircleRows = 13, LeastColumns = 76, LeastRows = 18;
    private const int Label = 8, SparklineLabel = 12, MaxAlarmLines = 6;

    /// <param name="state">The state to draw.</param>
    /// <param name="width">The width of the terminal in columns.</param>
    /// <param name="height">The height of the terminal in rows. The last row remains free for the cursor.</param>
    /// <param name="glyphs">The characters to use.</param>
    public static IReadOnlyList<FrameLine> Draw(WatchState state, int width, int height, Glyphs glyphs)
    {
        var lines = new List<FrameLine> { Title(state) };
        lines.AddRange(Wrap(state.Loss ?? string.Join("; ", state.Node?.Status.Health?.Reasons ?? []), width).Take(MaxAlarmLines).Select(line => FrameLine.Of(line, Tone.Alarm)));
        if (state.Node is { } node)
        {
            var hasCircle = width >= LeastColumns && height >= LeastRows;
            var upper = Upper(state, node, hasCircle ? width - CircleColumns - 2 : width - 1, glyphs);
            lines.AddRange(hasCircle ? Beside(upper, OscillatorCircle.Draw(node.Phases?.Phases ?? [], CircleColumns, CircleRows, glyphs), width) : upper);
            lines.Add(History(state.Coherences, width - 1, glyphs));
            lines.Add(new FrameLine());
            lines.AddRange(Contributors(node, height - 1 - lines.Count));
        }
        else if (state.Loss is null)
        {
            lines.Add(FrameLine.Of("waiting for the node's first answer"));
        }

        return [.. lines.Take(Math.Max(1, height - 1)).Select(line => line.Fit(width))];
    }

    /// <summary>Breaks a text between its words. A longer word has a line of its own. Returns at least one line.</summary>
    private static IEnumerable<string> Wrap(string text, int width)
    {
        var line = "";
        foreach (var word in text.Split(' '))
        {
            if (line.Length > 0 && line.Length + 1 + word.Length > width)
            {
                yield return line;
                line = "";
            }

            line += line.Length == 0 ? word : $" {word}";
        }

        yield return line;
    }

    private static FrameLine Title(WatchState state) => new FrameLine()
        .Add(state.Node is null ? "BloomCoin" : $"BloomCoin {state.Node.Status.Network}", Tone.Strong)
        .Add($"   {UtcTime.Format(state.Now)}   Ctrl+C ends", Tone.Faint);

    private static List<FrameLine> Upper(WatchState state, NodeSnapshot node, int width, Glyphs glyphs)
    {
        var (status, r) = (node.Status, (double?)node.Status.Coherence);
        var lines = new List<FrameLine>
        {
            Fact("tip", $"{status.Height}  {ShortHash.Of(status.Hash)}  {Age.Format(state.TipAge)} old"),
            Fact("blocks", Blocks(state)),
            Fact("sync", $"{Sync(status.Sync)}"),
            new(),
            Fact("phases", $"height {status.WorkingHeight}, {Describe(r)}"),
            CoherenceBar.Draw(r, width, glyphs),
            CoherenceBar.Labels(width),
            new(),
        };
        if (status.Miners.Count == 0) lines.Add(FrameLine.Of("no active miners", Tone.Faint));
        var space = CircleRows - lines.Count;
        lines.AddRange(status.Miners.Take(space).Select(Miner));
        if (status.Miners.Count > space) lines[^1] = FrameLine.Of(Invariant($"and {status.Miners.Count - space + 1} more miners"));
        return lines;
    }

    private static FormattableString Blocks(WatchState state) => state.BlocksAMinute is { } rate
        ? (FormattableString)$"{rate:0.0} a minute over {Age.Format(state.RateSpan)}"
        : $"counting";

    private static string Sync(SyncFacts sync)
    {
        var peers = Count(sync.Peers, "peer");
        return sync.Running
            ? Invariant($"{sync.Height} of {sync.HeaderHeight}, {peers}{(sync.Source is { } source ? $", from {source}" : "")}")
            : $"idle, {peers}";
    }

    private static FormattableString Describe(double? coherence) => coherence switch
    {
        null => $"no phases yet",
        >= CoherenceThresholds.Critical => $"coherence {coherence:0.0000}, above z_c",
        >= CoherenceThresholds.Eager => $"coherence {coherence:0.0000}, above 0.8",
        _ => $"coherence {coherence:0.0000}",
    };

    private static FrameLine Miner(MinerFacts miner) => FrameLine.Of(Invariant(
        $"{miner.Name}  attempt {miner.Attempt}, round {miner.Round}, r {miner.Coherence:0.000}, {Count(miner.Blocks, "block")}"));

    private static FrameLine History(IReadOnlyList<double?> coherences, int width, Glyphs glyphs)
    {
        var columns = Math.Min(CoherenceHistory.Count, Math.Max(0, width - SparklineLabel));
        return Sparkline.Draw(coherences, columns, glyphs).Add($"  last {Age.Format(columns * CoherenceHistory.Step)}", Tone.Faint);
    }

    private static IEnumerable<FrameLine> Contributors(NodeSnapshot node, int space)
    {
        if (node.Phases is not { } phases || space <= 0) yield break;
        var all = Math.Max(phases.Contributors, phases.Contributions.Count);   // untrusted peers are listed too, but not merged
        yield return new FrameLine()
            .Add(Count(phases.Contributors, "contributor").PadRight(28), Tone.Strong)
            .Add("coherence     share   age", Tone.Faint);
        var shown = all < space ? all : Math.Max(0, space - 2);
        foreach (var (origin, coherence, share, age) in phases.Contributions.Take(shown))
            yield return FrameLine.Of(Invariant($"  {origin,-26}   {coherence:0.0000}   {share * 100,5:0.0} %   {Age.Format(TimeSpan.FromSeconds(age))}"));

        if (shown < all) yield return FrameLine.Of(Invariant($"  and {all - Math.Min(shown, phases.Contributions.Count)} more"), Tone.Faint);
    }

    private static IEnumerable<FrameLine> Beside(List<FrameLine> left, IReadOnlyList<FrameLine> right, int width)
    {
        var column = width - right[0].Width - 1;
        return right.Select((line, row) => (row < left.Count ? left[row] : new FrameLine()).Fit(column).Add(line));
    }

    private static FrameLine Fact(string name, FormattableString value) =>
        new FrameLine().Add(name.PadRight(Label), Tone.Faint).Add(Invariant(value));

    private static string Count(long number, string noun) => Invariant($"{number} {noun}{(number == 1 ? "" : "s")}");
}
