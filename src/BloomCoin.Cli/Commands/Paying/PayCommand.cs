using System.CommandLine;
using System.CommandLine.Parsing;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Signing;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>bloom pay FILE ADDRESS AMOUNT, bloom pay FILE LINK, and bloom pay FILE --file PAYEES</summary>
public sealed class PayCommand
{
    private const string All = "all";

    private const string Description = """
        Sends a payment: selects coins of the key, signs the transaction, submits it, and prints the txid, the fee and the change.
        Payments can be made at the same time, and small coins are joined first if there are too many. If another payment of the same
        coins becomes final, the command pays again with other coins. It ends with 0 when the payment is final, however long that takes.
        Ctrl+C ends the wait, not the payment.

        Each address must have its check letters: the upper and lower case in which its owner has handed it out. A payment that has begun
        is continued without them.

        In a script, give each payment an --id, and repeat the command until it ends with 0: the network pays a key's id once. Without
        --id, a payment with a reference has an id that is derived from its payee, so a repeat pays nothing, and ends with 5. To pay the
        same again on purpose, add --again 2, the next time --again 3. To raise the fee of a waiting payment, repeat it with --fee-rate.

        With --file, the command pays everybody in a table with the columns address, amount and reference, saved as CSV. A table needs an
        --id. The command says what it has read, and asks. Nobody is paid while a line has a fault, or while the table can be read in two
        ways. If an id has paid only some rows and has ended, --rest pays the others, until the id of that rest is cancelled.
        """;

    private const string Example = "bloom pay my.key 5914D7dd76D26e99bc263BC9fA339dB314EfD7B21DB8913d218bBe78e393F4B4 1.5 --id refund-42";

    private readonly Argument<string> _keyFile = new("FILE")
    {
        Description = "The key file, created with bloom keygen or openssl. If it is encrypted, the command asks for the password, "
            + "or reads it from the first line of redirected input. With --draft, the payer's address will do.",
    };

    private readonly Argument<PaymentRequest?> _address = new("ADDRESS")
    {
        Description = "The address with its check letters, a payment link that begins with bloom:, or the payee's key file.",
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = RequestParser.Parse,
    };

    private readonly Argument<ulong?> _amount = new("AMOUNT")
    {
        Description = $"The amount in coins, with up to 8 decimals; or {All}, for everything less the fee. A payment link can contain it.",
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = result => IsAll(result) ? null : AmountParser.Parse(result),
    };

    private readonly Option<string?> _id = new("--id")
    {
        Description = "A name for this payment, such as refund-42. The same id pays nothing more. Everybody can test a guess of it.",
        HelpName = "ID",
    };

    private readonly Option<int?> _again = new("--again")
    {
        Description = "Pay the same id for the Nth time, from 2 on. The same N pays nothing more.",
        HelpName = "N",
        CustomParser = result => NumberParser.Parse(result, 2, int.MaxValue),
    };

