using System.CommandLine;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom resume</summary>
internal static class ResumeCommand
{
    private const string Description = """
        Ends the wait of a sealer that may have forgotten its votes, for example after a restore. bloom status says what it
        waits for. Use it only when all sealers were restored, or the others are lost. If it names a node, bloom lost is safer.
        """;

    private const string Risk = """
        This sealer may have forgotten blocks and votes of its own, and waits by itself until that can do no harm.
        If it goes on now and contradicts them, payments that were final can be undone.
        Resume it only if all sealers were restored or the others are lost, and first connect it to every node that is left.
        """;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var yes = new Option<bool>("--yes") { Description = "Do not ask." };
        var command = new Verb("resume", Description, "bloom resume") { yes };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            await context.Error.WriteLineAsync(Risk);
            if (!parsed.GetValue(yes) && !await context.Confirm("Resume?", cancellation))
                return context.End(ExitCode.Refused, "nothing has changed: answer y to resume, or add --yes");

            var answer = await api.Post("resume", ReadOnlyMemory<byte>.Empty, ApiJson.Default.ResumedFacts, cancellation);
            return context.End(ExitCode.Done, answer.Resumed ? "the sealer seals and votes again" : "the node has no sealer that waits");
        }, cancellation));
        return command;
    }
}
