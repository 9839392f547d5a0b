using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

// Scripts rely on the exit codes: 0 success, 1 rejected, 2 could not run. Every failure is one line on standard error.
public sealed class CommandLineTests : IDisposable
{
    private static readonly byte[][] Chain = LinkedBlocks.Build(30);

    /// <summary>A transaction with one input and one output.</summary>
    private const string HexOfATransaction =
        "01000000" + "01000000" + Zeros + "07000000" + Zeros + Zeros + "01000000" + "0500000000000000" + Zeros + "00000000";
    private const string Zeros = "0000000000000000000000000000000000000000000000000000000000000000";

    private static readonly string NoAnswer = $"bloom: no node answers at http://{TestApp.Nowhere}/: "
        + new System.Net.Sockets.SocketException((int)System.Net.Sockets.SocketError.ConnectionRefused).Message + Environment.NewLine;

    private readonly FakeNode _node = new(Chain[..1]);
    private readonly TestApp _app;

    public CommandLineTests() => _app = new(_node);

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task Import_prints_the_number_of_blocks_and_the_tip()
    {
        Assert.Equal(0, await _app.Run("import", _app.FileWith(LinkedBlocks.File(Chain))));
        Assert.Equal($"imported 29 blocks, tip 29 {_node.Best[^1]}{Environment.NewLine}", _app.Output);
        Assert.Empty(_app.Error);
    }

    [Fact]
    public async Task Export_prints_the_number_of_blocks_and_its_file_can_be_imported()
    {
        using var full = new TestApp(new FakeNode(Chain));
        var path = full.PathOf("out.blocks");
        Assert.Equal(0, await full.Run("export", path));
        Assert.Equal($"exported 30 blocks{Environment.NewLine}", full.Output);
        Assert.Equal(0, await _app.Run("import", path));
        Assert.Equal(30, _node.Best.Count);
    }

    [Fact]
    public async Task An_invalid_block_exits_1_with_its_height_and_rule()
    {
        Assert.Equal(1, await _app.Run("import", _app.FileWith([.. LinkedBlocks.File(Chain[..3]), 1, 2])));
        AssertOneLine("bloom: block 3 breaks rule 1: the file ends after 2 of the 4 bytes of the length prefix; the node has all blocks before it");
    }

    [Fact]
    public async Task An_export_to_another_file_exits_1_unless_overwrite_is_given()
    {
        var path = _app.FileWith("something else"u8.ToArray());
        Assert.Equal(1, await _app.Run("export", path));
        Assert.Equal("something else", await File.ReadAllTextAsync(path));
        Assert.Equal(0, await _app.Run("export", "--overwrite", path));
        Assert.Equal(LinkedBlocks.File(Chain[..1]), await File.ReadAllBytesAsync(path));
    }

    [Theory]
    [InlineData]
    [InlineData("import")]
    [InlineData("export")]
    [InlineData("mine")]
    [InlineData("import", "a", "b")]
    [InlineData("tip", "3")]
    [InlineData("block")]
    [InlineData("header")]
    [InlineData("balance")]
    [InlineData("mempool", "x")]
    [InlineData("addresses", "x")]
    [InlineData("phases", "-1")]
    [InlineData("phases", "a")]
    [InlineData("phases", "1", "2")]
    [InlineData("watch", "x")]
    [InlineData("watch", "--for")]
    [InlineData("watch", "--for", "30")]
    [InlineData("watch", "--for", "0s")]
    [InlineData("watch", "--for", "s")]
    [InlineData("watch", "--for", "-1s")]
    [InlineData("watch", "--for", "721h")]
    [InlineData("watch", "--for", "99999999999h")]
    [InlineData("peers", "x")]
    [InlineData("peers", "--sort", "beauty")]
    [InlineData("peers", "--sort", "3")]
    [InlineData("peer")]
    [InlineData("peer", "10.1")]
    [InlineData("tx")]
    [InlineData("tx", "12")]
    [InlineData("blocks", "--count", "0")]
    [InlineData("history", "alice")]
    [InlineData("peer", "2001:db8::/64")]
    [InlineData("connect")]
    [InlineData("disconnect")]
    [InlineData("bans", "x")]
    [InlineData("ban")]
    [InlineData("ban", "seed.example.org")]
    [InlineData("ban", "203.0.113.7", "--for", "31d")]
    [InlineData("ban", "203.0.113.7", "--reason", "")]
    [InlineData("unban")]
    [InlineData("keygen")]
    [InlineData("pay", "a", "b")]
    [InlineData("send")]
    [InlineData("send", "a", "b")]
    [InlineData("import", "a", "--overwrite")]
    [InlineData("import", "a", "--node", "nowhere")]
    [InlineData("--node", "host:70000", "export", "a")]
    public async Task An_invalid_command_line_exits_2_with_one_line(params string[] arguments)
    {
        Assert.Equal(2, await _app.Run(arguments));
        AssertOneLine();
    }