    private readonly JournalOption _journal = new();

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Print what would be paid, and the fee. Nothing is signed: to submit a payment later, use --draft.",
    };

    private readonly ReferenceOption _reference = new();
    private readonly Option<string?> _table = new("--file") { Description = "Pay everybody in this table.", HelpName = "PAYEES" };
    private readonly Option<bool> _rest = new("--rest") { Description = "Pay only the rows of the table that its id has not paid." };
    private readonly ColumnOptions _columns = new();
    private readonly Option<bool> _yes = new("--yes") { Description = "Do not ask before paying a table, or an absurd fee." };
    private readonly Option<ulong?> _fee = FeeOption("--fee", "UNITS", "The total fee in units.");
    private readonly Option<ulong?> _rate = RateOption();

    private readonly Option<bool> _wait = new("--wait") { Description = "Wait until the payment is final, which is the default." };

    private readonly Option<bool> _noWait = new("--no-wait")
    {
        Description = "End as soon as the node has the payment, which can then still be lost. "
            + "With --id or --file, the exit code is 4 until it is final.",
    };

    private readonly UncheckedOption _unchecked = new();
    private readonly DraftOption _draft = new();
    private readonly JsonOption _json = new();

    private PayCommand()
    {
    }

    public static Command Create(CommandContext context, NodeOption node)
    {
        var pay = new PayCommand();
        var command = new Verb("pay", Description, Example)
        {
            pay._keyFile, pay._address, pay._amount, pay._reference, pay._id, pay._again, pay._journal, pay._table, pay._rest,
            pay._columns.Address, pay._columns.Amount, pay._columns.Ignored, pay._yes, pay._fee, pay._rate, pay._dryRun, pay._wait,
            pay._noWait, pay._unchecked, pay._draft, pay._json,
        };
        command.Validators.Add(result =>
        {
            if (pay.FindFault(result) is { } fault) result.AddError(fault);
        });
        command.SetAction((parsed, cancellation) => pay.Run(context, node, parsed, cancellation));
        return command;
    }

    internal static Option<ulong?> RateOption() =>
        FeeOption("--fee-rate", "UNITS_PER_BYTE", "The fee in units per byte. [default: the network's, or 1]");

    private static Option<ulong?> FeeOption(string name, string help, string description) => new(name)
    {
        Description = description,
        HelpName = help,
        CustomParser = result => NumberParser.Parse(result, 0, Constants.MaxAmount),
    };

    private static bool IsAll(ArgumentResult? amount) =>
        amount?.Tokens is [var token] && token.Value.Trim().Equals(All, StringComparison.OrdinalIgnoreCase);

    internal static (PrivateKey? Key, string? Fault) Open(CommandContext context, string path) =>
        Open(path, () => context.AskPassword($"Password of {path}: "));

    internal static (PrivateKey? Key, string? Fault) Open(string path, Func<string?> password)
    {
        if (Hash256.TryParse(path, out _) && !File.Exists(path)) return (null, $"{path} is an address: name its key file, or add --draft");
        try
        {
            var (key, fault) = KeyFile.Read(path, password);
            return (key, $"cannot use {path}: {fault}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return (null, BlockFile.Describe("read", path, e));
        }
    }

    private string? FindFault(CommandResult result)
    {
        var hasAddress = result.GetResult(_address) is { Tokens.Count: > 0 };
        var count = result.GetResult(_again)?.Tokens is [var token] ? $"#{token.Value}" : "";
        return Has(_fee) && Has(_rate) ? "--fee and --fee-rate cannot be combined"
            : result.GetValue(_dryRun) && result.GetValue(_wait) ? "--dry-run and --wait cannot be combined"
            : result.GetValue(_noWait) && result.GetValue(_wait) ? "--no-wait and --wait cannot be combined"
            : result.GetValue(_dryRun) && !Has(_table) && (Has(_id) || Has(_again))
                ? "--dry-run and --id cannot be combined: a dry run is not remembered"
            : Has(_journal) && (!Has(_id) || Has(_table)) ? "--journal needs --id, and no --file"
            : result.GetResult(_id)?.Tokens is [{ Value: var id }]
                && (OrderCommands.CheckId(id) ?? OrderCommands.CheckId(id + count)) is { } wrong ? $"--id {wrong}"
            : !Has(_table) && !hasAddress ? "name an address and an amount, a payment link, or a table of payees with --file"
            : !Has(_table) && (Has(_columns.Address) || Has(_columns.Amount) || Has(_columns.Ignored)) ? "a column needs --file"
            : Has(_draft) && (!Has(_id) || Has(_dryRun) || Has(_wait) || Has(_noWait))
                ? "--draft needs --id, and cannot be combined with --dry-run, --wait or --no-wait"
            : Has(_draft) && (Has(_rest) || Has(_again))
                ? "--draft cannot be combined with --rest or --again: give a correction an --id of its own, and only the missing amounts"
            : Has(_rest) && !(Has(_table) && Has(_id)) ? "--rest needs --file and --id"
            : Has(_table) && (hasAddress || Has(_reference) || Has(_fee))
                ? "--file cannot be combined with an address, --reference or --fee"
            : null;

        bool Has(Option option) => result.GetResult(option) is not null;
    }

    private async Task<int> Run(CommandContext context, NodeOption node, ParseResult parsed, CancellationToken cancellation)
    {
        var (table, order) = (parsed.GetValue(_table), (WalletOrder?)null);
        if (table is null && ReadOrder(parsed, out order) is { } contradiction) return context.End(ExitCode.Unusable, contradiction);
        if (parsed.GetValue(_again) is not null && parsed.GetValue(_id) is null && order?.Payees[0] is { Reference: null })
            return context.End(ExitCode.Unusable, "--again needs --id or a reference");

        var plain = table is null ? UncheckedOption.In(parsed.GetResult(_address)!.Tokens[0].Value) : [];
        var refused = UncheckedOption.Register(context, plain, parsed.GetValue(_unchecked));
        var isNew = parsed.GetValue(_dryRun) || (parsed.GetValue(_id) is null && order?.Payees[0].Reference is null);
        if (refused.Count > 0 && isNew) return UncheckedOption.Refuse(context, refused);

        var path = parsed.GetRequiredValue(_keyFile);
        if (parsed.GetValue(_draft) is { } target)
        {
            return await DraftOption.WithWallet(context, node, parsed, _journal, path, (api, wallet) =>
            {
                var draft = new DraftPayment(context, wallet, ReadOptions(parsed), target);
                return table is null
                    ? draft.Write(order!, refused, cancellation)
                    : draft.WriteTable(api, table, _columns.Read(parsed), cancellation);
            }, cancellation);
        }

        var (key, fault) = Open(context, path);
        if (key is null) return context.End(ExitCode.Unusable, fault!);
        using (key)
        {
            // The ids of a key do not follow its coins, so a program with the other file would pay them all again.
            if (parsed.GetResult(_address)?.Tokens is [{ Value: var payee }] && KeyAddressCommand.IsFile(payee)
                && order is { PaysAll: true, Payees: [var heir] } && heir.Address != key.Address && !parsed.GetValue(_dryRun))
            {
                return context.End(ExitCode.Unusable, "nothing was sent, because this can mean two things. "
                    + $"To replace the key and keep its address and ids: bloom rekey {path} {payee}. "
                    + $"To pay everything to another address, which does not get the ids: name {AddressText.Format(heir.Address)} "
                    + $"in place of {payee}");
            }

            var session = (NodeApi api) => new PaySession(context, api, key, ReadOptions(parsed));
            var journal = parsed.GetValue(_id) is null ? null : _journal.Open(parsed, path);
            return await NodeCommand.Run(context, node, parsed, api => table is not null
                ? new TablePayment(session(api), table, _columns.Read(parsed)).Run(cancellation)
                : new SinglePayment(session(api), order!, refused, journal).Run(cancellation), cancellation);
        }
    }

    private PayOptions ReadOptions(ParseResult parsed)
    {
        var fee = parsed.GetValue(_fee) is { } whole ? PaymentFee.Fixed(whole)
            : parsed.GetValue(_rate) is { } rate ? PaymentFee.PerByte(rate)
            : (PaymentFee?)null;
        return new PayOptions(fee, parsed.GetValue(_dryRun), parsed.GetValue(_yes), !parsed.GetValue(_noWait), parsed.GetValue(_json))
        {
            Id = parsed.GetValue(_id),
            AllowsUnchecked = parsed.GetValue(_unchecked),
            PaysRest = parsed.GetValue(_rest),
            KeyFile = parsed.GetRequiredValue(_keyFile),
            Count = parsed.GetValue(_again) ?? 1,
        };
    }

    /// <summary>Returns what is wrong with the payee; null if there is an order.</summary>
    private string? ReadOrder(ParseResult parsed, out WalletOrder? order)
    {
        order = null;
        var (request, paysAll) = (parsed.GetValue(_address)!, IsAll(parsed.GetResult(_amount)));
        if (paysAll && request.Amount is { } asked) return $"the link asks for {Amount.Format(asked)} coins, not for {All}";
        if (!request.TryComplete(paysAll ? 0 : parsed.GetValue(_amount), parsed.GetValue(_reference)?.Trim(), out var payee, out var fault))
            return fault;
        order = paysAll ? WalletOrder.All(payee) : new WalletOrder(payee);
        return null;
    }
}
