using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>bloom pay KEY ADDRESS AMOUNT: prints what the wallet makes of one order.</summary>
/// <param name="session">The node, the key and the options.</param>
/// <param name="payee">The order, without its fee.</param>
/// <param name="id">The value of --id; null if the payment is not remembered.</param>
/// <param name="journal">The journal that remembers ids.</param>
internal sealed class SinglePayment(PaySession session, WalletOrder payee, string? id, IPaymentJournal journal)
{
    private readonly CommandContext _context = session.Context;
    private readonly PayOptions _options = session.Options;
    private readonly WalletOrder _order = payee with { Fee = session.Options.Fee };
    private readonly string _id = id ?? "this payment";

    private string Advice => id is null ? "check it with bloom tx before you pay again" : PaySession.Repeat;

    public async Task<int> Run(CancellationToken cancellation)
    {
        using var wallet = session.OpenWallet(id is null ? new MemoryJournal() : journal);
        try
        {
            if (_order.Payees[0] is { Reference: not null } to && to.Address == session.Key.Address)
                session.Note("this pays the key's own address, which tills and shops do not count as a payment");
            if (_options.IsDry) return await DryRun(wallet, cancellation);
            if (!await session.IsFeeAgreed(_order, cancellation)) return _context.End(ExitCode.Refused, PaySession.FeeNotAgreed);
            return await Pay(wallet, cancellation);
        }
        catch (PaymentException failure)
        {
            var advice = failure.Undecided is null ? "" : $": {(id is null ? Advice : PaySession.AdviceFor(failure))}";
            return _context.End(PaySession.CodeOf(failure), failure.Message + advice);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            if (await wallet.ListTransactions(_id, CancellationToken.None) is not [.., var sent]) throw;
            return _context.End(ExitCode.Stopped, $"stopped, but the node may have accepted transaction {sent.Id}: {Advice}");
        }
        catch (SignerException failure)
        {
            // The missing signature may be that of a replacement, whose first version can still be paid.
            var outcome = await wallet.ListTransactions(_id, CancellationToken.None) is [.., var sent]
                ? $"the node may have accepted transaction {sent.Id}: {Advice}"
                : "nothing was paid";
            return _context.End(ExitCode.Unusable, $"{failure.Message}; {outcome}");
        }
        catch (InvalidDataException damaged)
        {
            return _context.End(ExitCode.Refused, damaged.Message);
        }
        catch (Exception e) when (id is not null && e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return _context.End(ExitCode.Unusable, BlockFile.Describe("write", $"{journal}", e));
        }
    }

    /// <summary>Prints the signed transaction. A payment that must join coins first has none yet, so its plan is printed.</summary>
    private async Task<int> DryRun(BloomWallet wallet, CancellationToken cancellation)
    {
        try
        {
            var signed = new Payout([await wallet.Sign(_order, cancellation)]);
            if (await session.EstimateFee(_order, cancellation) is { } estimate) session.WarnOfFee(estimate);
            return Print(signed, change: null, sheet => Write(sheet, signed));
        }
        catch (PaymentException)
        {
            if (await wallet.Estimate(_id, _order, cancellation) is not { Refusal: null } plan) throw;
            session.Note("this payment joins small coins first, so there is no signed transaction for bloom send");
            session.WarnOfFee(plan);
            var facts = new PaidFacts(PaidFacts.NotSent, session.Key.Address.ToString(), 1, plan.Amount, plan.Fee, []);
            return _options.AsJson ? _context.Report(null, facts, PayingJson.Default.PaidFacts) : _context.Report(null, sheet =>
            {
                sheet.Add("state", "not sent");
                sheet.Add("amount", sheet.Coins(plan.Amount));
                sheet.Add("fee", sheet.Coins(plan.Fee));
            });
        }
    }

    private async Task<int> Pay(BloomWallet wallet, CancellationToken cancellation)
    {
        var payout = await session.Pay(wallet, _id, _order, isRemembered: id is not null, cancellation);
        var part = payout.Parts[0];
        Print(payout, $"{PaySession.VerbFor(payout)}: txid {part.Transaction.Id}", sheet =>
        {
            Write(sheet, payout);
            if (part.Block is { } block) sheet.Add("block", $"{block.Height}");
            if (part.Block?.Confirmations is { } confirmations) confirmations.WriteTo(sheet);
            else sheet.Add("final", payout.IsFinal ? "yes" : "no");
        });

        // Without an id, a script that answered another code by repeating the command would pay again.
        return payout.IsFinal || id is null
            ? ExitCode.Done
            : _context.End(ExitCode.NotFinal, $"{part.Transaction.Id} is not final yet: {PaySession.Repeat}");
    }

    private int Print(Payout payout, string? change, Action<FactSheet> asText) => _options.AsJson
        ? _context.Report(change, PaidFacts.Of(payout, session.Key.Address, _options.IsDry) with { Id = id }, PayingJson.Default.PaidFacts)
        : _context.Report(change, asText);

    private void Write(FactSheet sheet, Payout payout)
    {
        var part = payout.Parts[0];
        var (transaction, to) = (part.Transaction, _order.Payees[0]);
        sheet.Add("txid", transaction.Id.ToString());
        sheet.Add(
            "state", _options.IsDry ? $"not sent" : part.Block is { } block ? $"in block {block.Height}" : (FormattableString)$"sent");
        if (payout.IsRepeated) sheet.Add("repeated", "this id was sent before, and nothing more was paid");
        sheet.Add("from", sheet.Address(session.Key.Address));
        sheet.Add("to", sheet.Address(to.Address));
        sheet.Add("amount", sheet.Coins(part.Amount));
        if (to.Reference is { } reference) sheet.Add("reference", reference);
        if (part.Fee is { } fee) sheet.Add("fee", sheet.Coins(fee + payout.JoinFee));
        if (payout.JoinFee > 0) sheet.Add("joining", $"{sheet.Coins(payout.JoinFee)} of the fee");
        sheet.Add("change", sheet.Coins(part.Change));
        sheet.Add("inputs", $"{transaction.Inputs.Count}");
        sheet.Add("bytes", $"{transaction.Bytes.Length}");
        if (_options.IsDry) sheet.Add("raw", Convert.ToHexStringLower(transaction.Bytes.Span));
    }
}
