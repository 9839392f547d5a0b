using System.CommandLine;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom lost</summary>
internal static class LostCommand
{
    private const int MostNamed = 10;

    private const string Description = """
        Lets a waiting sealer stop waiting for nodes that are lost for good. bloom status names the nodes that it waits for.
        The sealer still waits for all others. After a restore or a copy, an only sealer also needs bloom resume.
        It first waits until running nodes have had 18 s to connect, and the node has their blocks.
        """;

    private const string Risk = """
        Final payments that exist only on the lost node will be undone. Do not name a node that is only cut off.
        If the lost node has the sealer's key, make sure that it cannot start with that key again.
        """;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var names = new Argument<string[]>("NODE")
        {
            Description = "The address or key of each node, as bloom status shows it.",
            Arity = ArgumentArity.OneOrMore,
        };
        var all = new Option<bool>("--all") { Description = "NODE is an IP address, and stands for all its nodes that are not connected." };
        var yes = new Option<bool>("--yes") { Description = "Do not ask." };
        var command = new Verb("lost", Description, "bloom lost sealer.example:8333") { names, all, yes };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            await RunningNodes.Await(context, api, cancellation);
            await context.Error.WriteLineAsync(Risk);
            if (!parsed.GetValue(yes) && !await context.Confirm("Is the node lost?", cancellation))
                return context.End(ExitCode.Refused, "nothing has changed: answer y to declare the node lost, or add --yes");

            var (code, query) = (ExitCode.Done, parsed.GetValue(all) ? "?all=true" : "");
            foreach (var name in parsed.GetRequiredValue(names).TakeWhile(_ => code == ExitCode.Done))
            {
                var route = $"lost/{Uri.EscapeDataString(name)}{query}";
                var answer = await api.Post(route, ReadOnlyMemory<byte>.Empty, ApiJson.Default.LostFacts, cancellation);
                var lost = parsed.GetValue(all) ? $"the absent nodes at {answer.Node} count as lost" : $"{answer.Node} counts as lost";
                code = context.End(ExitCode.Done, answer.Awaited.Count switch
                {
                    0 => $"{lost}, and the sealer waits for no other node; bloom status says whether it goes on",
                    <= MostNamed => $"{lost}; the sealer still waits for {string.Join(", ", answer.Awaited)}",
                    var count => $"{lost}; the sealer still waits for {count} nodes, which bloom nodes lists",
                });
            }

            return code;
        }, cancellation));
        return command;
    }
}
