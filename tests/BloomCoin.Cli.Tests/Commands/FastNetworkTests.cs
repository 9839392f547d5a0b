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

    [Theory]
    [InlineData("--min-block-time 100ms", "after 25 minutes if payments keep coming, and 21 hours without payments", "after 13 hours if")]
    [InlineData("--block-time 1h", "after about 630 days", "after about 52 years")]
    public async Task New_and_show_say_when_the_default_reward_halves_and_ends(string pace, string halving, string end)
    {
        Assert.Equal(0, await _app.Run(["network", "new", Folder, "--sealers", "1", .. pace.Split(' ')]));
        using var shown = new TestApp(node: null);
        Assert.Equal(0, await shown.Run("network", "show", Path.Combine(Folder, "network.json")));
        Assert.All([_app, shown], app =>
        {
            Assert.Equal($"every 15127 blocks: {halving}", app.Fact("reward_halves"));
            Assert.StartsWith($"at height 453810, counted from genesis_time: {end}", app.Fact("reward_ends"), StringComparison.Ordinal);
        });
        Assert.Equal((1ul, 0ul), (Rewards.At(453_809), Rewards.At(453_810)));
    }

    [Theory, InlineData(15_127, false), InlineData(15_128, true)]
    public async Task A_halving_after_a_change_of_the_reward_is_not_announced(int height, bool halves)
    {
        var network = NetworkDefinition.Devnet with { Name = "shop", GenesisTime = 1_767_225_600, Sealers = [TestBlocks.Bob] };
        var json = (network with { Changes = [new(height, network.Sealers) { Reward = 1 }] }).ToJson();
        await File.WriteAllTextAsync(_app.PathOf("network.json"), json, TestContext.Current.CancellationToken);
        Assert.Equal(0, await _app.Run("network", "show", _app.PathOf("network.json")));
        Assert.Equal((halves, null), (_app.Fact("reward_halves") is not null, _app.Fact("reward_ends")));
    }

    [Theory]
    [InlineData("--coins 5", 200u, "has fast blocks, which cannot be changed later. To do without them")]
    [InlineData("--reward 0", 200u, "has fast blocks"), InlineData("--coins 5 --idle-time none --private", 200u, "has fast blocks")]
    [InlineData("--coins 5 --block-time 5s --min-block-time 1s", 1000u, "has fast blocks")]
    [InlineData("--min-block-time 200ms", 200u, "has fast blocks, which cannot be changed later. Its reward soon halves")]
    [InlineData("--coins 5 --min-block-time none", null, "has no fast blocks. ")]
    [InlineData("--coins 5 --block-time 5s", null, "has no fast blocks, because you have named --block-time")]
    [InlineData("--coins 5 --reward 1", null, "has no fast blocks, because its blocks pay a reward")]
    [InlineData("--symbol SHOP", null, "has no fast blocks, because its blocks pay a reward")]
    public async Task A_network_without_a_reward_has_fast_blocks_unless_its_creator_names_a_pace(string options, uint? time, string says)
    {
        Assert.Equal(0, await _app.Run(["network", "new", Folder, "--sealers", "3", .. options.Split(' ')]));
        Assert.Equal((5u, time), (Created.BlockTime, Created.MinBlockTimeMs));
        Assert.Contains($"The network {says}", _app.Output);
        Assert.Null(_app.Fact("reward_paid"));
    }

    [Theory, InlineData("200ms", "1", true), InlineData("200ms", "0", false), InlineData("none", "1", false)]
    public async Task A_change_says_how_often_fast_blocks_pay_its_reward(string time, string reward, bool says)
    {
        Assert.Equal(0, await _app.Run("network", "new", Folder, "--sealers", "3", "--reward", "2", "--min-block-time", time));
        using var app = new TestApp(new FakeNode([.. TestBlocks.Chain(10).Select(block => block.Bytes.ToArray())]))
        {
            Network = ChainParameters.Sealed(Created),
        };
        Assert.Equal(0, await app.Run("network", "change", Path.Combine(Folder, "network.json"), "--reward", reward));
        Assert.Equal(says ? "every 200 ms while payments wait, or 432000 times a day" : null, app.Fact("reward_paid")?.Split(':')[0]);
    }

    [Theory, InlineData("99ms"), InlineData("2s"), InlineData("200"), InlineData("0.2s"), InlineData("ms")]
    public async Task A_bad_value_creates_nothing(string words)
    {
        Assert.NotEqual(0, await _app.Run(["network", "new", Folder, "--sealers", "3", "--min-block-time", .. words.Split(' ')]));
        Assert.False(Directory.Exists(Folder));
    }
}
