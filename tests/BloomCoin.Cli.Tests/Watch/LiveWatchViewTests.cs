using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Cli.Watch;
using Spectre.Console;

namespace BloomCoin.Cli.Tests.Watch;

/// <summary>The complete live view, and its output on a terminal.</summary>
public sealed class LiveWatchViewTests
{
    private static readonly DateTimeOffset Noon = new(2025, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_live_view_of_a_mining_node_at_80_by_24()
    {
        var lines = WatchFrame.Draw(Mining(contributors: 3), 80, 24, Glyphs.Unicode);
        Assert.InRange(lines.Count, 15, 23);
        Assert.All(lines, line => Assert.Equal(80, line.Width));
        var text = string.Join('\n', lines.Select(line => line.ToString().TrimEnd()));
        Assert.All(
            [
                "BloomCoin devnet   2025-01-01T12:00:00Z",
                "tip     1234  deadbeef0000  4 s old",
                "blocks  12.4 a minute over 2 min",
                "sync    1234 of 1300, 5 peers, from peer:203.0.113.5:",   // truncated to the width
                "phases  height 1235, coherence 0.9123, above z_c",
                "miner:0  attempt 1, round 321, r 0.750, 6 blocks",
                "3 contributors              coherence     share   age",
                "  miner:0                      0.9500    33.3 %   1 s",
                "  203.0.0.0/16                 0.9000    33.3 %   2 s",
                "  trusted                      0.9000    33.3 %   3 s",
            ],
            expected => Assert.Contains(expected, text, StringComparison.Ordinal));
    }

    [Fact]
    public void Contributors_that_do_not_fit_are_counted()
    {
        var lines = WatchFrame.Draw(Mining(contributors: 1500), 80, 24, Glyphs.Unicode);
        Assert.Equal(23, lines.Count);
        Assert.Equal("  and 1496 more", lines[^1].ToString().TrimEnd());
    }

    [Fact]
    public void More_miners_than_fit_are_counted()
    {
        var state = Mining(contributors: 3);
        var status = state.Node!.Status;
        var lines = WatchFrame.Draw(state with { Node = state.Node with { Status = status with { Miners = [.. Enumerable.Repeat(status.Miners[0], 8)] } } }, 80, 24, Glyphs.Unicode);
        Assert.Contains(lines, line => line.ToString().StartsWith("and 4 more miners", StringComparison.Ordinal));
    }

    [Theory, InlineData(80, 24), InlineData(40, 10), InlineData(20, 2), InlineData(1, 1), InlineData(300, 100), InlineData(76, 18)]
    public void The_live_view_fits_the_terminal(int width, int height)
    {
        var lines = WatchFrame.Draw(Mining(contributors: 200) with { Loss = new string('x', 500) }, width, height, Glyphs.Ascii);
        Assert.InRange(lines.Count, 1, Math.Max(1, height - 1));
        Assert.All(lines, line => Assert.Equal(width, line.Width));
    }

    [Fact]
    public void A_lost_node_is_reported_above_its_last_state()
    {
        var lines = WatchFrame.Draw(Mining(contributors: 3) with { Loss = "no answer for 4 s, retrying" }, 80, 24, Glyphs.Unicode);
        Assert.Equal([new FrameSpan("no answer for 4 s, retrying", Tone.Alarm)], lines[1].Spans.Take(1));
        Assert.Contains("tip     1234", lines[2].ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void What_needs_attention_is_above_the_state_and_wraps()
    {
        var state = Mining(contributors: 3);
        var status = state.Node!.Status with { Health = new HealthFacts("Degraded", ["2 of 3 sealers must run, and only one has sealed", "the clock of this machine is 60 s ahead"]) };
        var lines = WatchFrame.Draw(state with { Node = state.Node with { Status = status } }, 80, 24, Glyphs.Unicode);
        Assert.Equal(
            ["2 of 3 sealers must run, and only one has sealed; the clock of this machine is", "60 s ahead"],
            lines.Skip(1).Take(2).Select(line => line.ToString().TrimEnd()));
        Assert.Equal(Tone.Alarm, lines[2].Spans[0].Tone);
        Assert.Contains("tip     1234", lines[3].ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_state_overwrites_the_previous_one_and_the_last_remains()
    {
        using var written = new StringWriter();
        var console = AnsiConsole.Create(new()
        {
            Ansi = AnsiSupport.Yes,
            ColorSystem = ColorSystemSupport.Standard,
            Interactive = InteractionSupport.Yes,
            Out = new AnsiConsoleOutput(written),
        });
        (console.Profile.Width, console.Profile.Height, console.Profile.Capabilities.Unicode) = (80, 24, true);
        var state = Mining(contributors: 3);
        await new LiveWatchView(console).Run(show =>
        {
            show(state with { Node = null });
            show(state);
            return Task.FromResult(state);
        });

        var text = written.ToString();
        Assert.Contains("waiting for the node's first answer", text, StringComparison.Ordinal);
        Assert.Contains("\u001b[2A", text, StringComparison.Ordinal);   // moves up to overwrite the first state
        Assert.Contains("\u001b[1;32m", text, StringComparison.Ordinal);   // above z_c: bold green
        Assert.EndsWith("\u001b[?25h", text, StringComparison.Ordinal);   // shows the cursor again
        Assert.True(text.LastIndexOf("3 contributors", StringComparison.Ordinal) > text.IndexOf("waiting", StringComparison.Ordinal));
        Assert.DoesNotContain("\u001b[38;2", text, StringComparison.Ordinal);
    }

    private static WatchState Mining(int contributors)
    {
        var phases = new PhasesFacts(
            1235,
            0.9123f,
            0.785,
            contributors,
            [
                new("miner:0", 0.95f, 1 / 3d, 1.9),
                new("203.0.0.0/16", 0.9f, 1 / 3d, 2),
                .. Enumerable.Range(3, Math.Min(1000, contributors) - 2).Select(second => new ContributionFacts("trusted", 0.9f, 1 / 3d, second)),   // the limit of a round
            ],
            [.. Enumerable.Range(0, 63).Select(i => 0.785 + (i * 0.01))]);
        var status = new StatusFacts(
            "devnet", 1234, "deadbeef" + new string('0', 56), UtcTime.Format(Noon.AddSeconds(-4)), new(true, 1234, 1300, 5, null, "peer:203.0.113.5:8333"), 1235, phases.Coherence,
            contributors, [new("miner:0", 1235, 1, 321, 0.75, 1.25, 6, 9)], 0, [], []);
        return new(Noon, new(status, phases), 12.4, TimeSpan.FromMinutes(2), [0.25, 0.5, null, 0.85, 0.9], null);
    }
}
