using BloomCoin.Cli.Commands.Network;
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

    /// <summary>The least wait for finality without --wait. With slow blocks, it lasts until a block is overdue.</summary>
    private static readonly TimeSpan WaitForSealers = TimeSpan.FromMinutes(1);

    /// <summary>The same on mainnet, whose blocks take minutes: the time in which the news of a rival would arrive.</summary>
    private static readonly TimeSpan WaitForRivals = TimeSpan.FromSeconds(1);

    public BloomWallet OpenWallet(IPaymentJournal journal) => new(Node, Key, journal) { OnNote = Note };

    public void Note(string line) => Context.Error.WriteLine($"bloom: {line}");

    public Task<NetworkFacts> GetNetwork(CancellationToken cancellation) => new HttpWalletNode(Node).ReadNetwork(cancellation);

    /// <summary>Returns how long to wait for finality.</summary>
    public TimeSpan WaitOn(NetworkFacts network) =>
        Options.Waits ? Timeout.InfiniteTimeSpan
        : network.Sealers is null ? WaitForRivals
        : network.GetPace().Overdue is var overdue && overdue > WaitForSealers ? overdue
        : WaitForSealers;

    /// <summary>Sends an order, and goes on after the wallet's time limit if the user waits, or could not repeat the command.</summary>
    /// <param name="isRemembered">Whether the journal outlasts the command.</param>
    public async Task<Payout> Send(
        BloomWallet wallet, string id, WalletOrder order, TimeSpan wait, bool isRemembered, CancellationToken cancellation)
    {
        UInt128 joinFee = 0;
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                var payout = await wallet.Send(id, order, wait, cancellation);
                return payout with { IsRepeated = payout.IsRepeated && isFirst, JoinFee = joinFee + payout.JoinFee };
            }
            catch (PaymentException failure)
            {
                joinFee += failure.JoinFee;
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
