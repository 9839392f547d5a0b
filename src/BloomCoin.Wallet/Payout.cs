using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet;

/// <summary>The transactions that pay an order.</summary>
/// <param name="Parts">The transactions in the order of the payees. An order for one payee has one.</param>
public sealed record Payout(IReadOnlyList<PayoutPart> Parts)
{
    /// <summary>
    /// Whether all transactions are final. Always true for the result of
    /// <see cref="BloomWallet.Pay(string, WalletOrder, CancellationToken)"/>.
    /// </summary>
    public bool IsFinal => Parts.All(part => part.IsFinal);

    /// <summary>Whether another call with the same id has signed the transaction that completes the order.</summary>
    /// <remarks>Of all final results for an id, at most one is not repeated: none if the call that signed has failed or crashed.</remarks>
    public bool IsRepeated { get; init; }

    /// <summary>What this call has spent on joining small coins, in units, in addition to the fees of the parts.</summary>
    public UInt128 JoinFee { get; init; }

    /// <summary>
    /// The receipt of the first transaction; null if there is none, and <see cref="PayoutPart.WhyNoReceipt"/> then says why.
    /// </summary>
    public Receipt? Receipt => Parts[0].Receipt;
}

/// <summary>A transaction that pays successive payees of an order.</summary>
/// <param name="Transaction">The signed transaction.</param>
/// <param name="First">The position of its first payee in the order, from 0 on.</param>
/// <param name="Count">The number of its payees.</param>
public sealed record PayoutPart(Transaction Transaction, int First, int Count)
{
    /// <summary>What the payees get, in units.</summary>
    public UInt128 Amount { get; init; }

    /// <summary>What returns to the payer, in units.</summary>
    public UInt128 Change => Transaction.Outputs.Aggregate((UInt128)0, (sum, output) => sum + output.Amount) - Amount;

    /// <summary>
    /// The fee in units; null if an earlier call has signed the transaction, and the node has not said what its coins are worth.
    /// </summary>
    public ulong? Fee { get; init; }

    /// <summary>The block that contains the transaction; null if it is in none yet.</summary>
    public BlockPlaceFacts? Block { get; init; }

    /// <summary>Whether its block is final.</summary>
    public bool IsFinal => Block is not null && Block.IsFinal();

    /// <summary>The proof that it is final, for anybody who has the definition of the network.</summary>
    public Receipt? Receipt { get; init; }

    /// <summary>
    /// Why the node has no receipt for the final transaction, for example because the network has no votes; otherwise null.
    /// </summary>
    public string? WhyNoReceipt { get; init; }
}

/// <summary>What an order would still pay now.</summary>
/// <param name="Payees">The payees that have no transaction yet.</param>
/// <param name="Amount">What they get, in units.</param>
/// <param name="Fee">The sum of all fees, in units; that of one usual transaction if there is a <paramref name="Refusal"/>.</param>
/// <param name="UsualFee">What the same transactions cost at the network's fee rate, or at one unit a byte if that is more.</param>
/// <param name="Refusal">Why a payment would refuse them; null if it would pay them, now or after the next block.</param>
public sealed record PayoutEstimate(IReadOnlyList<Payee> Payees, UInt128 Amount, UInt128 Fee, UInt128 UsualFee, string? Refusal)
{
    /// <inheritdoc cref="PaymentException.MissingAmount"/>
    public UInt128? MissingAmount { get; init; }

    /// <summary>Whether the fee is over 1000 times the usual one, which is more likely a typing mistake than intended.</summary>
    public bool IsFeeAbsurd => Fee > 1000 * UsualFee;
}

/// <summary>Interprets the blocks in the answers of a node.</summary>
public static class BlockPlaces
{
    /// <summary>Returns whether a block is final. Mainnet has no sealers, and its blocks count as final.</summary>
    public static bool IsFinal(this BlockPlaceFacts block) => block.Confirmations?.Final != false;

    /// <summary>Returns the end of a sentence that says when something happened.</summary>
    internal static string Describe(this BlockPlaceFacts? block) =>
        block is null ? "" : FormattableString.Invariant($" in block {block.Height}{(block.Time is null ? "" : $" at {block.Time}")}");
}
