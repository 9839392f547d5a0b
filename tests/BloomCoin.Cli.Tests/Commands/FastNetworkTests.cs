using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class FastNetworkTests : IDisposable
{
    private readonly TestApp _app = new(node: null);

    private string Folder => _app.PathOf("shop");

    private NetworkDefinition Created => NetworkDefinition.Parse(File.ReadAllBytes(Path.Combine(Folder, "network.json")));

    public void Dispose() => _app.Dispose();

    [Theory, InlineData("200ms", 200u), InlineData("1s", 1000u)]
    public async Task The_option_makes_fast_blocks_in_which_a_planned_change_is_counted(string time, uint milliseconds)
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "3", "--min-block-time", time));
        Assert.Contains($"min_block_time   {milliseconds} ms", _app.Output);
        Assert.Equal(10 + (60_000 / (int)milliseconds), Handover.Plan(Created, tip: 10, TimeSpan.FromMinutes(1)).Height);
        Assert.Contains("at most 7d", Handover.Plan(Created, tip: 10, TimeSpan.FromDays(8)).Fault);
    }

    [Fact]
    public async Task Without_the_option_the_command_only_mentions_it()
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "3"));
        Assert.Null(Created.MinBlockTimeMs);
        Assert.Contains("--min-block-time 200ms", _app.Output);
    }

    [Theory, InlineData("99ms"), InlineData("2s"), InlineData("200"), InlineData("0.2s"), InlineData("ms"), InlineData("200ms --no-votes")]
    public async Task A_bad_value_creates_nothing(string words)
    {
        Assert.NotEqual(0, await _app.Run(["network", "new", Folder, "--sealers", "3", "--min-block-time", .. words.Split(' ')]));
        Assert.False(Directory.Exists(Folder));
    }
}
