using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>bloom order ADDRESS ID, and bloom cancel FILE ID</summary>
public static class OrderCommands
{
    private const string OrderDescription = """
        Shows whether a key has paid an id, and pays nothing. The command ends with 0 if the id is paid, with 4 if its payment or
        cancellation is not final or not complete, and otherwise with 1. An unknown id can still be paid; bloom cancel rules that out.
        """;

    private const string CancelDescription = """
        Cancels an id, unless its payment becomes final first, and says which of the two has happened. The command ends with 0 if nobody
        was paid, and with 1 if somebody was. A cancellation costs a fee, and the id can never be paid afterwards.
        """;

    public static Command CreateOrder(CommandContext context, NodeOption node)
    {
        var payer = new Argument<Hash256>("ADDRESS")
        {
            Description = "The payer's address or key file.",
            CustomParser = result => RequestParser.Parse(result)?.Address ?? default,
        };
        var (id, journal, json) = (IdArgument(), new JournalOption(), new JsonOption());
        var command = new Verb("order", OrderDescription, "bloom order my.key refund-42") { payer, id, journal, json };
        command.SetAction((parsed, cancellation) => NodeCommand.Run(context, node, parsed, api => Explain(context, async () =>
        {
            var keyFile = parsed.GetResult(payer)!.Tokens[0].Value is var text && KeyAddressCommand.IsFile(text) ? text : null;
            var status = await api.FindOrder(
                parsed.GetValue(payer), parsed.GetRequiredValue(id), journal.Open(parsed, keyFile), cancellation);
            Print(context, null, parsed.GetRequiredValue(id), status, parsed.GetValue(json));
            return status.State switch { OrderState.Paid => ExitCode.Done, OrderState.Open => ExitCode.NotFinal, _ => ExitCode.Refused };
        }), cancellation));
        return command;
    }

    public static Command CreateCancel(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The payer's key file." };
        var (id, journal, json) = (IdArgument(), new JournalOption(), new JsonOption());
        var command = new Verb("cancel", CancelDescription, "bloom cancel my.key refund-42") { file, id, journal, json };
        command.SetAction(async (parsed, cancellation) =>
        {
            var (path, name) = (parsed.GetRequiredValue(file), parsed.GetRequiredValue(id));
            var (opened, fault) = PayCommand.Open(context, path);
            using var key = opened;
            if (key is null) return context.End(ExitCode.Unusable, fault!);
            return await NodeCommand.Run(context, node, parsed, api => Explain(context, async () =>
            {
                using var wallet = new BloomWallet(api, key, journal.Open(parsed, path));
                var status = await wallet.Cancel(name, cancellation);
                Print(context, $"{name} is {OrderFacts.NameOf(status.State)}", name, status, parsed.GetValue(json));
                return status.State == OrderState.Cancelled ? ExitCode.Done : ExitCode.Refused;
            }), cancellation);
        });
        return command;
    }

    /// <summary>Returns what is wrong with an id; null if nothing is.</summary>
    internal static string? CheckId(string id) => id.Length > BloomWallet.MaxIdLength || id.Trim().Trim('\ufeff').Trim().Length == 0
        ? $"needs 1 to {BloomWallet.MaxIdLength} characters"
        : null;

    private static Argument<string> IdArgument()
    {
        var id = new Argument<string>("ID") { Description = "The value of --id, or the id that bloom pay has printed." };
        id.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && CheckId(token.Value) is { } fault) result.AddError($"an id {fault}");
        });
        return id;
    }

    private static async Task<int> Explain(CommandContext context, Func<Task<int>> run)
    {
        try
        {
            return await run();
        }
        catch (Exception failure) when (failure is PaymentException or SignerException or InvalidDataException or IOException
            or UnauthorizedAccessException)
        {
            return context.End(ExitCode.Unusable, failure.Message);
        }
    }

    private static void Print(CommandContext context, string? change, string id, OrderStatus status, bool asJson)
    {
        var facts = new OrderFacts(id, OrderFacts.NameOf(status.State), [.. status.Transactions.Select(txid => $"{txid}")], status.Block);
        if (asJson)
        {
            context.Report(change, facts, PayingJson.Default.OrderFacts);
            return;
        }

        context.Report(change, sheet =>
        {
            sheet.Add("state", facts.State.Replace('_', ' '));
            foreach (var txid in facts.Txids) sheet.Add("txid", txid);
            if (facts.Block is { } block) sheet.Add("block", $"{block.Height}");
            if (facts.Block?.Time is { } time) sheet.Add("time", time);
        });
    }
}
