using System.Security.Cryptography;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>The options of bloom pay that hold for one payee and for a table.</summary>
/// <param name="Fee">The fee; null for the network's rate.</param>
/// <param name="IsDry">Whether to print only what would be paid.</param>
/// <param name="IsAgreed">Whether to pay without a question.</param>
/// <param name="Waits">Whether to wait until the payment is final, however long that takes.</param>
/// <param name="AsJson">Whether to print one JSON document.</param>
internal sealed record PayOptions(PaymentFee? Fee, bool IsDry, bool IsAgreed, bool Waits, bool AsJson)
{
    /// <summary>The value of --id.</summary>
    public string? Id { get; init; }

    /// <summary>The value of --again; 1 without it.</summary>
    public int Count { get; init; }

    /// <summary>Whether to pay only the rows that the id has not paid.</summary>
    public bool PaysRest { get; init; }

    /// <summary>Whether addresses may lack their check letters.</summary>
    public bool AllowsUnchecked { get; init; }

    /// <summary>The payer's key file, for the commands that a message advises.</summary>
    public required string KeyFile { get; init; }

    /// <summary>Returns how to pay an id that is used up.</summary>
    public string HowToPayAgain => FormattableString.Invariant($"to pay again on purpose, add --again {Count + 1}");

    /// <summary>Returns the id of an order that is paid once (spec/payments 4).</summary>
    public string IdOf(WalletOrder order) =>
        (Id is null ? Marks.DeriveId(order) : Marks.Normalise(Id)) + (Count > 1 ? FormattableString.Invariant($"#{Count}") : "");
}

/// <summary>What one run of bloom pay works with, and how it asks and fails.</summary>
internal sealed record PaySession(CommandContext Context, NodeApi Node, PrivateKey Key, PayOptions Options)
{
    public const string Repeat = "repeat the command, which pays nobody twice";

    public const string FeeNotAgreed = "nothing was sent: answer y to pay this fee, or add --yes";

    /// <summary>How long the command waits for finality before it says so, and names the transaction.</summary>
    private static readonly TimeSpan SilentWait = TimeSpan.FromSeconds(20);

    public BloomWallet OpenWallet(IPaymentJournal? journal) => new(Node, Key, journal) { OnNote = Note };

    public void Note(string line) => Context.Error.WriteLine($"bloom: {line}");

    /// <summary>Sends an order, and returns when it is final, or with --no-wait when the node has it.</summary>
    public async Task<Payout> Pay(BloomWallet wallet, string id, WalletOrder order, CancellationToken cancellation)
    {
        var (wait, joinFee, isRepeated) = (Options.Waits ? SilentWait : TimeSpan.Zero, UInt128.Zero, true);
        while (true)
        {
            try
            {
                var payout = await wallet.Send(id, order, wait, cancellation);
                (joinFee, isRepeated) = (joinFee + payout.JoinFee, isRepeated && payout.IsRepeated);
                if (payout.IsFinal || !Options.Waits) return payout with { IsRepeated = isRepeated, JoinFee = joinFee };
                Note($"{payout.Parts[^1].Transaction.Id} is sent: waiting until it is final");
                wait = Timeout.InfiniteTimeSpan;
            }
            catch (PaymentException failure)
            {
                (joinFee, isRepeated) = (joinFee + failure.JoinFee, false);
                if (failure.Failure == PaymentFailure.TimedOut && Options.Waits) continue;
                if (joinFee > 0) Note($"joining coins has cost {Amount.Format(joinFee)} {Context.Symbol}, and they stay joined");
                throw;
            }
        }
    }

    /// <summary>Asks before an absurd fee is paid. Also an order that was sent before pays it, if it is lost.</summary>
    public async Task<bool> IsFeeAgreed(WalletOrder order, CancellationToken cancellation) =>
        await EstimateFee(order, cancellation) is not { IsFeeAbsurd: true } estimate || await IsAgreed(estimate);

    /// <summary>Returns what an order costs if it is new; null if it has the network's fee.</summary>
    public async Task<PayoutEstimate?> EstimateFee(WalletOrder order, CancellationToken cancellation)
    {
        using var wallet = OpenWallet(journal: null);
        return order.Fee is null ? null : await wallet.Estimate(NewId(), order, cancellation);
    }

