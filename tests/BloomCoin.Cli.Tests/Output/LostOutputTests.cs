using System.IO.Pipes;
using BloomCoin.Chain;
using BloomCoin.Cli.Terminal;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Output;

/// <summary>Who repeats a command because its output was lost must not pay twice.</summary>
[NeedsLinux("the pipes and devices of its shell")]
[Trait("Needs", "Time")]
public sealed class LostOutputTests : IDisposable
{
    private static readonly string DevnetAddress = AddressText.Format(NetworkDefinition.Devnet.Sealers[0]);

    private const string DiskFull = "No space left on device";

    private static readonly Transaction Payment = TestBlocks.Spend(TestBlocks.Somewhere(1), 5, TestBlocks.Alice);

    private static readonly IReadOnlyList<Block> Chain = TestBlocks.Chain(3);

    private readonly FakeNode _node = new([.. Chain.Select(block => block.Bytes.ToArray())]);
    private readonly TestApp _app;

    public LostOutputTests()
    {
        _app = new(_node);
        _node.Peers.Add(new("203.0.113.7:1", false, "/bloom:1/", 1, 7, 0, null, null, 0, 0, TimeSpan.Zero, "one", 1));
    }

    public void Dispose() => _app.Dispose();

    public static TheoryData<string[], string> Changes => new()
    {
        { ["send", Convert.ToHexStringLower(Payment.Bytes.Span)], $"sent: txid {Payment.Id}" },
        { ["ban", "203.0.113.8"], "banned 203.0.113.8 until 2023-11-15T22:13:20Z" },
        { ["unban", "203.0.113.9"], "203.0.113.9 is no longer banned" },
        { ["connect", "203.0.113.5"], "connected to 203.0.113.5:8333" },
        { ["disconnect", "203.0.113.7"], "closed 1 connection of 203.0.113.7" },
        { ["export", "FOLDER/new.blocks"], "exported 3 blocks" },
        { ["keygen", "FOLDER/my.key", "--devnet"], $"created FOLDER/my.key with the key of {DevnetAddress}" },
        { ["network", "new", "FOLDER/shop", "--sealers", "1"], "created FOLDER/shop with the network definition and the keys of its sealers" },
    };

    [Theory, MemberData(nameof(Changes))]
    public async Task Every_change_is_named_on_standard_error_and_exits_3(string[] arguments, string change)
    {
        await _app.Run("ban", "203.0.113.9");
        _app.OutputFault = DiskFull;
        Assert.Equal(3, await _app.Run([.. arguments.Select(InFolder)]));
        Assert.Equal($"bloom: {InFolder(change)}, but the output could not be written: {DiskFull}{Environment.NewLine}", _app.Error);

        string InFolder(string text) => text.Replace("FOLDER", _app.PathOf(""), StringComparison.Ordinal).Replace("//", "/", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_program_names_a_payment_that_it_cannot_print()
    {
        using var key = TestBlocks.VectorKey(0);
        _node.Own(key.Address, 500_000_000);
        KeyFile.Create(_app.PathOf("my.key"), key);
        var paying = Shell($"bloom pay my.key {TestApp.Bob} 1.5 --id a > /dev/full");
        await Eventually.True("the payment is sent", () => Task.FromResult(_node.Waiting.Count > 0));
        var payment = _node.Waiting[0];
        _node.Add(TestBlocks.On(Chain[^1], 1, payment).Bytes.ToArray());
        _node.Waiting.Clear();
        Assert.Equal((3, $"bloom: paid: txid {payment.Id}, but the output could not be written: {DiskFull}"), await paying);
    }

    [Theory, InlineData("blocks"), InlineData("watch"), InlineData("--help")]
    public async Task The_program_reports_the_lost_output_of_a_query_in_one_line(string arguments) =>
        Assert.Equal((2, $"bloom: cannot write the output: {DiskFull}"), await Shell($"bloom {arguments} > /dev/full"));

    [Fact]
    public async Task The_program_keeps_its_exit_code_when_it_cannot_print_an_error() => Assert.Equal((1, ""), await Shell("bloom block 77 2> /dev/full"));

    [Theory, InlineData("blocks"), InlineData("--help"), InlineData("watch"), InlineData("top")]
    [InlineData("events")]   // the node has none, so the command only waits
    public async Task The_program_ends_quietly_when_its_reader_has_exited(string arguments) =>
        Assert.Equal((0, ""), await Shell($"bloom {arguments} | true"));

    [Fact]   // a container runtime keeps the pipe of a command open when its client has left
    public void A_command_without_end_fails_when_its_output_stays_unread()
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        using var output = new RedirectedOutput((int)pipe.SafePipeHandle.DangerousGetHandle(), TimeSpan.FromMilliseconds(1));
        output.Write(new string('x', 10_000_000));
        Assert.StartsWith("nobody has read it for", Assert.Throws<OutputException>(output.Flush).Message, StringComparison.Ordinal);
    }

    private Task<(int Code, string Lines)> Shell(string line) => BloomShell.Run(_node, _app.PathOf(""), line);
}
