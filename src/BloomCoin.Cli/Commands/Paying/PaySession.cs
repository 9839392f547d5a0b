using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>The options of bloom pay that hold for one payee and for a table.</summary>
/// <param name="Fee">The fee; null for the network's rate.</param>
/// <param name="IsDry">Whether to print only what would be paid.</param>
/// <param name="IsAgreed">Whether to pay without a question.</param>
/// <param name="Waits">Whether to wait until the payment is final, however long that takes.</param>
/// <param name="AsJson">Whether to print one JSON document.</param>
internal sealed record PayOptions(PaymentFee? Fee, bool IsDry, bool IsAgreed, bool Waits, bool AsJson);

/// <summary>What one run of bloom pay works with, and how it asks and fails.</summary>
internal sealed record PaySession(CommandContext Context, NodeApi Node, PrivateKey Key, PayOptions Options)
{
    public const string Repeat = "repeat the command, which pays nobody twice";

    public const string FeeNotAgreed = "nothing was sent: answer y to pay this fee, or add --yes";

    /// <summary>How long the command waits for finality before it says so, and names the transaction.</summary>
    private static readonly TimeSpan SilentWait = TimeSpan.FromSeconds(20);

    public BloomWallet OpenWallet(IPaymentJournal journal) => new(Node, Key, journal) { OnNote = Note };

    public void Note(string line) => Context.Error.WriteLine($"bloom: {line}");

    /// <summary>Sends an order, and returns when it is final, or with --no-wait when the node has it.</summary>
    /// <param name="isRemembered">Whether the journal outlasts the command.</param>
    public async Task<Payout> Pay(BloomWallet wallet, string id, WalletOrder order, bool isRemembered, CancellationToken cancellation)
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

                // Without a journal, nobody could take an undecided payment up again.
                if (failure.Failure == PaymentFailure.TimedOut && (Options.Waits || (!isRemembered && failure.Undecided is not null)))
                    continue;
                if (joinFee > 0) Note($"joining coins has cost {Amount.Format(joinFee)} {Context.Symbol}, and they stay joined");
                throw;
            }
        }
    }

    /// <summary>Asks before an absurd fee is paid. Also an order that was sent before pays it, if it is replaced or lost.</summary>
    public async Task<bool> IsFeeAgreed(WalletOrder order, CancellationToken cancellation) =>
        await EstimateFee(order, cancellation) is not { IsFeeAbsurd: true } estimate || await IsAgreed(estimate);

    /// <summary>Returns what an order costs if it is new; null if it has the network's fee.</summary>
    public async Task<PayoutEstimate?> EstimateFee(WalletOrder order, CancellationToken cancellation)
    {
        using var wallet = OpenWallet(new MemoryJournal());
        return order.Fee is null ? null : await wallet.Estimate("new", order, cancellation);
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

    /// <summary>Returns what completes a remembered payment that is undecided. The same command does not help a vanished one.</summary>
    public static string AdviceFor(PaymentException failure) => failure.Failure == PaymentFailure.Vanished
        ? $"{Repeat}, with a higher --fee-rate, at another node, or after bloom pay KEY KEY all, which decides it"
        : Repeat;

    /// <summary>Returns the exit code of a failure.</summary>
    public static int CodeOf(PaymentException failure) => failure switch
    {
        { Failure: PaymentFailure.NoAnswer } => ExitCode.Unusable,
        { Failure: PaymentFailure.TimedOut, Undecided: not null } => ExitCode.NotFinal,
        _ => ExitCode.Refused,
    };
}
