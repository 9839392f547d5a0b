using System.CommandLine;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>bloom pay FILE ADDRESS AMOUNT, bloom pay FILE LINK, and bloom pay FILE --file PAYEES</summary>
public static class PayCommand
{
    /// <summary>The default fee rate in units per byte. A payment with one input then costs 196 units.</summary>
    private const ulong DefaultFeeRate = 1;

    /// <summary>The longest pause before a lost payment is made again, in milliseconds. Others may have lost to the same block and pay again too.</summary>
    private const int LongestPause = 2000;

    private const string Description = """
        Sends a payment: selects unspent outputs of the key, signs the transaction, submits it, and prints the txid, the fee and the change.
        The change returns to the key's address. Payments can be made at the same time: a payment can spend the change of another one that is
        still pending. Coinbase outputs that are less than 7 blocks old are not used. If another node has accepted a payment of the same coins, the
        command waits until a block decides, and pays again with other coins if this payment is lost. On a network with sealers, the command ends when
        more than half of them have confirmed the payment. Without --wait, it waits for that for a minute at most.

        With --file, the command pays everybody in a table with the columns address, amount and reference, saved as CSV. It says how much that is, and asks.
        Nobody is paid while a line has a fault. If the command is interrupted, repeat it: a file beside the table remembers who was paid.
        """;

    private const string Example = "bloom pay my.key 5914d7dd76d26e99bc263bc9fa339db314efd7b21db8913d218bbe78e393f4b4 1.5 --fee-rate 2";

    public static Command Create(CommandContext context, NodeOption node)
    {
        var keyFile = new Argument<string>("FILE") { Description = "The key file, created with bloom keygen or openssl. If it is encrypted, the command asks for the password, or reads it from the first line of redirected input." };
        var address = new Argument<PaymentRequest?>("ADDRESS")
        {
            Description = "The 64 hexadecimal digits of the address, or a payment link that begins with bloom:.",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = ParseRequest,
        };
        var amount = new Argument<ulong?>("AMOUNT")
        {
            Description = "The amount in coins, with up to 8 decimals. A payment link can contain it.",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = ParseAmount,
        };
        var reference = new ReferenceOption();
        var list = new Option<string?>("--file") { Description = "Pay everybody in this table.", HelpName = "PAYEES" };
        var yes = new Option<bool>("--yes") { Description = "Do not ask before paying a table." };
        var fee = FeeOption("--fee", "UNITS", "The total fee in units.");
        var rate = FeeOption("--fee-rate", "UNITS_PER_BYTE", $"The fee in units per byte. [default: {DefaultFeeRate}]");
        var dryRun = new Option<bool>("--dry-run") { Description = "Print the signed transaction without submitting it. You can submit it later with bloom send. With --file, print only the sum and the fee." };
        var wait = new Option<bool>("--wait") { Description = "Wait until the payment is final. Ctrl+C ends the wait, not the payment." };
        var command = new Verb("pay", Description, Example) { keyFile, address, amount, reference, list, yes, fee, rate, dryRun, wait };
        command.Validators.Add(result =>
        {
            if (result.GetResult(fee) is not null && result.GetResult(rate) is not null)
                result.AddError("--fee and --fee-rate cannot be combined");
            if (result.GetValue(dryRun) && result.GetValue(wait)) result.AddError("--dry-run and --wait cannot be combined");
            if (result.GetResult(list) is null)
            {
                if (result.GetResult(address) is not { Tokens.Count: > 0 }) result.AddError("name an address and an amount, a payment link, or a table of payees with --file");
            }
            else if (result.GetResult(address) is { Tokens.Count: > 0 } || result.GetResult(reference) is not null || result.GetResult(fee) is not null)
            {
                result.AddError("--file cannot be combined with an address, --reference or --fee");
            }
        });
        command.SetAction(async (parsed, cancellation) =>
        {
            var (payee, file) = ((Payee?)null, (PayeeFile?)null);
            if (parsed.GetValue(list) is { } path)
            {
                file = PayeesRun.Read(context, path);
                if (file is null) return ExitCode.Unusable;
            }
            else if (!parsed.GetValue(address)!.TryComplete(parsed.GetValue(amount), parsed.GetValue(reference)?.Trim(), out payee, out var contradiction))
            {
                return context.End(ExitCode.Unusable, contradiction);
            }

            var (key, fault) = Open(context, parsed.GetRequiredValue(keyFile));
            if (key is null) return context.End(ExitCode.Unusable, fault!);

            using (key)
            {
                var ordered = parsed.GetValue(fee) is { } whole
                    ? PaymentFee.Fixed(whole)
                    : PaymentFee.PerByte(parsed.GetValue(rate) ?? DefaultFeeRate);
                var (isDry, waits) = (parsed.GetValue(dryRun), parsed.GetValue(wait));
                return await NodeCommand.Run(context, node, parsed, async api =>
                {
                    if (file is not null) return await new PayeesRun(context, api, key, ordered, parsed.GetValue(list)!).Run(file, isDry, parsed.GetValue(yes), waits, cancellation);
                    if (payee!.Network is not null && await api.Get("network", ApiJson.Default.NetworkFacts, cancellation) is var network
                        && PaymentRequest.RefuseNetwork(payee.Network, network.Name, network.Genesis) is { } stranger)
                    {
                        return context.End(ExitCode.Refused, stranger);
                    }

                    var order = Payee.Order([payee], ordered, key.Address);
                    return isDry ? await Prepare(context, api, key, order, cancellation) : await Pay(context, api, key, order, waits, cancellation);
                }, cancellation);
            }
        });
        return command;
    }