    /// <summary>Asks whether to pay, unless --yes has answered. Warns of an absurd fee in either case.</summary>
    public async Task<bool> IsAgreed(PayoutEstimate estimate)
    {
        WarnOfFee(estimate);
        if (Options.IsAgreed) return true;
        await Context.Error.WriteAsync("Pay? [y/N] ");
        return (await Context.Input.ReadLineAsync())?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    public void WarnOfFee(PayoutEstimate estimate)
    {
        if (estimate.IsFeeAbsurd)
            Note($"the fee is {Amount.Format(estimate.Fee)} {Context.Symbol}, and {Amount.Format(estimate.UsualFee)} would be enough");
    }

    /// <summary>Returns "paid" only for what is final.</summary>
    public static string VerbFor(Payout payout) => payout.IsFinal ? "paid" : "sent";

    public static string NewId() => $"pay-{RandomNumberGenerator.GetHexString(16, lowercase: true)}";

    /// <summary>Returns when the payout of an earlier command was made.</summary>
    public static string DescribeRepeat(Payout payout) =>
        payout.IsFinal ? $"paid before{payout.Parts[^1].Block.Describe()}" : "sent before";

    /// <summary>Returns an argument as a shell needs it.</summary>
    public static string Quote(string text) => text.All(letter => char.IsAsciiLetterOrDigit(letter) || "-_./".Contains(letter))
        ? text
        : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>Prints a failure with what the user can do about it, and returns the exit code.</summary>
    /// <param name="failure">The failure.</param>
    /// <param name="id">The id of the order.</param>
    /// <param name="order">The order.</param>
    /// <param name="repeat">What completes an undecided order.</param>
    public int Refuse(PaymentException failure, string id, WalletOrder order, string repeat)
    {
        if (failure is not { Failure: PaymentFailure.OtherOrder or PaymentFailure.Cancelled, Order: { } status })
            return Context.End(CodeOf(failure), Explain(failure, id, order, repeat));
        if (!order.PaysAll) Differences.Print(Context, order.Payees, status);
        return Context.End(ExitCode.Refused, $"{failure.Message}; {Advise(status, id, order)}");
    }

    private string Explain(PaymentException failure, string id, WalletOrder order, string repeat) => failure switch
    {
        { Failure: PaymentFailure.Vanished, LacksSigners: false } =>
            $"{failure.Message}: {repeat}, with a higher --fee-rate; or {Command("cancel", id)}",
        { Payees: > 0, Order: { } status } when failure.Payees < order.Payees.Count =>
            $"{failure.Message}; {status.Summarise()}: {repeat}",
        { Undecided: not null } or { Failure: PaymentFailure.NoAnswer } => $"{failure.Message}: {repeat}",
        _ => failure.Message,
    };

    /// <summary>Returns the exit code of a failure.</summary>
    public static int CodeOf(PaymentException failure) => failure switch
    {
        { Failure: PaymentFailure.NoAnswer } => ExitCode.Unusable,
        { Failure: PaymentFailure.TimedOut, Undecided: not null } => ExitCode.NotFinal,
        _ => ExitCode.Refused,
    };

    /// <summary>Returns what to do about an id that is used. It advises to pay all payees only if all or none of them are paid.</summary>
    private string Advise(OrderStatus status, string id, WalletOrder order)
    {
        var (rest, named) = (Rest.Of(order.Payees, status.Paid), Options.Id is null ? $"--id {Marks.DeriveId(order)} " : "");
        var payRest = order.PaysAll || rest.Strangers.Count > 0 ? null : $"repeat the command with {named}--rest to pay only the others";
        if (status.State == OrderState.Open)
        {
            return $"to finish it, repeat the command that has begun it; or stop it with {Command("cancel", id)}, and then "
                + (payRest ?? "repeat this command to see the differences");
        }

        if (status.Paid.Count == 0) return Options.PaysRest ? "repeat the command without --rest" : Options.HowToPayAgain;
        if (rest is { Unpaid: [], Strangers: [] })
            return "these are all payees of this command" + (Options.PaysRest ? "" : $"; {Options.HowToPayAgain}");
        var shows = $"{Command("order", id)} shows who is paid";
        if (Differences.IsClosed(status))
            return $"{shows}; this id is closed, and other ids may have paid the same payees since: see bloom history --statement";
        if (payRest is not null) return payRest;
        if (!order.PaysAll && Rest.Compare(order.Payees, status.Paid).TrueForAll(one => one.Paid > one.Asked))
            return $"{shows}; under this id, no address has got less than this command asks";

        // A job that repeats --rest could pay the same rows, unless its next id is used up.
        return $"{shows}; other ids may have paid the same payees, so check bloom history --statement; if you still owe something, "
            + $"note it, close this id with {Command("cancel", status.NextRest!)}, and if that ends with 0, pay it under a new --id";
    }

    private string Command(string verb, string id) => $"bloom {verb} {Quote(Options.KeyFile)} {Quote(id)}";
}
