using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>bloom network change, with a node whose chain has height 9 and a block every five seconds.</summary>
public sealed class ChangeNetworkTests : IDisposable
{
    private static readonly Hash256[] Keys = [.. Enumerable.Range(0, 4).Select(n => TestBlocks.VectorKey(n).Address)];

    private static readonly NetworkDefinition Definition = new("shop", 1_735_689_600, 5, Keys[..3], [], []) { IdleTime = 300, Symbol = "SHOP" };

    private readonly TestApp _app = new(new FakeNode([.. TestBlocks.Chain(10).Select(block => block.Bytes.ToArray())])) { Network = ChainParameters.Sealed(Definition) };

    private readonly string _file;

    public ChangeNetworkTests() => _file = _app.FileWith(System.Text.Encoding.UTF8.GetBytes(Definition.ToJson()));

    public void Dispose() => _app.Dispose();

    [Fact]   // the node's service could not read a new file of root
    [NeedsLinux("file modes"), UnsupportedOSPlatform("windows")]
    public async Task The_file_keeps_its_mode_and_a_link_to_it_stays_one()
    {
        const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead;
        await File.AppendAllTextAsync(_file, $"// {new string('-', 2000)}");   // longer than the new contents
        File.SetUnixFileMode(_file, Mode);
        var link = File.CreateSymbolicLink(_app.PathOf("link.json"), _file).FullName;

        Assert.Equal(0, await _app.Run("network", "change", link, "--reward", "1"));

        Assert.Single(Read().Changes);
        Assert.Equal((Mode, _file), (File.GetUnixFileMode(_file), new FileInfo(link).LinkTarget));
        Assert.False(File.Exists(link + ".new"));
    }

    [Fact]
    public async Task Without_a_file_the_network_of_the_named_node_is_shown()
    {
        Assert.Equal(0, await _app.Run("network", "show"));
        Assert.Equal($"{ChainParameters.Sealed(Definition).GenesisHash}", _app.Fact("genesis"));
    }

    [Fact]
    public async Task The_next_entry_is_for_a_height_that_leaves_everybody_time()
    {
        Assert.Equal(0, await _app.Run("network", "change", _file, "--remove", $"{Keys[1]}", "--add", $"{Keys[3]}"));
        var change = Assert.Single(Read().Changes);
        Assert.Equal((9 + 720, null), (change.Height, change.Reward));
        Assert.Equal([Keys[0], Keys[2], Keys[3]], change.Sealers);
        Assert.Contains(
            $"""
            Everybody who runs a node of shop needs {_file} before block 729.
            This block comes at about 2025-01-01 01:04 UTC if the sealers get the file now: with it, they make blocks without a pause.

            """.ReplaceLineEndings(), _app.Output.ReplaceLineEndings(), StringComparison.Ordinal);

        Assert.Equal(0, await _app.Run("network", "change", _file, "--reward", "1.5"));   // after the first change, on which it builds
        Assert.Equal((730, 150_000_000ul), (Read().Changes[1].Height, Read().RewardAt(730)));
        Assert.Equal(change.Sealers, Read().SealersAt(730));
        Assert.Equal("1.50000000 SHOP a block", _app.Fact("reward"));
        Assert.Equal(Definition.ComputeIdentity(), Read().ComputeIdentity());
    }

    [Fact]
    public async Task A_change_that_cannot_come_when_it_is_asked_for_is_refused()
    {
        Assert.Equal(1, await _app.Run("network", "change", _file, "--reward", "1", "--after", "8d"));
        Assert.Contains("--after is at most 7d on a network whose blocks pause", _app.Error, StringComparison.Ordinal);

        Assert.Equal(0, await _app.Run("network", "change", _file, "--reward", "1", "--after", "7d"));
        Assert.Equal(1, await _app.Run("network", "change", _file, "--remove", $"{Keys[1]}", "--after", "10s"));
        Assert.Contains("the file plans a change at height 120969, and this one can only follow it", _app.Error, StringComparison.Ordinal);
        Assert.Single(Read().Changes);
    }

