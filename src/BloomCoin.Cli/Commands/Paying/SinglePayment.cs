using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>bloom pay KEY ADDRESS AMOUNT: prints what the wallet makes of one order.</summary>
/// <param name="session">The node, the key and the options.</param>
/// <param name="payee">The order, without its fee.</param>
/// <param name="refused">The payee's address if it lacks its letters, and is paid only if the id has begun.</param>
/// <param name="journal">The journal of the ids that were paid without marks; null if there is none.</param>
internal sealed class SinglePayment(
    PaySession session, WalletOrder payee, IReadOnlyList<UncheckedAddress> refused, IPaymentJournal? journal)
{
    private readonly CommandContext _context = session.Context;
    private readonly PayOptions _options = session.Options;
    private readonly WalletOrder _order = payee with { Fee = session.Options.Fee };

    /// <summary>The id of a payment that has neither --id nor a reference; otherwise null.</summary>
    private readonly string? _drawn = session.Options.Id is null && payee.Payees[0].Reference is null ? PaySession.NewId() : null;

    /// <remarks>A journal may have the value of --id in the spelling in which it came.</remarks>
    private string Id => _drawn ?? (_options is { Id: { } named, Count: 1 } ? named : _options.IdOf(_order));

    /// <summary>Whether the id comes from the payee alone, and so cannot tell a repeat from a new payment.</summary>
    private bool IsGuessed => _options.Id is null && _drawn is null && Marks.IdOfRefund(_order) is null;

    private string Repeat => _drawn is null && !IsGuessed
        ? PaySession.Repeat
        : $"repeat the command with --id {_drawn ?? Marks.DeriveId(_order)}, which pays nobody twice";

    public async Task<int> Run(CancellationToken cancellation)
    {
        using var wallet = session.OpenWallet(journal);
        try
        {
            if (refused.Count > 0 && !UncheckedOption.HasBegun(_order, await wallet.Estimate(Id, _order, cancellation)))
                return UncheckedOption.Refuse(_context, refused);
            if (_order.Payees[0] is { Reference: not null } to && to.Address == session.Key.Address)
                session.Note("this pays the key's own address, which tills and shops do not count as a payment");
            if (_options.IsDry) return await DryRun(wallet, cancellation);
            if (!await session.IsFeeAgreed(_order, cancellation)) return _context.End(ExitCode.Refused, PaySession.FeeNotAgreed);
            return await Pay(wallet, cancellation);
        }
        catch (PaymentException failure)
        {
            return session.Refuse(failure, Id, _order, Repeat);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested && !_options.IsDry)
        {
            return _context.End(ExitCode.Stopped, $"stopped, but a node may have the payment: {Repeat}");
        }
        catch (SignerException failure)
        {
            return _context.End(ExitCode.Unusable, $"{failure.Message}; {Repeat}");
        }
        catch (InvalidDataException damaged)
        {
            return _context.End(ExitCode.Refused, damaged.Message);
        }
        catch (Exception e) when (journal is not null && e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return _context.End(ExitCode.Unusable, BlockFile.Describe("write", $"{journal}", e));
        }
    }

    /// <summary>Prints what would be paid. Nothing is signed, because anybody could send signed bytes, and no id could stop them.</summary>
    private async Task<int> DryRun(BloomWallet wallet, CancellationToken cancellation)
    {
        var plan = await wallet.Estimate(PaySession.NewId(), _order, cancellation);
        if (plan.Refusal is { } refusal) return _context.End(ExitCode.Refused, refusal);
        session.WarnOfFee(plan);
        var facts = new PaidFacts(PaidFacts.NotSent, session.Key.Address.ToString(), 1, plan.Amount, plan.Fee, []);
        return _options.AsJson ? _context.Report(null, facts, PayingJson.Default.PaidFacts) : _context.Report(null, sheet =>
        {
            sheet.Add("state", "not sent");
            WritePayee(sheet, plan.Amount);
            sheet.Add("fee", sheet.Coins(plan.Fee));
        });
    }

    private async Task<int> Pay(BloomWallet wallet, CancellationToken cancellation)
    {
        if (_options.Id is null || _options.Count > 1) session.Note($"this payment has the id {Id}");
        var payout = await session.Pay(wallet, Id, _order, cancellation);
        var part = payout.Parts[0];
        Print(payout, $"{PaySession.VerbFor(payout)}: txid {part.Transaction.Id}", sheet =>
        {
            Write(sheet, payout);
            if (part.Block is { } block) sheet.Add("block", $"{block.Height}");
            if (part.Block?.Confirmations is { } confirmations) confirmations.WriteTo(sheet);
            else sheet.Add("final", payout.IsFinal ? "yes" : "no");
        });

        if (IsGuessed && payout.IsRepeated)
        {
            return _context.End(ExitCode.MadeBefore, $"nothing was paid now, because the same was {PaySession.DescribeRepeat(payout)}: "
                + $"if that is this payment, {Repeat}; {_options.HowToPayAgain}, or a new --id");
        }

        // Without --id, a script that answered another code by repeating the command would pay again.
        return payout.IsFinal || _options.Id is null
            ? ExitCode.Done
            : _context.End(ExitCode.NotFinal, $"{part.Transaction.Id} is not final yet: {PaySession.Repeat}");
    }

    private int Print(Payout payout, string change, Action<FactSheet> asText) => _options.AsJson
        ? _context.Report(change, PaidFacts.Of(payout, session.Key.Address) with { Id = Id }, PayingJson.Default.PaidFacts)
        : _context.Report(change, asText);

    private void Write(FactSheet sheet, Payout payout)
    {
        var part = payout.Parts[0];
        var transaction = part.Transaction;
        sheet.Add("txid", transaction.Id.ToString());
        sheet.Add("state", part.Block is { } block ? $"in block {block.Height}" : (FormattableString)$"sent");
        if (payout.IsRepeated)
            sheet.Add("repeated", $"{PaySession.DescribeRepeat(payout)}, and nothing more was paid; {_options.HowToPayAgain}");
        if (_drawn is null && _options.Id is null) sheet.Add("id", Id);
        WritePayee(sheet, part.Amount);
        if (part.Fee is { } fee) sheet.Add("fee", sheet.Coins(fee + payout.JoinFee));
        if (payout.JoinFee > 0) sheet.Add("joining", $"{sheet.Coins(payout.JoinFee)} of the fee");
        sheet.Add("change", sheet.Coins(part.Change));
        sheet.Add("inputs", $"{transaction.Inputs.Count}");
        sheet.Add("bytes", $"{transaction.Bytes.Length}");
    }

    private void WritePayee(FactSheet sheet, UInt128 amount)
    {
        sheet.Add("from", sheet.Address(session.Key.Address));
        sheet.Add("to", sheet.Address(_order.Payees[0].Address));
        sheet.Add("amount", sheet.Coins(amount));
        if (_order.Payees[0].Reference is { } reference) sheet.Add("reference", reference);
    }
}
