using System.Security.Cryptography;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>Makes a payment: reads what the key can spend now, builds and signs the transaction, and submits it.</summary>
/// <remarks>
/// Another payment of the same key may spend the same outputs first. The node then refuses this one, and it is built again from what is left, the change of
/// the other one included. So a payment fails only if the money is not there.
/// </remarks>
/// <param name="node">The node.</param>
/// <param name="key">The key that pays.</param>
/// <param name="time">The clock.</param>
/// <param name="notes">Receives a line when the payment has to wait.</param>
public sealed class PaymentRun(NodeApi node, PrivateKey key, TimeProvider time, TextWriter notes)
{
    /// <summary>How often to submit a transaction that gets no answer.</summary>
    public const int Attempts = 3;

    /// <summary>The longest pause after the first conflict, in milliseconds. It doubles with each of the next five, so that many payments at once do not meet again.</summary>
    private const int FirstPause = 50, MostDoublings = 5;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Stores a signed transaction before it is submitted.</summary>
    public Action<Transaction>? Store { get; init; }

    /// <param name="order">The recipient, amount and fee.</param>
    /// <param name="send">False to build and sign the transaction without submitting it.</param>
    /// <param name="cancellation">Stops the payment.</param>
    public Task<PaymentResult> Run(PaymentOrder order, bool send, CancellationToken cancellation) =>
        Run(purse => Payment.TryBuild(purse, order, out var payment, out var refusal) ? (payment, null) : (null, refusal), order.Total, send, cancellation);

    /// <param name="build">Builds the payment from the coins that can be spent now, or says why that is impossible.</param>
    /// <param name="total">What is to be paid, in units. If it is there but cannot be spent yet, the payment waits.</param>
    /// <param name="send">False to build and sign the transaction without submitting it.</param>
    /// <param name="cancellation">Stops the payment.</param>
    public async Task<PaymentResult> Run(
        Func<Purse, (Payment? Payment, PaymentRefusal? Refusal)> build, UInt128 total, bool send, CancellationToken cancellation)
    {
        for (var conflicts = 0; ;)
        {
            var holdings = await Holdings.Read(node, key.Address, cancellation);
            var (payment, refusal) = build(holdings.Available);
            if (payment is null)
            {
                if (!send || refusal!.Fault != PaymentFault.InsufficientFunds || holdings.Available.Total + holdings.Waiting < total || holdings.Waiting == 0)
                    return new PaymentResult.Refused(refusal!.Reason + DescribeRest(holdings, refusal.Fault));
                await WaitForNextBlock(holdings.Height, cancellation);
                continue;
            }

            var signed = key.Sign(payment.Transaction);
            if (!send) return new PaymentResult.Made(payment, signed);

            Store?.Invoke(signed);
            try
            {
                return new PaymentResult.Made(payment, signed, (await Submit(signed, isNew: true, cancellation)).Height);
            }
            catch (NodeException taken) when (taken.Outcome is Submission.Conflict or Submission.NotRelayed || taken.Rival is not null)
            {
                await Pause(FirstPause << Math.Min(conflicts++, MostDoublings), time, cancellation);
            }
            catch (NodeException lost) when (!lost.IsRefusal)
            {
                return new PaymentResult.Unknown(signed.Id, IsStopped: false);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return new PaymentResult.Unknown(signed.Id, IsStopped: true);
            }
        }
    }

    /// <summary>Waits for a random time, so that payments that have met once do not meet again.</summary>
    /// <param name="longest">The longest pause in milliseconds.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Ends the pause.</param>
    internal static Task Pause(int longest, TimeProvider time, CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(longest)), time, cancellation);

    /// <summary>Submits a transaction, again if the answer is lost: the same bytes are the same payment.</summary>
    /// <param name="signed">The transaction.</param>
    /// <param name="isNew">False if the node may have had it before.</param>
    /// <param name="cancellation">Ends the wait.</param>
    internal async Task<SubmittedFacts> Submit(Transaction signed, bool isNew, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++, isNew = false)
        {
            try
            {
                return await Submission.Send(node, signed, cancellation);
            }
            catch (NodeException lost) when (!lost.IsRefusal && attempt < Attempts)
            {
                await Task.Delay(PollInterval, time, cancellation);
            }
            catch (NodeException refused) when (refused.IsRefusal && !isNew)
            {
                // The node may have accepted it before, and others may have it. So this refusal does not allow another payment: PaymentWatch finds out.
                return new SubmittedFacts(signed.Id.ToString(), WasHeld: false, Height: null);
            }
        }
    }

    private async Task WaitForNextBlock(int height, CancellationToken cancellation)
    {
        await notes.WriteLineAsync("bloom: the money is in pending payments, of which too many depend on each other: waiting for the next block");
        while ((await node.Get("tip", ApiJson.Default.TipFacts, cancellation)).Height <= height) await Task.Delay(PollInterval, time, cancellation);
    }

    /// <summary>Explains which funds of the address cannot be spent now.</summary>
    internal static string DescribeRest(Holdings holdings, PaymentFault fault)
    {
        if (fault != PaymentFault.InsufficientFunds) return "";
        var immature = holdings.Immature > 0
            ? $"; {Amount.Format(holdings.Immature)} coins are in coinbase outputs that are less than {Constants.CoinbaseMaturity} blocks old (rule 6)"
            : "";
        var waiting = holdings.Waiting > 0 ? $"; {Amount.Format(holdings.Waiting)} coins can be spent after the next block" : "";
        return immature + waiting;
    }
}

/// <summary>The result of a payment.</summary>
public abstract record PaymentResult
{
    private PaymentResult()
    {
    }

    /// <summary>The transaction was signed and, unless this was a dry run, accepted by the node.</summary>
    /// <param name="Payment">The amounts, the fee and the change.</param>
    /// <param name="Transaction">The signed transaction.</param>
    /// <param name="Height">The height of the block that contains it; null if it is pending. After a lost answer, it may already be in one.</param>
    public sealed record Made(Payment Payment, Transaction Transaction, int? Height = null) : PaymentResult;

    /// <summary>The transaction could not be built, or the node rejected it.</summary>
    /// <param name="Reason">The reason in one line.</param>
    public sealed record Refused(string Reason) : PaymentResult;

    /// <summary>The node did not answer and may have accepted the transaction. Paying again could pay twice.</summary>
    /// <param name="Txid">The transaction id.</param>
    /// <param name="IsStopped">Whether the user cancelled the wait.</param>
    public sealed record Unknown(Hash256 Txid, bool IsStopped) : PaymentResult;
}
