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

    /// <summary>What the call has spent on joining small coins, in units. The coins stay joined for the next call.</summary>
    public UInt128 JoinFee { get; internal set; }

    /// <summary>The transaction that may still become final; null if the failure concerns none.</summary>
    public Hash256? Undecided { get; init; }

    /// <summary>The number of the order's payees that have a transaction, and are or may be paid.</summary>
    public int Payees { get; init; }
}

/// <summary>The reasons why an order is not known to be paid.</summary>
public enum PaymentFailure
{
    /// <summary>The payees that have no transaction are not paid: the order is invalid, or lacks money, fee or right.</summary>
    Refused = 0,

    /// <summary>The id has a payment with other payees, amounts or references, of another key, or on another network.</summary>
    OtherOrder = 1,

    /// <summary>The node neither has nor accepts a transaction, but another node may have it. Repeat the id, and use no new one.</summary>
    Vanished = 2,

    /// <summary>The node does not answer the caller, and may have accepted a transaction. Repeat the id, and use no new one.</summary>
    NoAnswer = 3,

    /// <summary>
    /// The wait of <see cref="BloomWallet.Send"/> is over, and the coins still wait for a block, or a rival is undecided. Repeat the id.
    /// </summary>
    TimedOut = 4,
}