    private static Option<ulong?> FeeOption(string name, string help, string description) => new(name)
    {
        Description = description,
        HelpName = help,
        CustomParser = result => NumberParser.Parse(result, 0, Constants.MaxAmount),
    };

    internal static PaymentRequest? ParseRequest(System.CommandLine.Parsing.ArgumentResult result)
    {
        if (result.Tokens is not [var token]) return null;
        var text = token.Value.Trim();
        if (!PaymentRequest.TryParse(text, out var request, out var fault)) result.AddError($"{text} {fault}");
        return request;
    }

    internal static ulong? ParseAmount(System.CommandLine.Parsing.ArgumentResult result)
    {
        if (result.Tokens is not [var token]) return null;
        var text = token.Value.Trim();
        if (!Amount.TryParse(text, out var units)) result.AddError($"{text} is not {Amount.Form}");
        return units;
    }

    private static (PrivateKey? Key, string? Fault) Open(CommandContext context, string path)
    {
        try
        {
            var (key, fault) = KeyFile.Read(path, () => context.AskPassword($"Password of {path}: "));
            return (key, $"cannot use {path}: {fault}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return (null, BlockFile.Describe("read", path, e));
        }
    }

    private static async Task<int> Prepare(CommandContext context, NodeApi node, PrivateKey key, PaymentOrder order, CancellationToken cancellation)
    {
        var result = await new PaymentRun(node, key, context.Time, context.Error).Run(order, send: false, cancellation);
        return result is PaymentResult.Made made ? context.Report(null, sheet => Write(sheet, order, made, isDry: true)) : End(context, result);
    }

    private static async Task<int> Pay(CommandContext context, NodeApi node, PrivateKey key, PaymentOrder order, bool waits, CancellationToken cancellation)
    {
        var result = await new PaymentRun(node, key, context.Time, context.Error).Run(order, send: true, cancellation);
        if (result is not PaymentResult.Made made) return End(context, result);
        if (waits)
        {
            context.Report($"paid: txid {made.Transaction.Id}", sheet => Write(sheet, order, made));
            return await NodeCommand.UntilStopped(context, stop => Settle(context, node, key, order, made, waits, stop), cancellation);
        }

        try
        {
            return await Settle(context, node, key, order, made, waits, cancellation);
        }
        catch (Exception lost) when (lost is NodeException { IsRefusal: false } || (lost is OperationCanceledException && cancellation.IsCancellationRequested))
        {
            return End(context, new PaymentResult.Unknown(made.Transaction.Id, IsStopped: lost is OperationCanceledException));
        }
    }

    /// <summary>Waits until it is clear what becomes of a payment that the node has accepted. Pays again if a final block has another payment of the same coins.</summary>
    private static async Task<int> Settle(
        CommandContext context, NodeApi node, PrivateKey key, PaymentOrder order, PaymentResult.Made made, bool waits, CancellationToken cancellation)
    {
        var txid = made.Transaction.Id;
        var watch = new PaymentWatch(context, node);
        var fate = await watch.Follow(made.Transaction, await watch.FindLongest(waits, cancellation), cancellation);
        switch (fate)
        {
            case PaymentFate.Lost:
                await PaymentRun.Pause(LongestPause, context.Time, cancellation);
                return await Pay(context, node, key, order, waits, cancellation);
            case PaymentFate.Gone gone:
                return context.End(ExitCode.Refused, $"transaction {txid} has vanished, and {gone.Reason}; another node may still have it: check it with bloom tx before you pay again");
            case PaymentFate.InBlock { Block: var block } when waits:
                return context.Report(FormattableString.Invariant($"paid: txid {txid}, in block {block.Height}"), sheet =>
                {
                    sheet.Add("block", $"{block.Height}");
                    block.Confirmations.WriteTo(sheet);
                });
            default:
                return context.Report($"paid: txid {txid}", sheet => Write(sheet, order, made with { Height = (fate as PaymentFate.InBlock)?.Block.Height }));
        }
    }

    private static int End(CommandContext context, PaymentResult result) => result switch
    {
        PaymentResult.Refused refused => context.End(ExitCode.Refused, refused.Reason),
        PaymentResult.Unknown unknown => context.End(
            unknown.IsStopped ? ExitCode.Stopped : ExitCode.Unusable,
            $"no answer from the node, which may have accepted transaction {unknown.Txid}: check it with bloom tx before you pay again"),
        _ => throw new InvalidOperationException($"unknown result {result}"),
    };

    private static void Write(FactSheet sheet, PaymentOrder order, PaymentResult.Made made, bool isDry = false)
    {
        sheet.Add("txid", made.Transaction.Id.ToString());
        sheet.Add("state", isDry ? $"not sent" : made.Height is { } height ? $"in block {height}" : (FormattableString)$"sent");
        sheet.Add("from", sheet.Address(order.Change));
        sheet.Add("to", sheet.Address(order.Recipient));
        sheet.Add("amount", sheet.Coins(order.Amount));
        if (PaymentReference.ReadAll(made.Transaction.Outputs)[0] is { } reference) sheet.Add("reference", reference);
        sheet.Add("fee", sheet.Coins(made.Payment.Fee));
        sheet.Add("change", sheet.Coins(made.Payment.Change));
        sheet.Add("inputs", $"{made.Transaction.Inputs.Count}");
        sheet.Add("bytes", $"{made.Transaction.Bytes.Length}");
        if (isDry) sheet.Add("raw", Convert.ToHexStringLower(made.Transaction.Bytes.Span));
    }
}
