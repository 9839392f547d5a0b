using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Wallet.Journals;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>bloom pay KEY --file PAYEES: says what a table pays, asks, and prints what the wallet makes of it.</summary>
internal sealed class TablePayment(PaySession session, string path, ColumnChoice columns)
{
    /// <summary>The number of payees that the summary lists.</summary>
    private const int ListedPayees = 20;

    private readonly CommandContext _context = session.Context;
    private readonly PayOptions _options = session.Options;

    private string Journal => TableJournal.PathOf(path);

    public async Task<int> Run(CancellationToken cancellation)
    {
        var network = await session.Node.Get("network", ApiJson.Default.NetworkFacts, cancellation);
        if (TableFile.Read(_context, path, network.Symbol, columns) is not { } table) return ExitCode.Unusable;
        var isAmbiguous = table.Ambiguities.Count > 0;
        if (table.Faults.Count > table.Ambiguities.Count || table.Payees.Count == 0) return table.Refuse(_context, path);
        var order = new WalletOrder(table.Payees) { Fee = _options.Fee, HasCheckedAddresses = true };
        var refused = UncheckedOption.Register(_context, table.Unchecked, _options.AllowsUnchecked);
        var id = _options.IdOf(order);
        var whole = (Id: id, Order: order);
        try
        {
            using var journal = _options.Count == 1 && Path.Exists(Journal) ? new TableJournal(path) : null;
            using BloomWallet wallet = session.OpenWallet(journal), plain = session.OpenWallet(journal: null);
            if (await FindUnfinished(plain, id, order, journal is not null, cancellation) is { } unfinished)
                return _context.End(ExitCode.Unusable, $"nothing was sent, because {unfinished}");
            if (_options.PaysRest)
            {
                if (isAmbiguous) return table.Refuse(_context, path);
                (id, var rest) = await wallet.FindRest(id, order, cancellation);
                if (rest is null) return EndWithoutRest(id, order);
                var unpaid = rest.Payees.Select(payee => payee.Address).ToHashSet();
                (order, refused) = (rest, [.. refused.Where(one => unpaid.Contains(one.Address))]);
            }

            // Without a name, a table is only continued. Its payees cannot say whether a payment is meant again.
            var before = _options is { Id: null, IsDry: false } ? (await wallet.FindSeries(id, cancellation)).Orders[0] : null;
            if (before?.State == OrderState.Unknown && !isAmbiguous)
                return refused.Count > 0 ? UncheckedOption.Refuse(_context, refused, path) : await PayUnderNewName(cancellation);

            // A payment that has begun settles the reading: the wallet continues it only with the same payees.
            var estimate = await wallet.Estimate(id, order, cancellation);
            if (isAmbiguous && estimate.Payees.Count == order.Payees.Count) return table.Refuse(_context, path);
            if (refused.Count > 0 && !UncheckedOption.HasBegun(order, estimate)) return UncheckedOption.Refuse(_context, refused, path);
            if (before?.State != OrderState.Paid) return await Pay(wallet, table, id, order, estimate, cancellation);
            Print(await session.Pay(wallet, id, order, cancellation), id);
            return _context.End(ExitCode.MadeBefore, $"nothing was paid now, because the same table was paid{before.Block.Describe()}: "
                + $"to pay it anew, {(journal is null ? "" : $"delete {Journal}, and ")}give it a name with --id");
        }
        catch (PaymentException failure) when (isAmbiguous && failure.Failure == PaymentFailure.OtherOrder)
        {
            table.Refuse(_context, path);
            return _context.End(ExitCode.Unusable, "this table has a payment: name the same columns as before");
        }
        catch (PaymentException failure) when (id != whole.Id && failure.Failure is PaymentFailure.OtherOrder or PaymentFailure.Cancelled)
        {
            // The failure knows only the rest, but any advice must count all that the id has paid.
            failure.Order = await session.Node.FindOrder(session.Key.Address, whole.Id, cancellation);
            return session.Refuse(failure, whole.Id, whole.Order, PaySession.Repeat);
        }
        catch (PaymentException failure)
        {
            return session.Refuse(failure, id, order, PaySession.Repeat);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return _context.End(ExitCode.Stopped, $"stopped: {PaySession.Repeat}");
        }
        catch (SignerException failure)
        {
            return _context.End(ExitCode.Unusable, $"{failure.Message}; the same command pays nobody twice");
        }
        catch (InvalidDataException)
        {
            const string Advice = "compare it with bloom history before you delete it";
            return _context.End(ExitCode.Refused, $"{Journal} is damaged or empty, so nobody knows who was paid: {Advice}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return _context.End(ExitCode.Unusable, BlockFile.Describe("write", Journal, e));
        }
    }

    /// <summary>
    /// Returns why a new id could pay rows again that a payment without a name has paid; null if there is no such payment.
    /// </summary>
    private async Task<string?> FindUnfinished(
        BloomWallet wallet, string id, WalletOrder order, bool hasJournal, CancellationToken cancellation)
    {
        const string Finish = "finish that payment by the same command without --id";
        if (_options.PaysRest && hasJournal) return $"--rest cannot count the rows that {Journal} has paid: see bloom history";
        if (_options.Id is null || await wallet.FindState(id, cancellation) != OrderState.Unknown) return null;
        return hasJournal ? $"{Journal} is of an earlier payment of this table: {Finish}, and then delete that file"
            : await wallet.FindState(Marks.DeriveId(order), cancellation) == OrderState.Open ? $"this table was begun before: {Finish}"
            : null;
    }

    private async Task<int> PayUnderNewName(CancellationToken cancellation)
    {
        const string Need = "nothing was sent, because a table needs a name that is paid once, such as --id wages-2027-01";
        if (!_context.HasKeyboard) return _context.End(ExitCode.Unusable, Need);
        await _context.Error.WriteAsync("A name for this payment, which is paid once, such as wages-2027-01: ");
        var name = await _context.Input.ReadLineAsync(cancellation) ?? "";
        if (OrderCommands.CheckId($"{name}#{_options.Count}") is not null || OrderCommands.CheckId(name) is not null)
            return _context.End(ExitCode.Unusable, Need);
        session.Note($"to continue this payment after an interruption, add --id {PaySession.Quote(name.Trim())} to the command");
        return await new TablePayment(session with { Options = _options with { Id = name } }, path, columns).Run(cancellation);
    }

    private int EndWithoutRest(string id, WalletOrder order)
    {
        if (!_options.AsJson) return _context.Show($"all payees in {path} are paid");
        var facts = new PaidFacts("final", $"{session.Key.Address}", order.Payees.Count, Funds.Sum(order.Payees), Fee: null, []);
        return _context.Report(null, facts with { Id = id, Repeated = true }, PayingJson.Default.PaidFacts);
    }

    private string DescribeRepeat(Payout payout) =>
        PaySession.DescribeRepeat(payout) + (_options is { Id: not null, PaysRest: false } ? $"; {_options.HowToPayAgain}" : "");

    private async Task<int> Pay(
        BloomWallet wallet, PayeeFile table, string id, WalletOrder order, PayoutEstimate estimate, CancellationToken cancellation)
    {
        if (estimate.Payees.Count > 0)
        {
            if (!_options.IsDry && id != _options.Id) session.Note($"this payment has the id {id}");
            foreach (var ambiguity in table.Ambiguities) session.Note($"{path} is continued as it was begun, despite {ambiguity}");

            // With --json, the output has only the document.
            if (_options.AsJson) Summarise(new(_context.Error) { Symbol = _context.Symbol, Typed = _context.Typed }, table, estimate);
            else _context.Report(null, sheet => Summarise(sheet, table, estimate));

            // The money for the others may be the change of a transaction that has yet to be sent again, or that is lost.
            var isContinued = estimate.Payees.Count < order.Payees.Count && !_options.IsDry;
            if (estimate.Refusal is { } refusal && !isContinued) return _context.End(ExitCode.Refused, refusal);
            if (!_options.IsDry && !await session.IsAgreed(estimate))
                return _context.End(ExitCode.Refused, "nothing was sent: answer y to pay, or add --yes");
        }
        else if (!_options.IsDry && !await session.IsFeeAgreed(order, cancellation))
        {
            return _context.End(ExitCode.Refused, PaySession.FeeNotAgreed);
        }

        if (_options.IsDry) return EndDryRun(estimate);
        var payout = await session.Pay(wallet, id, order, cancellation);
        Print(payout, id);
        return payout.IsFinal ? ExitCode.Done : _context.End(ExitCode.NotFinal, $"not all payments are final yet: {PaySession.Repeat}");
    }

    private int Print(Payout payout, string id)
    {
        var change = $"{PaySession.VerbFor(payout)}: all payees in {path}";
        var facts = PaidFacts.Of(payout, session.Key.Address) with { Id = id };
        if (_options.AsJson) return _context.Report(change, facts, PayingJson.Default.PaidFacts);
        return _context.Report(change, sheet =>
        {
            foreach (var part in payout.Parts) sheet.Add("txid", $"{part.Transaction.Id} pays {part.Count}");
            if (payout.JoinFee > 0 && facts.Fee is { } fee)
                sheet.Add("fees", $"{sheet.Coins(fee)}, of which {sheet.Coins(payout.JoinFee)} for joining coins");
            sheet.Add("id", id);
            sheet.Add(
                "state",
                !payout.IsFinal ? "sent" : payout.IsRepeated ? DescribeRepeat(payout) : "final");
            sheet.Add("final", payout.IsFinal ? "yes" : "no");
        });
    }

    private int EndDryRun(PayoutEstimate estimate)
    {
        session.WarnOfFee(estimate);
        var facts = new PaidFacts(
            PaidFacts.NotSent, session.Key.Address.ToString(), estimate.Payees.Count, estimate.Amount, estimate.Fee, []);
        return _options.AsJson ? _context.Report(null, facts, PayingJson.Default.PaidFacts)
            : estimate.Payees.Count == 0 ? _context.Show($"all payees in {path} have their transaction")
            : ExitCode.Done;
    }

    private static void Summarise(FactSheet sheet, PayeeFile table, PayoutEstimate estimate)
    {
        table.WriteTo(sheet);
        var unpaid = estimate.Payees;
        foreach (var payee in unpaid.Take(ListedPayees)) sheet.Add("payee", sheet.Describe(payee));
        if (unpaid.Count > ListedPayees) sheet.Add("more", $"{unpaid.Count - ListedPayees} payees");
        sheet.Add("payees", $"{unpaid.Count}");
        if (unpaid.Count < table.Payees.Count) sheet.Add("sent", $"{table.Payees.Count - unpaid.Count} before");
        sheet.Add("amount", sheet.Coins(estimate.Amount));
        if (estimate.Refusal is null) sheet.Add("fee", sheet.Coins(estimate.Fee));
    }
}
