using BloomCoin.Cli;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using Spectre.Console;

EmbeddedSodium.Register();
var redirected = Console.IsOutputRedirected;
var output = redirected ? RedirectedOutput.Open() : Console.Out;
ITransferView view = redirected
    ? new LineView(output, TimeProvider.System)
    : new BarView(AnsiConsole.Console, TimeProvider.System);
var context = new CommandContext(view, output, new ErrorOutput(Console.Error))
{
    Input = Console.IsInputRedirected ? Password.Open(Console.OpenStandardInput()) : Console.In,
    ReadHidden = Console.IsInputRedirected ? null : ReadHidden,
    Screen = redirected || !AnsiConsole.Console.Profile.Capabilities.Ansi ? null : AnsiConsole.Console,
    Lines = redirected ? RedirectedOutput.OpenForLines() : output,
    ReaderExited = redirected ? RedirectedOutput.WatchReader() : CancellationToken.None,
};
return await new BloomApp(context).Run(args);

// A person types, although the output may be redirected or a variable such as CI may be set.
static string ReadHidden() => AnsiConsole
    .Create(new()
    {
        Out = new AnsiConsoleOutput(Console.Error),
        Interactive = InteractionSupport.Yes,
        Enrichment = new() { UseDefaultEnrichers = false },
    })
    .Prompt(new TextPrompt<string>("").Secret(mask: null).AllowEmpty());
