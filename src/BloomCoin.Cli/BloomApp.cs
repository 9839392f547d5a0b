using System.CommandLine;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Cli;

/// <summary>Parses and runs a command line, and returns the exit code.</summary>
public sealed class BloomApp(CommandContext context)
{
    public async Task<int> Run(IReadOnlyList<string> arguments, CancellationToken cancellation = default)
    {
        var parsed = BloomCommand.Create(context).Parse(arguments);
        var isCompletion = arguments is [var first, ..] && first.StartsWith(ShellScripts.Question, StringComparison.Ordinal);
        if (parsed.Errors.Count > 0 && !isCompletion)   // the command line to complete may be incomplete
        {
            if (DescribeUnknownCommand(parsed) is { } unknown) return context.End(ExitCode.Unusable, $"{unknown} (see bloom --help)");
            var message = string.Join(' ', parsed.Errors[0].Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));   // a list of accepted values has several lines
            return context.End(ExitCode.Unusable, $"{message} (see bloom --help)");
        }

        var invocation = new InvocationConfiguration
        {
            Output = context.Output,
            Error = context.Error,
            EnableDefaultExceptionHandler = false,
        };
        if (parsed.CommandResult.Command is Verb { EndsByItself: true }) invocation.ProcessTerminationTimeout = Timeout.InfiniteTimeSpan;
        var code = ExitCode.Done;
        try
        {
            code = await parsed.InvokeAsync(invocation, cancellation);
            await context.Output.FlushAsync(CancellationToken.None);
            return code;
        }
        catch (OutputException failure)
        {
            return context.End(code, failure);
        }
    }

    /// <summary>Names a word in the place of a command, and the command that was probably meant; null without such a word.</summary>
    private static string? DescribeUnknownCommand(ParseResult parsed)
    {
        const int MaxTypos = 2;
        if (parsed.CommandResult.Command is not { Subcommands.Count: > 0, Action: null } parent
            || parsed.UnmatchedTokens is not [[not '-', ..] word, ..] || word.Any(char.IsControl))
        {
            return null;
        }

        var nearest = parent.Subcommands.Select(command => command.Name).MinBy(name => EditDistance.Between(name, word))!;
        return EditDistance.Between(nearest, word) <= MaxTypos ? $"{word} is no command; did you mean {nearest}?" : $"{word} is no command";
    }
}
