using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Commands.Monitoring;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Client.Facts;
using Spectre.Console;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class StatusAndTopTests : IDisposable
{
    private readonly FakeNode _node = new(LinkedBlocks.Build(1));
    private readonly TestApp _app;

    public StatusAndTopTests() => _app = new TestApp(_node);

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task Status_shows_the_chain_the_gateways_and_the_silos()
    {
        Assert.Equal(ExitCode.Done, await _app.Run("status"));
        Assert.Equal("0", _app.Fact("height"));
        Assert.Equal("-", _app.Fact("coherence"));
        Assert.Matches("(?m)^gateway-1 +3 +1 +1000/500 +20.0 kB/10.0 kB", _app.Output);
        Assert.Matches("(?m)^compute-1 +10.0.0.1:11111 +42 +25.0 % +300.0 MB", _app.Output);
        Assert.Matches("(?m)^gateway-1 +10.0.0.2:11111 +- +- +-", _app.Output);
    }

    [Fact]
    public async Task Status_reports_that_the_store_cannot_write_blocks()
    {
        _node.Sync = new(false, null, 0, 0, 4, "the chain store failed: database or disk is full");
        Assert.Equal(ExitCode.Done, await _app.Run("status"));
        Assert.Equal("the store cannot write blocks: the chain store failed: database or disk is full", _app.Fact("sync"));
    }

    [Theory]
    [InlineData(PaceState.Idle, 5, "idle: the next block is due with the next payment, or at 2027-01-01T00:05:00Z")]
    [InlineData(PaceState.Stalled, null, "stalled")]
    public async Task Status_says_whether_a_quiet_chain_has_nothing_to_confirm(PaceState state, int? minute, string shown)
    {
        _node.Pace = new(state, minute is { } latest ? new DateTimeOffset(2027, 1, 1, 0, latest, 0, TimeSpan.Zero) : null);
        Assert.Equal(ExitCode.Done, await _app.Run("status"));
        Assert.Equal(shown, _app.Fact("pace"));
    }

    [Fact]
    public async Task Status_as_JSON_has_the_same_facts()
    {
        Assert.Equal(ExitCode.Done, await _app.Run("status", "--json"));
        using var json = JsonDocument.Parse(_app.Output);
        Assert.Equal(1000, json.RootElement.GetProperty("gateways")[0].GetProperty("messages_received").GetInt64());
        Assert.Equal("compute-1", json.RootElement.GetProperty("silos")[0].GetProperty("name").GetString());
    }

    [Fact]
    public async Task Top_prints_one_line_per_update_and_ends_after_its_count()
    {
        Assert.Equal(ExitCode.Done, await _app.Run("top", "--count", "1"));
        Assert.Equal("tip 0 coherence - peers 4 silos 2 messages/s 0.0/0.0", _app.Output.TrimEnd());
    }

    [Theory]
    [InlineData(120, "gateway +inbound +outbound")]
    [InlineData(40, "messages/s in/out")]
    public async Task Top_shows_everything_at_any_width(int width, string heading)
    {
        Assert.Equal(ExitCode.Done, await _app.Run("status", "--json"));
        var status = JsonSerializer.Deserialize(_app.Output, ApiJson.Default.StatusFacts)!;
        using var shown = new StringWriter();
        var screen = AnsiConsole.Create(new() { Ansi = AnsiSupport.No, ColorSystem = ColorSystemSupport.NoColors, Out = new AnsiConsoleOutput(shown) });
        screen.Profile.Width = width;
        screen.Write(TopPicture.Draw(new TopFacts(status, []), width));
        Assert.Matches(heading, shown.ToString());
        Assert.Contains("10.0.0.1:11111", shown.ToString(), StringComparison.Ordinal);
        Assert.All(shown.ToString().ReplaceLineEndings("\n").Split('\n'), line => Assert.InRange(line.Length, 0, width));
    }

    [Fact]
    public void Rates_are_computed_between_two_updates()
    {
        var before = new GatewayFacts("gateway-1", 3, 1, 1000, 500, 20_000, 10_000);
        var now = before with { MessagesReceived = 1300, MessagesSent = 500, BytesReceived = 80_000 };
        Assert.Equal(new GatewayRates("gateway-1", 150, 0, 30_000, 0), GatewayRates.Of(now, before, TimeSpan.FromSeconds(2)));
    }

    [Fact]
    public void The_rates_of_a_restarted_gateway_count_from_its_start()
    {
        var before = new GatewayFacts("gateway-1", 3, 1, 1000, 500, 20_000, 10_000);
        var now = new GatewayFacts("gateway-1", 0, 0, 10, 20, 300, 400);
        Assert.Equal(new GatewayRates("gateway-1", 5, 10, 150, 200), GatewayRates.Of(now, before, TimeSpan.FromSeconds(2)));
        Assert.Equal(new GatewayRates("gateway-1", 5, 10, 150, 200), GatewayRates.Of(now, null, TimeSpan.FromSeconds(2)));
    }
}
