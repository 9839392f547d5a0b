using System.CommandLine;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Client.Facts;
using BloomCoin.Keys;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>bloom network change FILE: adds the next entry of <c>changes</c> to a definition, for a height that the running network has not reached.</summary>
internal static class ChangeNetwork
{
    private const string Description = """
        Changes the sealers, the quorum, the reward or the fee rate in a definition file from a height on, and says who needs the file by
        when. Use it on a network without votes, or with --parent on one that has lost its quorum; otherwise bloom network propose is safer.
        A node of the network says how high its chain is. The command rewrites the definition without comments.
        It also changes the members of a private network, which takes effect at once and needs no node.
        """;

    private const string Example = "bloom network change shop/network.json --reward 0";

    private const string ShutOut = "bloom network propose --remove-member shuts it out";

    private const string Meanwhile = """
        Each node that gets this file undoes the payments that are final in other or later blocks there, also those that become final until
        then, and their receipts. If blocks still become final, stop the payments, and repeat this command with the newest final block.
        """;

    private static readonly TimeSpan UsualNotice = TimeSpan.FromHours(1);

    public static Verb Create(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The network definition." };
        var parent = new Option<string?>("--parent")
        {
            Description = "Declares this block final, and lets the change begin after it without a handover by the old sealers. Only for when "
                + "too few of them are left, a file came too late, or finality was broken. It undoes the payments of later blocks.",
            HelpName = "HASH",
        };
        var notice = new Option<TimeSpan?>("--after")
        {
            Description = "The time that everybody has to replace the file. When no block can be added any more, choose 1s, for the next block. [default: 1h]",
            HelpName = "TIME",
            CustomParser = DurationParser.Parse,
        };
        var yes = new Option<bool>("--yes") { Description = "Accept a --parent that undoes blocks which the node calls final." };
        var command = new Verb("change", Description, Example) { file };
        var options = new ChangeOptions(command, $"It gives votes to a network that has none. {Quorums.DefaultOfChange}");
        foreach (var option in (Option[])[notice, parent, yes]) command.Add(option);
        var members = MemberOptions.AddToChange(command);
        command.Validators.Add(result =>
        {
            if (members.AreGiven(result)) return;
            if (!options.AreGiven(result) && result.GetResult(parent) is null)
                result.AddError("say what changes, with --add, --remove, --quorum, --signers, --reward or --fee-rate");
            if (result.GetValue(parent) is not { } hash) return;
            if (!Hash256.TryParse(hash, out _)) result.AddError($"--parent {hash} is not a block hash of 64 hexadecimal digits");
            if (result.GetResult(notice) is not null) result.AddError("--parent says where the change begins, so --after cannot");
        });
        command.SetAction((parsed, cancellation) => WriteLock.Run(context, parsed.GetRequiredValue(file), () =>
            members.AreGiven(parsed.CommandResult)
                ? Task.FromResult(members.Change(context, parsed, parsed.GetRequiredValue(file)))
                : ChangeAtHeight(parsed, cancellation)));
        return command;

        Task<int> ChangeAtHeight(ParseResult parsed, CancellationToken cancellation) => NodeCommand.Run(context, node, parsed, async api =>
        {
            var path = parsed.GetRequiredValue(file);
            var (before, fault) = File.Exists(path) ? NetworkName.Read(path) : (null, "there is no such file");
            if (before is null) return context.End(ExitCode.Unusable, $"cannot use {path}: {fault}");
            var network = await api.Get("network", ApiJson.Default.NetworkFacts, cancellation);
            if (network.Genesis != before.GenesisHash.ToString())
                return context.End(ExitCode.Refused, $"the node is on another network, {network.Name}: name a node of {before.Name} with --node");

            if (await Complete(before.Definition!, network, api, cancellation) is not { } definition)
                return context.End(ExitCode.Refused, $"{path} contradicts an amendment: start from the file of bloom network export");
            var (change, wrong) = options.Read(parsed, definition);
            if (change is null) return context.End(ExitCode.Unusable, wrong!);
            if (MemberOptions.FindLeaving(definition, change) is [var leaving, ..] all)
            {
                if (parsed.GetValue(parent) is null && definition.Amendments.Any(proof => proof.Amendment.Change.SetsMembers))
                    await context.Error.WriteLineAsync($"bloom: an amendment has made {leaving} a member, so it reads on: {ShutOut}");
                else definition = definition with { Members = [.. definition.Members!.Except(all)] };
            }

            if (parsed.GetValue(parent) is { } hash)
            {
                var branch = await NodeBranch.Read(api, Hash256.Parse(hash), cancellation);
                change = change with { Height = branch.Height + 1, Parent = Hash256.Parse(hash) };
                var (imposed, moves, misfit) = await new ParentEntry(branch, definition, network).Impose(change);
                if (misfit is not null) return context.End(ExitCode.Refused, $"{path} is not changed: {misfit}");
                if (await branch.DescribeUndone() is { } undone)
                {
                    await context.Error.WriteLineAsync(undone);
                    if (!parsed.GetValue(yes))
                        return context.End(ExitCode.Refused, $"{path} is not changed: name the final block, or add --yes to undo these");
                }

                // A repair must not wait for a second attempt, so it only names the lost protection.
                string[] weaker = Quorums.DescribeLastLiar(definition, change) is { } effect ? [$"Warning: {effect}."] : [];
                var notes = string.Join(Environment.NewLine, [.. moves, .. weaker, Meanwhile]);
                return Write(context, path, imposed, change.Height, blocks: null, notes);
            }

            if (!options.HasQuorum(parsed) && Quorums.FindRefusal(definition, change) is { } refusal)
                return context.End(ExitCode.Refused, $"{path} is not changed: {refusal}");
            var sync = await api.Get("sync", ApiJson.Default.SyncFacts, cancellation);
            var tip = Math.Max(sync.Height, sync.HeaderHeight);
            var (height, late) = Handover.Plan(definition, tip, parsed.GetValue(notice) ?? UsualNotice);
            if (late is not null) return context.End(ExitCode.Refused, late);
            change = change with { Height = height };
            var advice = Handover.Advise(definition, change, network, tip);
            return Write(context, path, definition with { Changes = [.. definition.Changes, change] }, height, height - tip, advice);
        }, cancellation);
    }