    [Fact]
    public async Task A_fee_rate_is_set_and_changed_outside_the_identity_and_shown_with_the_cost_of_a_gigabyte()
    {
        Assert.Equal(0, await _app.Run("network", "new", _app.PathOf("paid"), "--sealers", "1", "--symbol", "SHOP", "--fee-rate", "25"));
        Assert.Equal(25ul, NetworkName.Read(_app.PathOf("paid/network.json")).Parameters!.Definition!.FeeRate);
        Assert.Equal(
            ("25 units a byte", "costs a stranger 250.00000000 SHOP in fees, and every node stores it"),
            (_app.Fact("fee_rate"), _app.Fact("gigabyte")));

        Assert.Equal(0, await _app.Run("network", "change", _file, "--fee-rate", "0"));
        Assert.Equal((null, 0ul, Definition.ComputeIdentity()), (Read().FeeRateAt(728), Read().FeeRateAt(729), Read().ComputeIdentity()));
        using var shown = new TestApp(node: null);
        Assert.Equal(0, await shown.Run("network", "show", _file));
        Assert.Matches(
            "(?s)fee_rate +none.*gigabyte +costs a stranger nothing.*change +at height 729.*fee_rate +0: payments have no fee",
            shown.Output);
    }

    [Fact]
    public async Task The_node_shows_the_fee_rates_of_its_network()
    {
        _app.Network = ChainParameters.Sealed(
            Definition with { FeeRate = 3, Changes = [new SealerChange(50, Definition.Sealers) { FeeRate = 0 }] });
        using var node = await _app.Connect();
        var network = await node.Get("network", ApiJson.Default.NetworkFacts, CancellationToken.None);
        Assert.Equal((3ul, 0ul), (network.FeeRate, network.Changes[0].FeeRate));
    }