    [Theory]
    [InlineData("stauts", "stauts is no command; did you mean status?"), InlineData("frobnicate", "frobnicate is no command")]
    [InlineData("network nwe", "nwe is no command; did you mean new?")]
    public async Task A_mistyped_command_is_named_with_the_one_that_is_near(string line, string message)
    {
        Assert.Equal(2, await _app.Run(line.Split(' ')));
        Assert.Equal($"bloom: {message} (see bloom --help)", _app.Error.TrimEnd());
    }

    [Fact]
    public async Task A_missing_file_exits_2()
    {
        Assert.Equal(2, await _app.Run("import", _app.PathOf("none.blocks")));
        AssertOneLine($"bloom: cannot read {_app.PathOf("none.blocks")}: no such file or directory");
    }

    [Fact]
    public async Task A_directory_instead_of_a_file_exits_2()
    {
        Assert.Equal(2, await _app.Run("export", _app.PathOf(".")));
        AssertOneLine($"bloom: cannot write {_app.PathOf(".")}: it is a directory");
    }

    [Fact]
    public async Task An_export_without_a_node_exits_2_and_creates_no_file()
    {
        using var alone = new TestApp(node: null);
        Assert.Equal(2, await alone.Run("export", alone.PathOf("out.blocks")));
        Assert.Equal(NoAnswer, alone.Error);
        Assert.False(File.Exists(alone.PathOf("out.blocks")));
    }


    public static TheoryData<string> Verbs =>
    [
        "status", "tip", "blocks", "block", "header", "tx", "mempool", "phases", "addresses", "watch", "top", "events",
        "peers", "peer", "connect", "disconnect",
        "bans", "scores", "ban",
        "unban", "keygen", "balance", "history", "pay", "request", "send", "import", "export", "network", "resume", "lost",
        "nodes", "forget", "payments",
    ];

    [Theory, MemberData(nameof(Verbs))]
    public async Task Help_exits_0_and_contains_the_node_option_and_an_example(string verb)
    {
        Assert.Equal(0, await _app.Run(verb, "--help"));
        Assert.Contains("--node", _app.Output, StringComparison.Ordinal);
        Assert.Contains($"Example:{Environment.NewLine}  bloom {verb}", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_root_help_lists_every_command()
    {
        Assert.Equal(0, await _app.Run("--help"));
        Assert.All(Verbs, verb => Assert.Contains($"\n  {verb.Data} ", _app.Output.ReplaceLineEndings("\n"), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("tip"), InlineData("block", "1"), InlineData("header", "1"), InlineData("mempool"), InlineData("send", HexOfATransaction)]
    [InlineData("status"), InlineData("blocks"), InlineData("tx", Zeros), InlineData("history", Zeros), InlineData("phases"), InlineData("watch"), InlineData("top"), InlineData("events")]
    [InlineData("peers"), InlineData("peer", "203.0.113.7"), InlineData("bans"), InlineData("ban", "203.0.113.7"), InlineData("unban", "203.0.113.7")]
    [InlineData("connect", "203.0.113.7"), InlineData("disconnect", "203.0.113.7")]
    [InlineData("balance", "712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b")]
    public async Task Every_command_exits_2_with_the_address_when_no_node_answers(params string[] arguments)
    {
        using var alone = new TestApp(node: null);
        Assert.Equal(2, await alone.Run(arguments));
        Assert.Equal(NoAnswer, alone.Error);
        Assert.Empty(alone.Output);
    }

    [Theory]
    [InlineData("tip"), InlineData("block", "0"), InlineData("header", "0"), InlineData("mempool"), InlineData("send", HexOfATransaction)]
    [InlineData("status"), InlineData("blocks"), InlineData("tx", Zeros), InlineData("history", Zeros), InlineData("phases"), InlineData("top"), InlineData("events")]
    [InlineData("peers"), InlineData("peer", "203.0.113.7"), InlineData("bans"), InlineData("ban", "203.0.113.7"), InlineData("unban", "203.0.113.7")]
    [InlineData("connect", "203.0.113.7"), InlineData("disconnect", "203.0.113.7")]
    [InlineData("balance", "712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b")]
    public async Task Every_command_reports_a_failure_of_the_node_in_one_line(params string[] arguments)
    {
        _node.Failures.Enqueue(new InvalidOperationException("the store\nis lost"));
        Assert.Equal(2, await _app.Run(arguments));
        AssertOneLine("bloom: the node failed; its log has the details");
    }

    [Fact]
    public async Task Help_lists_the_exit_codes()
    {
        await _app.Run("--help");
        Assert.All(["Exit codes:", "0    success", "1    rejected", "2    an invalid command line", "3    done, but", "130  stopped"],
            line => Assert.Contains(line, _app.Output, StringComparison.Ordinal));
    }

    private void AssertOneLine(string? line = null)
    {
        Assert.Equal(_app.Error.TrimEnd(), Assert.Single(_app.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries)).TrimEnd());
        Assert.StartsWith("bloom: ", _app.Error, StringComparison.Ordinal);
        Assert.Equal(line ?? _app.Error.TrimEnd(), _app.Error.TrimEnd());
    }
}