    /// <summary>Adds the amendments that the node has adopted, because a file that lacks them would take them back.</summary>
    /// <returns>Null if the file contradicts one.</returns>
    private static async Task<NetworkDefinition?> Complete(
        NetworkDefinition file, NetworkFacts network, NodeApi node, CancellationToken cancellation)
    {
        if (network.Changes.All(change => change.Parent is null)) return file;
        var proofs = await ProposalSession.ReadProofs(node, cancellation);
        return AmendmentRules.Complete(file, proofs) is var complete && complete.Amendments.Count == proofs.Count ? complete : null;
    }

    /// <summary>Writes a definition with a change at a height, and says who needs it by when.</summary>
    /// <param name="context">The command.</param>
    /// <param name="path">The file.</param>
    /// <param name="definition">The new definition.</param>
    /// <param name="height">The height of the change.</param>
    /// <param name="blocks">The number of blocks until then; null if the change holds at once.</param>
    /// <param name="advice">What the operator must know besides; null if there is nothing.</param>
    private static int Write(CommandContext context, string path, NetworkDefinition definition, int height, int? blocks, string? advice) =>
        Save(context, path, definition, (facts, sheet) =>
        {
            var change = facts.Changes.First(one => one.Height == height);
            sheet.Add("change", $"at height {change.Height}");
            change.WriteTo(sheet);
            if (change.Reward is { } reward) NetworkText.WriteReward(reward, facts.Symbol, facts.MinBlockTimeMs, sheet);
            if (change.FeeRate is not null) NetworkText.WriteFeeRate(change.FeeRate, facts.Symbol, sheet);
            if (facts.ClaimsFrom == height) sheet.Add("claims", NetworkText.Claims);
            if (facts.SignersFrom == height) sheet.Add("signers", NetworkText.Signers);
            if (advice is not null) sheet.AddLine($"{Environment.NewLine}{advice}");
            if (blocks is null)
            {
                sheet.AddLine(
                    $"{Environment.NewLine}Everybody who runs a node of {facts.Name} needs {path} now. Nodes read it without a restart.");
                return;
            }

            var time = context.Time.GetUtcNow().Add(blocks.Value * definition.BusyBlockTime);
            var idle = definition.MinBlockTimeMs is not null ? " at the earliest: with the file, sealers make fast blocks without a pause"
                : definition.IdleTime is null ? "" : " if the sealers get the file now: with it, they make blocks without a pause";
            sheet.AddLine($"""

                Everybody who runs a node of {facts.Name} needs {path} before block {change.Height}.
                This block comes at about {time:yyyy-MM-dd HH:mm} UTC{idle}.
                Nodes read it without a restart. One that has the old file then refuses the blocks of others or loses its own, until it gets the new one.
                """);
        });

    /// <summary>Writes the file and reports the change.</summary>
    internal static int Save(CommandContext context, string path, NetworkDefinition definition, Action<NetworkFacts, FactSheet> report)
    {
        try
        {
            var json = Encoding.UTF8.GetBytes(definition.ToExportedJson());
            var facts = NetworkFacts.Of(ChainParameters.Sealed(NetworkDefinition.Parse(json)));   // fails if a value is not valid
            Overwrite(path, json);
            return context.Report($"changed {path}", sheet => report(facts, sheet));
        }
        catch (FormatException e)
        {
            return context.End(ExitCode.Unusable, Invariant($"cannot change the network: {e.Message}"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return context.End(ExitCode.Unusable, BlockFile.Describe("write", path, e));
        }
    }

    /// <summary>Changes the contents of a file, but not its owner, its mode or a link to it, on which the node's service depends.</summary>
    /// <remarks>A copy is complete first, which shows that the disk has room, and remains if the machine fails during the change.</remarks>
    private static void Overwrite(string path, byte[] contents)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        using (var copy = File.Create(path + ".new"))
        {
            copy.Write(contents);
            DurableFile.Flush(copy);
        }

        file.Write(contents);
        file.SetLength(contents.Length);
        DurableFile.Flush(file);
        File.Delete(path + ".new");
    }
}
