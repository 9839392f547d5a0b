using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom network propose, proposals, approve and export (spec/amendments.md).</summary>
internal static class ProposalCommands
{
    private const string AnId = "4f3c5cfd1ee64b0df4cbb7d2f0d49c0ce3b9c2d3a5e6f7081920a1b2c3d4e5f6";

    public static Verb CreatePropose(CommandContext context, NodeOption node)
    {
        const string Description = """
            Proposes a change of the sealers, the quorum, the members, the reward or the fee rate, and prints its id. Run it at a sealer's
            node, which approves it with its key. All nodes adopt the change when a quorum of the sealers has approved it within seven days.
            """;

        var command = new Verb("propose", Description, "bloom network propose --fee-rate 100");
        var options = new ChangeOptions(command, Quorums.DefaultOfChange);
        var (members, yes) = (MemberOptions.AddTo(command), YesOption());
        command.Add(yes);
        command.Validators.Add(result =>
        {
            if (!options.AreGiven(result) && !members.AreGiven(result))
                result.AddError("say what changes, with --add, --remove, --quorum, --add-member, --remove-member, "
                    + "--signers, --reward or --fee-rate");
        });
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var session = await ProposalSession.Open(context, api, cancellation);
            if (session.Obstacle is { } obstacle) return context.End(ExitCode.Refused, obstacle);
            var (network, list) = (session.Network, AmendmentRules.FindList(session.Network)!);
            var (entry, fault) = options.Read(parsed, network);
            if (entry is null) return context.End(ExitCode.Unusable, fault!);
            if (!options.HasQuorum(parsed) && Quorums.FindRefusal(network, entry) is { } refusal)
                return context.End(ExitCode.Refused, $"nothing was proposed: {refusal}");
            var leaving = MemberOptions.FindLeaving(network, entry);
            var setsMembers = leaving.Count > 0 || members.AreGiven(parsed.CommandResult);
            var (keys, wrong) = setsMembers ? members.Read(parsed, network, leaving) : (null, null);
            if (wrong is not null) return context.End(ExitCode.Unusable, wrong);

            var isNewList = entry.Quorum is not null || !entry.Sealers.Order().SequenceEqual(list.Sealers);
            var change = new NetworkChange
            {
                Sealers = isNewList ? entry.Sealers : null,
                Quorum = isNewList ? entry.Quorum ?? list.Quorum : null,
                Members = keys,
                Reward = entry.Reward,
                FeeRate = entry.FeeRate,
                AddsClaims = entry.AddsClaims,
                AddsSigners = entry.AddsSigners,
            };
            return await session.Propose(change, parsed.GetValue(yes));
        }, cancellation));
        return command;
    }

    public static Verb CreateList(CommandContext context, NodeOption node)
    {
        const string Description = "Lists the open proposals: what each would change, who has approved it, and when it ends.";

        var json = new JsonOption();
        var command = new Verb("proposals", Description, "bloom network proposals") { json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
            (await ProposalSession.Open(context, api, cancellation)).List(parsed.GetValue(json)), cancellation));
        return command;
    }

    public static Verb CreateApprove(CommandContext context, NodeOption node)
    {
        const string Description = """
            Approves a proposal with the key of the node's sealer, which cannot be withdrawn: read it first with bloom network proposals.
            After the last approval that is needed, the command waits until the network has adopted the change.
            """;

        var id = new Argument<Hash256>("ID")
        {
            Description = "The id that bloom network propose has printed.",
            CustomParser = result => HashParser.Parse(result, "the id of a proposal"),
        };
        var yes = YesOption();
        var command = new Verb("approve", Description, $"bloom network approve {AnId}") { id, yes };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var session = await ProposalSession.Open(context, api, cancellation);
            return await session.Approve(parsed.GetValue(id), parsed.GetValue(yes));
        }, cancellation));
        return command;
    }

    public static Verb CreateExport(CommandContext context, NodeOption node)
    {
        const string Description = "Prints the node's definition with its amendments: the file for a new or restored node.";

        var command = new Verb("export", Description, "bloom network export");
        command.SetAction((parsed, cancellation) => NodeCommand.Run(
            context, node, parsed, async api => context.Show(await ProposalSession.Export(api, cancellation)), cancellation));
        return command;
    }

    private static Option<bool> YesOption() => new("--yes")
    {
        Description = "Approve although no quorum of the new sealers is connected to the node. Payments then wait until one runs.",
    };
}
