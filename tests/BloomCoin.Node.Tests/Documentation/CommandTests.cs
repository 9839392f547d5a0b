using System.Text.RegularExpressions;
using BloomCoin.Chain;
using BloomCoin.Cli;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Checks that the commands in README.md and docs/ are valid.</summary>
public sealed partial class CommandTests : IDisposable
{
    /// <summary>The path of the network definition in the examples.</summary>
    private const string Definition = "shop/network.json";

    /// <summary>Example values for placeholders.</summary>
    private static readonly Dictionary<string, string> Placeholders = new(StringComparer.Ordinal)
    {
        ["ADDRESS"] = AnAddress(),
        ["TXID"] = new string('a', 64),
        ["TOKEN"] = "a token of the reader's",
    };

    private readonly string _definition = Path.GetTempFileName();

    public CommandTests() => File.WriteAllText(_definition, (NetworkDefinition.Devnet with { Name = "shop" }).ToJson());

    public static TheoryData<string, string> Commands => [.. Pages().SelectMany(page => CommandsOf(page.Text).Select(command => (page.Name, command)))];

    [Theory, MemberData(nameof(Commands))]
    public void Every_command_on_a_page_is_valid(string page, string command)
    {
        switch (WordsOf(command).TakeWhile(word => word != ">").Select(word => Placeholders.GetValueOrDefault(word, word)).ToArray())
        {
            case ["./dev", "bloom", .. var arguments]:
                Assert.Empty(Parser().Parse(arguments).Errors.Select(error => $"{page}: {error.Message}"));
                break;
            case ["./dev", "run", .. var arguments]:
                arguments = [.. arguments.Select(argument => argument.Replace(Definition, _definition, StringComparison.Ordinal))];
                Assert.Empty(NodeConfiguration.UnknownArguments(arguments).Concat(ConfigurationCheck.Of(NodeConfiguration.Read(arguments, "Production")).Errors));
                break;
            case ["./dev", var verb, ..]:
                Assert.Contains($"\n./dev {verb}", File.ReadAllText(RepositoryFile.Path("dev")), StringComparison.Ordinal);
                break;
            case ["dotnet", "run", "--project", var project, ..] when !project.StartsWith("../", StringComparison.Ordinal):   // the reader's
                Assert.True(Directory.Exists(RepositoryFile.Path(project)), $"{page}: there is no {project}");
                break;
        }
    }

    [Fact]
    public void There_are_commands_to_check() => Assert.InRange(Commands.Count, 25, 500);

    public void Dispose() => File.Delete(_definition);

    private static string AnAddress()
    {
        using var key = PrivateKey.OfDevnet();
        return key.Address.ToString();
    }

    private static System.CommandLine.RootCommand Parser() => BloomCommand.Create(
        new CommandContext(new LineView(TextWriter.Null, TimeProvider.System), TextWriter.Null, TextWriter.Null));

    private static IEnumerable<(string Name, string Text)> Pages() => Directory.GetFiles(RepositoryFile.Path("docs"), "*.md").Append(RepositoryFile.Path("README.md"))
        .Select(path => (Path.GetFileName(path), File.ReadAllText(path)));

    /// <summary>Returns the commands in blocks without a language, with continued lines joined and comments removed.</summary>
    internal static IEnumerable<string> CommandsOf(string page) =>
        from block in Block().Matches(page)
        from line in block.Groups["lines"].Value.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n')
        let command = line.Split(" #", 2)[0].Trim()
        where command.StartsWith("./dev ", StringComparison.Ordinal) || command.StartsWith("dotnet run ", StringComparison.Ordinal)
        select command;

    /// <summary>Splits a command as a shell does.</summary>
    internal static string[] WordsOf(string command) => [.. Word().Matches(command).Select(word => word.Value.Replace("\"", "", StringComparison.Ordinal))];

    [GeneratedRegex(
        @"^```\n(?<lines>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Block();

    [GeneratedRegex(@"(""[^""]*""|[^\s""])+", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Word();
}