    [Theory]
    [InlineData(4, "the votes of 4 make a block final for good; 2 may lie", "1 may fail")]
    [InlineData(3, "the votes of 3 make a block final for good; 0 may lie", "2 may fail", "--quorum", "3")]
    public async Task A_new_network_has_a_quorum_of_two_thirds_unless_told_otherwise(
        int? quorum, string votes, string fail, params string[] options)
    {
        Assert.Equal(0, await _app.Run(["network", "new", _app.PathOf("five"), "--sealers", "5", .. options]));
        Assert.Equal(quorum, NetworkName.Read(_app.PathOf("five/network.json")).Parameters!.Definition!.Quorum);
        Assert.Contains(votes, _app.Fact("quorum"), StringComparison.Ordinal);
        Assert.EndsWith(fail, _app.Fact("sealers"), StringComparison.Ordinal);
        Assert.Equal(options.Length == 0, _app.Output.Contains("With --quorum 3, 2 could fail, but 0 could lie", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_default_quorum_is_valid_and_only_one_or_three_sealers_tolerate_no_liar()
    {
        var lists = Enumerable.Range(1, NetworkDefinition.MaxSealers)
            .Select(count => new SealerList(Quorums.DefaultFor(count), Enumerable.Repeat(Keys[0], count))).ToList();

        Assert.All(lists, list => Assert.InRange(list.Quorum, NetworkDefinition.SmallestQuorum(list.Sealers.Count), list.Sealers.Count));
        Assert.Equal([1, 3], lists.Where(list => list.MayLie == 0).Select(list => list.Sealers.Count));
        Assert.Equal([1, 2, 2, 3, 4, 4, 5, 6, 6, 7], lists.Take(10).Select(list => list.Quorum));
    }

    [Fact]
    public async Task Only_another_number_of_sealers_changes_the_quorum()
    {
        await File.WriteAllTextAsync(_file, (Definition with { Quorum = 3 }).ToJson());
        Assert.Equal(0, await _app.Run("network", "change", _file, "--remove", $"{Keys[0]}", "--add", $"{Keys[3]}", "--reward", "1"));
        Assert.Equal(3, Read().QuorumAt(int.MaxValue));

        Assert.Equal(0, await _app.Run("network", "change", _file, "--add", $"{Keys[0]}", "--quorum", "4"));
        Assert.Equal(0, await _app.Run("network", "change", _file, "--remove", $"{Keys[0]}", "--remove", $"{Keys[1]}"));
        Assert.Equal(2, Read().QuorumAt(int.MaxValue));
    }

    [Fact]
    public async Task A_change_that_leaves_no_tolerated_liar_needs_its_quorum_named_and_a_repair_says_so()
    {
        var four = (Definition with { Quorum = 2, Changes = [new SealerChange(5, Keys.Take(4).ToList()) { Quorum = 3 }] }).ToJson();
        string[] removal = ["network", "change", _file, "--remove", $"{Keys[3]}", "--yes"];
        await File.WriteAllTextAsync(_file, four);

        Assert.Equal(1, await _app.Run(removal));
        Assert.Matches("can undo final payments.* --quorum 2, or keep the protection with --quorum 3, which lets 0 ", _app.Error);
        Assert.Equal(four, await File.ReadAllTextAsync(_file));
        Assert.Equal(0, await _app.Run([.. removal, "--quorum", "2"]));

        await File.WriteAllTextAsync(_file, four);
        Assert.True(await _app.Run([.. removal, "--parent", $"{TestBlocks.Chain(10).Last().Hash}"]) == 0, _app.Error);
        Assert.Contains("Warning: with a quorum of 2 of 3, one sealer that lies", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_running_network_gets_votes_and_its_quorum_follows_the_number_of_sealers()
    {
        Assert.Equal(0, await _app.Run("network", "change", _file, "--quorum", "2"));
        Assert.True(await _app.Run("network", "change", _file, "--add", $"{Keys[3]}") == 0, _app.Error);
        Assert.Equal([null, 2, 3], ((int[])[728, 729, 730]).Select(Read().QuorumAt));
        Assert.DoesNotContain("--parent", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Parent_is_advised_when_too_few_old_sealers_stay_and_written_only_when_asked_for()
    {
        await File.WriteAllTextAsync(_file, (Definition with { Quorum = 2 }).ToJson());
        Assert.Equal(0, await _app.Run("network", "change", _file, "--remove", $"{Keys[0]}", "--remove", $"{Keys[1]}", "--reward", "1"));
        Assert.Null(Assert.Single(Read().Changes).Parent);
        var tip = TestBlocks.Chain(10).Last().Hash;
        Assert.Contains("If the chain stops, bloom status says how to go on with --parent", _app.Output, StringComparison.Ordinal);
        Assert.DoesNotContain($"{tip}", _app.Output, StringComparison.Ordinal);

        Assert.Equal(0, await _app.Run("network", "change", _file, "--parent", $"{tip}"));
        var (imposed, later) = (Read().Changes[0], Read().Changes[1]);
        Assert.Equal((10, tip, 1, Keys[2]), (imposed.Height, imposed.Parent, imposed.Quorum, Assert.Single(imposed.Sealers)));
        Assert.Equal((729, 100_000_000ul), (later.Height, later.Reward));
        Assert.Contains("also those that become final until", _app.Output, StringComparison.Ordinal);
        Assert.Empty(_app.Error);

        string[] undo = ["network", "change", _file, "--parent", $"{TestBlocks.Chain(10).ElementAt(5).Hash}"];
        Assert.Equal((1, 10), (await _app.Run(undo), Read().Changes[0].Height));
        Assert.Contains($"block 9 final, {tip}. This parent undoes the final blocks 6 to 9", _app.Error, StringComparison.Ordinal);
        Assert.Equal((0, 6), (await _app.Run([.. undo, "--yes"]), Read().Changes[0].Height));
    }

    [Theory]
    [InlineData(2, "say what changes, with --add, --remove, --quorum, --signers, --reward or --fee-rate")]
    [InlineData(2, "cannot change the network: changes[0].quorum = 1; accepted: 2 to 3", "--quorum", "1")]
    [InlineData(2, "--parent 12 is not a block hash", "--parent", "12")]
    [InlineData(2, "--remove KEY3 is not a sealer", "--remove", "KEY3")]
    [InlineData(2, "--add key is not an address of 64 hexadecimal digits", "--add", "key")]
    [InlineData(2, "cannot change the network: changes[0].sealers = KEY0 twice; accepted: distinct keys", "--add", "KEY0")]
    [InlineData(2, "cannot change the network: changes[0].reward = 1001; accepted: 0 to 1000 coins", "--reward", "1001")]
    public async Task A_change_that_is_not_possible_leaves_the_file_as_it_is(int code, string error, params string[] options)
    {
        Assert.Equal(code, await _app.Run(["network", "change", _file, .. options.Select(Named)]));
        Assert.Contains(Named(error), _app.Error, StringComparison.Ordinal);
        Assert.Equal(Definition.ToJson(), await File.ReadAllTextAsync(_file, TestContext.Current.CancellationToken));

        static string Named(string text) => text.Replace("KEY0", $"{Keys[0]}", StringComparison.Ordinal).Replace("KEY3", $"{Keys[3]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_node_must_be_on_the_network()
    {
        await File.WriteAllTextAsync(_file, (Definition with { BlockTime = 6 }).ToJson(), TestContext.Current.CancellationToken);
        Assert.Equal(1, await _app.Run("network", "change", _file, "--reward", "0"));
        Assert.Contains("the node is on another network, shop: name a node of shop with --node", _app.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Amounts_have_the_symbol_of_the_network()
    {
        Assert.Equal(0, await _app.Run("balance", $"{Keys[0]}"));
        Assert.Equal("0.00000000 SHOP", _app.Fact("total"));
    }

    private NetworkDefinition Read() => NetworkDefinition.Parse(File.ReadAllBytes(_file));
}
