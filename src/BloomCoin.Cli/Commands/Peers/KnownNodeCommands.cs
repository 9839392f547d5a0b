using System.CommandLine;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;

namespace BloomCoin.Cli.Commands.Peers;

/// <summary>bloom nodes</summary>
internal static class NodesCommand
{
    private const string Description = "Lists the nodes for which a sealer on this node's database would wait after a restore or a switch.";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var json = new JsonOption("Print JSON.");
        var command = new Verb("nodes", Description, "bloom nodes --json") { json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api => context.Show(
            await api.Get("nodes", ApiJson.Default.KnownNodesFacts, cancellation), ApiJson.Indented.KnownNodesFacts, parsed.GetValue(json),
            Write), cancellation));
        return command;
    }

    private static void Write(KnownNodesFacts facts, FactSheet sheet)
    {
        var table = new FactTable("id", "address", "last day", "state");
        foreach (var node in facts.Nodes)
            table.Add(node.Id is null ? node.Key : string.Concat(node.Id.Take(16)), node.Address, node.LastDay, DescribeState(node));
        sheet.Add(table);
        sheet.AddLine($"{facts.Nodes.Count} known, {facts.Nodes.Count(node => node.Connected)} connected");
        if (facts.Full) sheet.AddLine($"The list is full, and may lack nodes. Drop those that are gone for good with bloom forget.");
    }

    private static string DescribeState(KnownNodeFacts node) => (node.Connected ? "connected" : "absent")
        + (node.Lost ? ", declared lost" : node.Awaited ? ", awaited" : "")
        + (node.Copies > 1 ? $", {node.Copies} nodes had this ID" : "")
        + (node is { Id: not null, Address: null } ? ", this database comes from it" : "");
}

/// <summary>bloom forget NODE...</summary>
internal static class ForgetCommand
{
    private const string Description = """
        Drops nodes that are gone for good from the known nodes, so that a sealer does not wait for them after a restore.
        A node that connects again is recorded again. Earlier backups still have the nodes, so make a new one.
        """;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var names = new Argument<string[]>("NODE")
        {
            Description = "A node's ID or key, as bloom nodes shows it, or an address, which stands for all its absent nodes.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Verb("forget", Description, "bloom forget 3fa9c2d41b7e8a05 10.0.0.7") { names };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var code = ExitCode.Done;
            foreach (var name in parsed.GetRequiredValue(names).TakeWhile(_ => code == ExitCode.Done))
            {
                var answer = await api.Delete($"nodes/{PathSegment.Of(name)}", ApiJson.Default.ForgottenFacts, cancellation);
                code = context.End(
                    ExitCode.Done, answer.Forgotten is [var only] ? $"forgot {only}" : $"forgot {answer.Forgotten.Count} nodes at {name}");
            }

            return code;
        }, cancellation));
        return command;
    }
}
