using System.CommandLine;
using System.Net;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Cli.Commands.Accounts;

/// <summary>bloom balance ADDRESS</summary>
public static class BalanceCommand
{
    private const string Description = """
        Shows the balance of an address. All but two sums refer to the last block: the total, the part that the next block may spend, and
        the part that is not mature yet. What a payment can spend now is "available": it includes pending payments and their change.
        "waiting" can be spent after the next block, because it depends on too many pending payments. "next change" is the id that the
        next change of its signers must have. Ends with 2 if the node is not current.

        With --at, shows the total at a past moment, and the last block up to it. Ends with 1 until a final block is dated after the moment.
        """;

    private const string Example = "bloom balance 712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b --unspent";

    /// <summary>How often the sums and outputs are read if a block changes them each time.</summary>
    private const int MaxReads = 10;

    public static Command Create(CommandContext context, NodeOption node)
    {
        var address = new AddressArgument();
        var unspent = new Option<bool>("--unspent") { Description = "List the unspent outputs too." };
        var json = new JsonOption();
        var at = new Option<string?>("--at")
        {
            Description = "The end of a day in UTC, such as 2026-03-31, or of a minute or second: 2026-12-31T23:59:59+01:00",
            HelpName = "DAY",
        };
        var command = new Verb("balance", Description, Example) { address, unspent, at, json };
        command.Validators.Add(result =>
        {
            if (result.GetResult(at) is not null && result.GetValue(unspent)) result.AddError("--at cannot be combined with --unspent");
        });
        command.SetAction((parsed, cancellation) =>
        {
            UncheckedOption.Register(context, UncheckedOption.In(parsed.GetResult(address)!.Tokens[0].Value), isAllowed: true);
            return parsed.GetValue(at) is { } moment
                ? NodeCommand.Run(context, node, parsed, api => ShowPast(api, parsed, moment, cancellation), cancellation)
                : NodeCommand.ReadAccount(context, node, parsed, api => ShowPresent(api, parsed, cancellation), cancellation);
        });
        return command;

        // A past balance is final, so that of a node that is behind is right too.
        async Task<int> ShowPast(NodeApi api, ParseResult parsed, string moment, CancellationToken cancellation)
        {
            var path = $"addresses/{parsed.GetValue(address)}/balance?at={Uri.EscapeDataString(moment)}";
            var facts = await api.Get(path, ApiJson.Default.PastBalanceFacts, cancellation);
            return context.Show(facts, ApiJson.Indented.PastBalanceFacts, parsed.GetValue(json), BalanceText.WriteTo);
        }

        async Task ShowPresent(NodeApi api, ParseResult parsed, CancellationToken cancellation)
        {
            var facts = await Read(context, api, parsed.GetValue(address), parsed.GetValue(unspent), cancellation);
            if (facts is { CanSetSigners: true, Available: not null } && api.WhyNotCurrent is null)
            {
                using var wallet = new BloomWallet(api, parsed.GetValue(address), keys: []);
                facts = facts with { NextChange = await wallet.FindNextChange(cancellation) };
            }

            context.Show(facts, ApiJson.Indented.BalanceFacts, parsed.GetValue(json), BalanceText.WriteTo);
        }
    }

    /// <summary>Reads the sums and the outputs of one moment. A block between two answers would show a payment twice, or never.</summary>
    private static async Task<BalanceFacts> Read(
        CommandContext context, NodeApi node, Hash256 address, bool withUnspent, CancellationToken cancellation)
    {
        var path = $"addresses/{address}";
        var balance = await node.Get(path, ApiJson.Default.BalanceFacts, cancellation);
        for (var reads = 1; ; reads++)
        {
            var funds = await FindAvailable(node, path, cancellation);
            var unspent = withUnspent
                ? await node.GetPages($"{path}/unspent?limit=1000", ApiJson.Default.UnspentPage, page => page.Next, cancellation)
                    .SelectMany(page => page.Unspent).ToListAsync(cancellation)
                : null;
            var before = balance;
            if (withUnspent || funds?.Height != before.Height) balance = await node.Get(path, ApiJson.Default.BalanceFacts, cancellation);
            var hasChanged = (before.Total, before.Immature, before.Outputs) != (balance.Total, balance.Immature, balance.Outputs);
            if (hasChanged && reads < MaxReads) continue;
            if (hasChanged)
                await context.Error.WriteLineAsync("warning: blocks keep changing this address, so the lines are of different blocks");
            return balance with { Available = funds?.Available, Waiting = funds?.Waiting, Unspent = unspent };
        }
    }

    /// <summary>Returns null if the node is not current, and so does not claim that nothing is available.</summary>
    private static async Task<AvailableFacts?> FindAvailable(NodeApi node, string path, CancellationToken cancellation)
    {
        try
        {
            return await node.Get($"{path}/available", ApiJson.Default.AvailableFacts, cancellation);
        }
        catch (NodeException failure) when (failure.Status == HttpStatusCode.ServiceUnavailable && node.WhyNotCurrent is not null)
        {
            return null;
        }
    }
}

/// <summary>Formats a balance as text.</summary>
public static class BalanceText
{
    public static void WriteTo(this BalanceFacts facts, FactSheet sheet)
    {
        sheet.Add("address", sheet.HandOut(Hash256.Parse(facts.Address)));
        sheet.Add("height", $"{facts.Height}");
        sheet.Add("total", sheet.Coins(facts.Total));
        sheet.Add("spendable", sheet.Coins(facts.Spendable));
        sheet.Add("immature", sheet.Coins(facts.Immature));
        if (facts.Available is { } available) sheet.Add("available", sheet.Coins(available));
        if (facts.Waiting is { } waiting) sheet.Add("waiting", sheet.Coins(waiting));
        sheet.Add("outputs", $"{facts.Outputs}");
        facts.Signers?.WriteTo(sheet, "signers", FormattableString.Invariant($"since block {facts.Signers.Height}"));
        if (facts.NextChange is { } number) sheet.Add("next change", ReservedIds.OfChange(number));
        foreach (var unspent in facts.Unspent ?? []) unspent.WriteTo(sheet);
    }

    public static void WriteTo(this PastBalanceFacts facts, FactSheet sheet)
    {
        sheet.Add("address", sheet.HandOut(Hash256.Parse(facts.Address)));
        sheet.Add("at", facts.At);
        if (facts.Block is { } block) sheet.Add("block", $"{block.Height}");
        if (facts.Block?.Time is { } time) sheet.Add("time", time);
        sheet.Add("total", sheet.Coins(facts.Total));
    }

    public static void WriteTo(this UnspentFacts facts, FactSheet sheet) => sheet.Add(
        "unspent", $"{facts.Output} {sheet.Coins(facts.Amount)} height {facts.Height}{(facts.Immature ? " immature" : facts.Coinbase ? " coinbase" : "")}{(facts.Pending ? " pending" : "")}");
}

/// <summary>The argument ADDRESS: whose balance or history to show.</summary>
public sealed class AddressArgument : Argument<Hash256>
{
    public AddressArgument()
        : base("ADDRESS")
    {
        Description = "The 64 hexadecimal digits of the address, or its key file.";
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value.Trim();
            if (KeyAddressCommand.IsFile(text)) return KeyAddressCommand.Parse(result, text);
            if (!AddressText.TryParse(text, out var address, out var fault)) result.AddError($"{text} {fault}");
            return address;
        };
    }
}
