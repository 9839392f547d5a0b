using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Commands.Signing;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>bloom order ADDRESS ID, and bloom cancel FILE ID</summary>
public static class OrderCommands
{
    private const string OrderDescription = """
        Shows whether a key has paid an id, and whom, also by --rest. The command pays nothing. It ends with 0 if all payees are paid, with
        4 if the payment or cancellation is not final or not complete, and otherwise with 1. An unknown id can still be paid; bloom cancel
        rules that out.
        """;

    private const string CancelDescription = """
        Cancels what an id has not paid yet, unless the payment becomes final first, and says who is paid. That includes a --rest that has
        begun. The command ends with 0 if nobody was paid or ever will be, and with 1 if somebody was: then a new --rest can still pay the
        others. After any other exit code, repeat the command. A cancellation costs a fee.

        A payment that the node holds will probably be made. Only after it has waited a minute can a cancellation replace it, for a little
        more than twice its fee.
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
            var signers = await FindSigners(api, parsed.GetValue(payer), status, cancellation);
            Print(context, null, parsed.GetRequiredValue(id), status, parsed.GetValue(json), signers);
            return status.State switch { OrderState.Paid => ExitCode.Done, OrderState.Open => ExitCode.NotFinal, _ => ExitCode.Refused };
        }), cancellation));
        return command;
    }

    public static Command CreateCancel(CommandContext context, NodeOption node)
    {
        var file = new Argument<string>("FILE") { Description = "The payer's key file, or with --draft its address." };
        var (id, journal, json) = (IdArgument(), new JournalOption(), new JsonOption());
        var (rate, draft) = (PayCommand.RateOption(), new DraftOption());
        var command = new Verb("cancel", CancelDescription, "bloom cancel my.key refund-42") { file, id, rate, journal, draft, json };
        command.SetAction(async (parsed, cancellation) =>
        {
            var (path, name, asJson) = (parsed.GetRequiredValue(file), parsed.GetRequiredValue(id), parsed.GetValue(json));
            var fee = parsed.GetValue(rate) is { } units ? PaymentFee.PerByte(units) : (PaymentFee?)null;
            OrderStatus? ended = null;
            var target = parsed.GetValue(draft);
            var code = target is null
                ? await Cancel()
                : await DraftOption.WithWallet(context, node, parsed, journal, path, (_, wallet) => Draft(wallet, target), cancellation);
            return ended is null ? Undecided(code) : EndCancellation(context, name, ended, asJson, advisesRest: target is null);

            Task<int> Draft(BloomWallet wallet, string into) => Explain(context, async () =>
            {
                var status = await wallet.FindOrder(name, cancellation);
                if (status.State is not (OrderState.Unknown or OrderState.Open))
                {
                    ended = status;
                    await context.Error.WriteLineAsync("bloom: this id is paid or cancelled already, so there is nothing to sign");
                    return ExitCode.Done;
                }

                return await DraftFiles.Write(
                    context, into, () => wallet.DraftCancellation(name, fee, cancellation), "this id is paid or cancelled", asJson);
            });

            async Task<int> Cancel()
            {
                var (opened, fault) = PayCommand.Open(context, path);
                using var key = opened;
                if (key is null) return context.End(ExitCode.Unusable, fault!);
                return await NodeCommand.Run(context, node, parsed, api => Explain(context, async () =>
                {
                    using var wallet = new BloomWallet(api, key, journal.Open(parsed, path))
                    {
                        OnNote = line => context.Error.WriteLine($"bloom: {line}"),
                    };
                    ended = await wallet.Cancel(name, fee, cancellation);
                    return ExitCode.Done;
                }), cancellation);
            }
        });
        return command;
    }

    /// <summary>Prints the result of a cancellation, and returns its exit code. Only here does 1 arise: somebody is paid.</summary>
    internal static int EndCancellation(CommandContext context, string id, OrderStatus status, bool asJson, bool advisesRest = false)
    {
        Print(context, $"{DraftFiles.Escape(id)} is {status.NameState()}", id, status, asJson);
        return status switch
        {
            { State: OrderState.Cancelled } => ExitCode.Done,
            { State: OrderState.Unknown or OrderState.Open } => ExitCode.NotFinal,
            { State: OrderState.PartlyPaid, NextRest: not null } when advisesRest => context.End(
                ExitCode.Refused, $"{status.Summarise()}; to pay only the others, repeat its bloom pay with --rest"),
            _ => ExitCode.Refused,
        };
    }

    /// <summary>Returns the exit code of a cancellation that has no result. The id can still be paid, so the code must not be 1.</summary>
    internal static int Undecided(int code) => code == ExitCode.Refused ? ExitCode.Unusable : code;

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

    /// <summary>Returns the signers that an order sets; null unless it is a change of signers, which pays only the payer.</summary>
    private static async Task<SignersFacts?> FindSigners(NodeApi api, Hash256 payer, OrderStatus status, CancellationToken cancellation) =>
        status.Transactions is [var txid] && status.Paid.Concat(status.Pending).ToList() is [var payee] && payee.Address == payer
            ? (await api.Get($"transactions/{txid}", ApiJson.Default.FoundTransactionFacts, cancellation)).Transaction.NewSigners
            : null;

    internal static void Print(
        CommandContext context, string? change, string id, OrderStatus status, bool asJson, SignersFacts? signers = null)
    {
        var facts = status.ToFacts(id) with { NewSigners = signers };
        if (asJson)
        {
            context.Report(change, facts, ApiJson.Indented.OrderStatusFacts);
            return;
        }

        context.Report(change, sheet =>
        {
            sheet.Add("state", signers is null ? facts.State.Replace('_', ' ')
                : $"change of signers, {(status.State == OrderState.Paid ? "final" : "not final")}");
            foreach (var txid in facts.Txids) sheet.Add("txid", txid);
            if (facts.Block is { } block) sheet.Add("block", $"{block.Height}");
            if (facts.Block?.Time is { } time) sheet.Add("time", time);
            if (signers is not null)
            {
                signers.WriteTo(sheet, "new signers", "of the payer");
                return;
            }

            foreach (var payee in status.Paid) sheet.Add("paid", sheet.Describe(payee));
            foreach (var payee in status.Pending) sheet.Add("pending", sheet.Describe(payee));
            if (status.State != OrderState.Unknown) sheet.Add("payees", status.Summarise());
            if (status.Paid.Count > 0) sheet.Add("amount", sheet.Coins(Funds.Sum(status.Paid)));
        });
    }
}
