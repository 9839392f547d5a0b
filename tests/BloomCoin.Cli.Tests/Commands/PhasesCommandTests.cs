using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Terminal;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Web.Facts;
using Spectre.Console;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class PhasesCommandTests : IDisposable
{
    private readonly FakeNode _node = new(LinkedBlocks.Build(4));
    private readonly TestApp _app;

    public PhasesCommandTests()
    {
        _app = new(_node);
        _node.Rounds[4] = new(
            new MergedPhases(4, 4, 0.9123f, FakeNode.Phases(16384)),
            1.5707963267948966,
            [
                new("miner:0", 0, 0.95f, 0.33333333, TimeSpan.FromSeconds(1.24)),
                new(null, 4ul << 32 | 0xCB00_0000, 0.9f, 0.25, TimeSpan.FromSeconds(12)),
                new(null, 6ul << 32 | 0x2001_0DB8, 0.875f, 0.25, TimeSpan.Zero),
                new(null, 0, 0.5f, 0.16666667, TimeSpan.FromSeconds(59.96)),
            ]);
    }

    public void Dispose() => _app.Dispose();

    [Fact]
    public void A_terminal_gets_a_table_of_the_contributors_and_only_the_number_of_strangers()
    {
        using var output = new StringWriter();
        var screen = AnsiConsole.Create(new() { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No });
        PhasesFacts.Of(_node.Rounds[4]).WriteTo(new FactSheet(output, screen), withPhases: false);
        Assert.Matches(@"(?s)strangers +2, .*miner:0 +0\.95 +33 % +1\.2 s", output.ToString());
        Assert.DoesNotContain("203.0", output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_phases_for_the_next_block_are_shown_by_default()
    {
        Assert.Equal(0, await _app.Run("phases"));
        Assert.Equal(
            """
            height           4
            coherence        0.9123
            mean_phase       1.570796
            contributors     4
            contribution     miner:0 coherence 0.95 share 0.3333 age 1.2 s
            contribution     203.0.0.0/16 coherence 0.9 share 0.25 age 12 s
            contribution     2001:db8::/32 coherence 0.875 share 0.25 age 0 s
            contribution     trusted coherence 0.5 share 0.1667 age 60 s

            """.ReplaceLineEndings(),
            _app.Output);
    }

    [Fact]
    public async Task Phases_are_listed_in_radians_on_request()
    {
        Assert.Equal(0, await _app.Run("phases", "4", "--phases"));
        var phases = _app.Output.Split(Environment.NewLine).Where(line => line.StartsWith("phase ", StringComparison.Ordinal)).ToList();
        Assert.Equal(63, phases.Count);
        Assert.Equal("phase            0 0.809942", phases[0]);   // 2 pi (16384 - 31 * 256) / 65536
        Assert.Equal("phase            31 1.570796", phases[31]);
    }

    [Fact]
    public async Task Json_always_has_the_phases()
    {
        Assert.Equal(0, await _app.Run("phases", "--json"));
        var json = JsonDocument.Parse(_app.Output).RootElement;
        Assert.Equal(
            ["height", "coherence", "mean_phase", "contributors", "contributions", "phases"],
            json.EnumerateObject().Select(property => property.Name));
        Assert.Equal((63, 1.570796), (json.GetProperty("phases").GetArrayLength(), json.GetProperty("phases")[31].GetDouble()));
        Assert.Equal(
            """{"origin":"203.0.0.0/16","coherence":0.9,"share":0.25,"age":12}""",
            JsonSerializer.Serialize(json.GetProperty("contributions")[1]));
    }

    [Theory, InlineData(5), InlineData(90_000)]
    public async Task A_height_without_phases_exits_1(int height)
    {
        Assert.Equal(1, await _app.Run("phases", $"{height}"));
        Assert.Equal($"bloom: no phases for height {height}; the tip is at height 3{Environment.NewLine}", _app.Error);
        Assert.Empty(_app.Output);
    }

    [Fact]
    public async Task The_error_without_a_height_names_the_next_one()
    {
        _node.Rounds.Clear();
        Assert.Equal(1, await _app.Run("phases"));
        Assert.StartsWith("bloom: no phases for height 4; ", _app.Error, StringComparison.Ordinal);
    }

    [Fact]   // a node without peers usually finds a block before it merges phases
    public async Task The_phases_of_the_miner_are_shown_when_there_is_no_merge()
    {
        _node.Rounds.Clear();
        _node.Miners[1] = new(true, 4, 0, 120, 0.75, 1.5707963, FakeNode.Phases(16384), 7, 0);
        Assert.Equal(0, await _app.Run("phases"));
        Assert.Equal(
            """
            height           4
            coherence        0.75
            mean_phase       1.570796
            contributors     1
            contribution     miner:1 coherence 0.75 share 1 age 0 s

            """.ReplaceLineEndings(),
            _app.Output);
        Assert.Equal(1, await _app.Run("phases", "3"));   // the miner works on another height
    }
}
