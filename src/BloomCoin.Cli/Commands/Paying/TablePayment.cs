using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Wallet.Journals;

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
        var order = new WalletOrder(table.Payees) { Fee = _options.Fee };
        var id = _options.IdOf(order);
        try
        {
            using var journal = _options.Count == 1 && Path.Exists(Journal) ? new TableJournal(path) : null;
            using var wallet = session.OpenWallet(journal);

            // A payment that has begun settles the reading: the wallet continues it only with the same payees.
            var estimate = await wallet.Estimate(id, order, cancellation);
            if (isAmbiguous && estimate.Payees.Count == order.Payees.Count) return table.Refuse(_context, path);
            return await Pay(wallet, table, id, order, estimate, cancellation);
        }
        catch (PaymentException failure) when (isAmbiguous && failure.Failure == PaymentFailure.OtherOrder)
        {
            table.Refuse(_context, path);
            return _context.End(ExitCode.Unusable, "this table has a payment: name the same columns as before");
        }
        catch (PaymentException failure)
        {
            return _context.End(PaySession.CodeOf(failure), session.Explain(failure, id, PaySession.Repeat));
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

    private async Task<int> Pay(
        BloomWallet wallet, PayeeFile table, string id, WalletOrder order, PayoutEstimate estimate, CancellationToken cancellation)
    {
        if (estimate.Payees.Count > 0)
        {
            foreach (var ambiguity in table.Ambiguities) session.Note($"{path} is continued as it was begun, despite {ambiguity}");

            // With --json, the output has only the document.
            if (_options.AsJson) Summarise(new FactSheet(_context.Error) { Symbol = _context.Symbol }, table, estimate);
            else _context.Report(null, sheet => Summarise(sheet, table, estimate));

            // The money for the others may be the change of a transaction that has yet to be sent again, or that is lost.
            var isContinued = estimate.Payees.Count < table.Payees.Count && !_options.IsDry;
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
        var facts = PaidFacts.Of(payout, session.Key.Address, isDry: false) with { Id = id };
        if (_options.AsJson) return _context.Report(change, facts, PayingJson.Default.PaidFacts);
        return _context.Report(change, sheet =>
        {
            foreach (var part in payout.Parts) sheet.Add("txid", $"{part.Transaction.Id} pays {part.Count}");
            if (payout.JoinFee > 0 && facts.Fee is { } fee)
                sheet.Add("fees", $"{sheet.Coins(fee)}, of which {sheet.Coins(payout.JoinFee)} for joining coins");
            sheet.Add("id", id);
            sheet.Add(
                "state",
                !payout.IsFinal ? "sent" : payout.IsRepeated ? $"{PaySession.DescribeRepeat(payout)}; {_options.HowToPayAgain}" : "final");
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
        foreach (var payee in unpaid.Take(ListedPayees))
            sheet.Add("payee", $"{sheet.Address(payee.Address)} {sheet.Coins(payee.Amount)} {payee.Reference}".TrimEnd());
        if (unpaid.Count > ListedPayees) sheet.Add("more", $"{unpaid.Count - ListedPayees} payees");
        sheet.Add("payees", $"{unpaid.Count}");
        if (unpaid.Count < table.Payees.Count) sheet.Add("sent", $"{table.Payees.Count - unpaid.Count} before");
        sheet.Add("amount", sheet.Coins(estimate.Amount));
        if (estimate.Refusal is null) sheet.Add("fee", sheet.Coins(estimate.Fee));
    }
}
