using System.CommandLine;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom resume</summary>
internal static class ResumeCommand
{
    private const string Description = """
        Ends the wait of a sealer that may have forgotten its votes, for example after a restore. It shows what can be lost, and asks.
        An only sealer needs this command. With several sealers, use it only when all were restored, the others are lost,
        or the key has never voted.
        It first waits until running nodes have had 18 s to connect, and the node has their blocks.
        The node refuses while a known node has neither answered nor been declared lost with bloom lost.
        It never lets a sealer begin a chain on an empty database.
        """;

    private const string Risk = """
        If a sealer goes on without blocks and votes that it has forgotten, payments that were final can be undone.
        First connect it to every node that is left. One of several sealers goes on by itself, unless too many are lost or were restored.
        """;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var yes = new Option<bool>("--yes") { Description = "Do not ask." };
        var command = new Verb("resume", Description, "bloom resume") { yes };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            await RunningNodes.Await(context, api, cancellation);

            // The node's own words name the last final block, and the nodes that have not answered.
            var status = await api.Get("status", ApiJson.Default.StatusFacts, cancellation);
            foreach (var reason in status.Health?.Reasons ?? [])
                await context.Error.WriteLineAsync(string.Concat(reason.Select(letter => char.IsControl(letter) ? ' ' : letter)));
            await context.Error.WriteLineAsync(Risk);
            if (!parsed.GetValue(yes) && !await context.Confirm("Resume?", cancellation))
                return context.End(ExitCode.Refused, "nothing has changed: answer y to resume, or add --yes");

            var answer = await api.Post("resume", ReadOnlyMemory<byte>.Empty, ApiJson.Default.ResumedFacts, cancellation);
            return context.End(ExitCode.Done, answer.Resumed ? "the sealer seals and votes again" : "the node has no sealer that waits");
        }, cancellation));
        return command;
    }
}
