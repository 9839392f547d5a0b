using BloomCoin.Chain;

namespace BloomCoin.Wallet;

/// <summary>An order is not paid, or not known to be. Repeating it with the same id is always safe. The message is one line.</summary>
public sealed class PaymentException : Exception
{
    public PaymentException()
    {
    }

    public PaymentException(string message)
        : base(message)
    {
    }

    public PaymentException(string message, Exception inner)
        : base(message, inner)
    {
    }

    public PaymentFailure Failure { get; init; }

    /// <summary>Whether the caller lacks the right to pay. The order needs another token, not more money.</summary>
    public bool IsForbidden => InnerException is NodeException { IsForbidden: true };

    /// <summary>The units that the address lacks for the amounts and the fees; null unless that is why the order is refused.</summary>
    /// <remarks>
    /// One payment of this amount to the address is enough. If the order needs several transactions, as for joining small coins, it
    /// has the most that their fees can be, so a little may be left. Several signers need a coin for each signature.
    /// </remarks>
    public UInt128? MissingAmount { get; init; }

    /// <summary>Whether the wallet's keys do not sign for its address, or are too few, or a draft lacks signatures.</summary>
    public bool LacksSigners { get; init; }

    /// <summary>Whether a draft can no longer be completed. Write it anew with the same id.</summary>
    public bool NeedsNewDraft { get; init; }

    /// <summary>What the call has spent on joining small coins, in units. The coins stay joined for the next call.</summary>
    public UInt128 JoinFee { get; internal set; }

    /// <summary>The transaction that may still become final; null if the failure concerns none.</summary>
    public Hash256? Undecided { get; init; }

    /// <summary>The number of the order's payees that have a transaction, and are or may be paid.</summary>
    public int Payees { get; internal set; }

    /// <summary>Who is paid under the id, and what is undecided, as the call has last seen it; null if it has seen nothing.</summary>
    public OrderStatus? Order { get; internal set; }
}

/// <summary>The reasons why an order is not known to be paid.</summary>
public enum PaymentFailure
{
    /// <summary>This call has paid no payee but the first <see cref="PaymentException.Payees"/>: it lacks money, fee or right.</summary>
    Refused = 0,

    /// <summary>The id has a payment with other payees, amounts, references or sequence.</summary>
    OtherOrder = 1,

    /// <summary>For a minute, the node has rejected each transaction, but another node may have one. Repeat or cancel the id.</summary>
    Vanished = 2,

    /// <summary>The node does not answer the caller, and may have accepted a transaction. Repeat the id, and use no new one.</summary>
    NoAnswer = 3,

    /// <summary>
    /// The wait of <see cref="BloomWallet.Send"/> is over, and the coins still wait for a block, or a transaction is undecided.
    /// </summary>
    TimedOut = 4,

    /// <summary>The id was cancelled. Nobody is paid under it but those in <see cref="PaymentException.Order"/>.</summary>
    Cancelled = 5,
}
