using System.CommandLine;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom lost</summary>
internal static class LostCommand
{
    private const string Description = """
        Lets a waiting sealer stop waiting for one node that is lost for good. bloom status names the nodes that it waits for.
        Unlike after bloom resume, the sealer still waits for all others.
        """;

    private const string Risk = """
        Final payments that exist only on the lost node will be undone. Do not name a node that is only cut off.
        If the lost node has the sealer's key, make sure that it cannot start with that key again.
        """;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var name = new Argument<string>("NODE") { Description = "The node's address or key, as bloom status shows it." };
        var yes = new Option<bool>("--yes") { Description = "Do not ask." };
        var command = new Verb("lost", Description, "bloom lost sealer.example:8333") { name, yes };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            await context.Error.WriteLineAsync(Risk);
            if (!parsed.GetValue(yes) && !await context.Confirm("Is the node lost?", cancellation))
                return context.End(ExitCode.Refused, "nothing has changed: answer y to declare the node lost, or add --yes");

            var route = $"lost/{Uri.EscapeDataString(parsed.GetRequiredValue(name))}";
            var answer = await api.Post(route, ReadOnlyMemory<byte>.Empty, ApiJson.Default.LostFacts, cancellation);
            return context.End(ExitCode.Done, answer.Awaited.Count == 0
                ? $"{answer.Node} counts as lost, and the sealer waits for no other node"
                : $"{answer.Node} counts as lost; the sealer still waits for {string.Join(", ", answer.Awaited)}");
        }, cancellation));
        return command;
    }
}
