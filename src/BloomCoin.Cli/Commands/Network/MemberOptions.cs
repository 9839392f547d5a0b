using System.CommandLine;
using System.CommandLine.Parsing;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Terminal;
using BloomCoin.Client.Facts;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>The options of bloom network new, propose and change that say who may connect to a private network (spec/members 4).</summary>
internal sealed class MemberOptions
{
    private readonly Option<bool> _private = new("--private")
    {
        Description = "Let only the sealers and the members connect and read. Nodes then answer HTTP only to callers with a token.",
    };

    private readonly Option<string[]> _added, _removed = KeyOption("--remove-member", "The key of a member that may no longer connect.");

    private MemberOptions(string added) =>
        _added = KeyOption(added, "The key of a node that may connect without sealing: the address that bloom keygen prints.");

    /// <summary>Adds --private and --member to the command that creates a network.</summary>
    public static MemberOptions AddToNew(Command command)
    {
        var options = new MemberOptions("--member");
        command.Add(options._private);
        command.Add(options._added);
        command.Validators.Add(result =>
        {
            if (IsGiven(result, options._added) && !IsGiven(result, options._private)) result.AddError("--member needs --private");
        });
        return options;
    }

    /// <summary>Adds --private, --add-member and --remove-member to a command.</summary>
    public static MemberOptions AddTo(Command command)
    {
        var options = new MemberOptions("--add-member");
        command.Add(options._private);
        command.Add(options._added);
        command.Add(options._removed);
        return options;
    }

    /// <summary>Adds them to the command that changes a file, where they exclude its other options.</summary>
    public static MemberOptions AddToChange(Command command)
    {
        var others = command.Options.ToList();
        var options = AddTo(command);
        command.Validators.Add(result =>
        {
            if (options.AreGiven(result) && others.Find(other => IsGiven(result, other)) is { } other)
                result.AddError($"members change at once, and {other.Name} belongs to a change at a height: run the command twice");
        });
        return options;
    }

    /// <summary>Returns whether the command line has any of these options.</summary>
    public bool AreGiven(CommandResult result) => IsGiven(result, _private) || IsGiven(result, _added) || IsGiven(result, _removed);

    /// <summary>Returns the members of a new network; null if it is not private.</summary>
    public IReadOnlyList<Hash256>? ReadNew(ParseResult parsed) => parsed.GetValue(_private) ? KeysOf(parsed, _added) : null;

    /// <summary>Rewrites the members in a definition file. It needs no node, because they do not depend on a height.</summary>
    /// <returns>The exit code.</returns>
    public int Change(CommandContext context, ParseResult parsed, string path)
    {
        var (network, fault) = File.Exists(path) ? NetworkName.Read(path) : (null, "there is no such file");
        if (network?.Definition is not { } definition) return context.End(ExitCode.Unusable, $"cannot use {path}: {fault}");
        var (members, wrong) = Read(parsed, definition);
        return members is null ? context.End(ExitCode.Unusable, wrong!)
            : Write(context, path, definition with { Members = members }, KeysOf(parsed, _removed));
    }

    /// <summary>Returns the members that lose their seat as sealers. They leave the members too, or a stolen key would read on.</summary>
    public static List<Hash256> FindLeaving(NetworkDefinition network, SealerChange change) =>
        [.. network.SealersAt(int.MaxValue).Except(change.Sealers).Intersect(network.Members ?? [])];

    /// <summary>Returns all members after the change, without the leaving ones that it does not add again; or what is wrong.</summary>
    public (List<Hash256>? Members, string? Fault) Read(ParseResult parsed, NetworkDefinition network, params List<Hash256> leaving)
    {
        if (network.Members is null && !parsed.GetValue(_private))
            return (null, $"{network.Name} is open to every node and has no members: add --private to close it to all others");

        var members = (network.Members ?? []).ToList();
        foreach (var key in KeysOf(parsed, _removed))
        {
            // A former sealer has left the members with its seat.
            var isSealer = network.SealersAt(int.MaxValue).Contains(key);
            if (members.Remove(key) || (network.MaySeal(key) && !isSealer)) continue;
            return (null, $"{_removed.Name} {key} is not a member{(isSealer ? "; a sealer leaves with --remove" : "")}");
        }

        members.RemoveAll(leaving.Contains);
        foreach (var key in KeysOf(parsed, _added))
        {
            if (members.Contains(key)) return (null, $"{_added.Name} {key} is a member already");
            members.Add(key);
        }

        return (members, null);
    }

    /// <summary>Writes who may connect to a private network; nothing for an open one.</summary>
    public static void WriteTo(NetworkFacts facts, FactSheet sheet)
    {
        if (facts.Members is not { } members) return;
        sheet.Add("private", $"only the sealers{(members.Count == 0 ? "" : " and these members")} may connect");
        foreach (var key in members) sheet.Add("  member", sheet.Address(key));
    }

    private static int Write(CommandContext context, string path, NetworkDefinition definition, Hash256[] removed) =>
        ChangeNetwork.Save(context, path, definition, (facts, sheet) =>
        {
            WriteTo(facts, sheet);
            foreach (var key in removed.Intersect(definition.SealersAt(int.MaxValue)))
                sheet.Add("warning", $"{sheet.Address(key)} is still a sealer, and reads on: --remove shuts it out");
            sheet.AddLine($"""

                Give {path} to everybody who runs a node of {facts.Name}. Nodes read it without a restart.
                """);
            if (removed.Length > 0)
                sheet.AddLine($"A former member can connect to each node that has the old file, and keeps what it has read.");
        });

    private static Option<string[]> KeyOption(string name, string description)
    {
        var option = new Option<string[]>(name) { Description = $"{description} Repeat the option to name several.", HelpName = "KEY" };
        option.Validators.Add(result =>
        {
            foreach (var token in result.Tokens)
            {
                if (!AddressText.TryParse(token.Value, out _, out var fault)) result.AddError($"{name} {token.Value} {fault}");
            }
        });
        return option;
    }

    private static Hash256[] KeysOf(ParseResult parsed, Option<string[]> option) =>
        [.. (parsed.GetValue(option) ?? []).Select(key => Hash256.Parse(key))];

    private static bool IsGiven(CommandResult result, Option option) => result.GetResult(option) is { Implicit: false };
}
