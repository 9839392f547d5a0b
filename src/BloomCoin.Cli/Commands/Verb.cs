using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using BloomCoin.Cli.Commands.Peers;

namespace BloomCoin.Cli.Commands;

/// <summary>A subcommand of bloom. Its help ends with an example.</summary>
/// <param name="name">The name on the command line.</param>
/// <param name="description">The description in the help of this command and of the root command.</param>
/// <param name="example">A valid command line.</param>
internal sealed class Verb(string name, string description, string example) : Command(name, description)
{
    public string Example => example;

    /// <summary>Whether bloom waits for the command after Ctrl+C or SIGTERM, however long it takes. Others get two seconds.</summary>
    public bool EndsByItself { get; set; }
}

/// <summary>Prints the standard help, followed by the example of the command.</summary>
internal sealed class HelpWithExample(HelpAction usual) : SynchronousCommandLineAction
{
    /// <summary>Replaces the help action of the root command.</summary>
    public static void AddTo(RootCommand root)
    {
        foreach (var help in root.Options.OfType<HelpOption>()) help.Action = new HelpWithExample((HelpAction)help.Action!);
    }

    /// <summary>True, so that help is shown even if required arguments are missing.</summary>
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var code = usual.Invoke(parseResult);
        if (parseResult.CommandResult.Command is Verb verb)
            parseResult.InvocationConfiguration.Output.WriteLine($"Example:{Environment.NewLine}  {verb.Example}{Environment.NewLine}");
        return code;
    }
}
