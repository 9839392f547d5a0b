using BloomCoin.Chain;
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

        using var app = new TestApp(new FakeNode([.. TestBlocks.Chain(10).Select(block => block.Bytes.ToArray())]))
        {
            Network = ChainParameters.Sealed(Created),
        };
        string[] change = ["network", "change", Path.Combine(Folder, "network.json"), "--reward", "1", "--after"];
        Assert.NotEqual(0, await app.Run([.. change, "8d"]));
        Assert.Equal(0, await app.Run([.. change, "10m"]));
        Assert.Equal(9 + (600_000 / (int)milliseconds), Assert.Single(Created.Changes).Height);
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
