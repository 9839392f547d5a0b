using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Terminal;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using Spectre.Console;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class RequestCommandTests : IDisposable
{
    private static readonly string Link =
        $"bloom:{AddressText.Format(TestBlocks.Bob)}?network={PaymentRequest.NetworkOf(ChainParameters.Devnet.GenesisHash)}&amount=1";

    private readonly TestApp _app = new(new FakeNode([.. TestBlocks.Chain(1).Select(block => block.Bytes.ToArray())]));
    private readonly StringWriter _screen = new();

    public void Dispose()
    {
        _app.Dispose();
        _screen.Dispose();
    }

    [Fact]
    public async Task A_program_gets_the_request_as_JSON()
    {
        Assert.Equal(0, await _app.Run("request", TestApp.Bob, "1", "--json"));
        Assert.Equal(
            new PaymentRequestFacts($"{TestBlocks.Bob}", 100_000_000, Reference: null, Link, Outputs: null) { Checked = true },
            JsonSerializer.Deserialize(_app.Output, ApiJson.Default.PaymentRequestFacts));
    }

    [Fact]
    public async Task A_terminal_shows_the_link_ready_for_a_shell_and_no_code_for_a_node_without_HTTPS()
    {
        using var output = new StringWriter();
        await _app.Run("tip");   // starts the node
        var context = new CommandContext(new LineView(output, TimeProvider.System), output, output)
        {
            Screen = Screen(),
            Variable = name => _app.Variables.GetValueOrDefault(name),
        };
        Assert.Equal(0, await new BloomApp(context).Run(["request", TestApp.Bob, "1"]));
        Assert.StartsWith(Link, output.ToString(), StringComparison.Ordinal);
        Assert.Contains($"bloom pay KEY '{Link}'", output.ToString(), StringComparison.Ordinal);
        Assert.Empty(_screen.ToString());
    }

    [Theory]
    [InlineData("https://node.example.org/bloom/", "https://node.example.org/bloom/wallet#bloom:00?amount=1")]
    [InlineData("http://192.0.2.7:8080/", null), InlineData("http://127.0.0.1:8080/", null)]
    public void The_QR_code_opens_a_wallet_page_on_which_a_phone_can_hold_a_key(string node, string? content) =>
        Assert.Equal(content, RequestCommand.ForCamera(new Uri(node), "bloom:00?amount=1"));

    [Fact]
    public void The_QR_code_is_a_square()
    {
        RequestCommand.Draw(Link, Screen());
        var lines = _screen.ToString().Split('\n').Select(line => line.TrimEnd('\r')).Where(line => line.Length > 0).ToList();
        Assert.All(lines, line => Assert.Equal(lines[0].Length, line.Length));
        Assert.Equal((lines[0].Length + 1) / 2, lines.Count);   // two dots in each character
    }

    private IAnsiConsole Screen()
    {
        var console = AnsiConsole.Create(
            new() { Ansi = AnsiSupport.No, ColorSystem = ColorSystemSupport.NoColors, Out = new AnsiConsoleOutput(_screen) });
        console.Profile.Width = 100;
        return console;
    }
}
