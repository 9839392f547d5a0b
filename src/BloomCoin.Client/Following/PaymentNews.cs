using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>What has become of a payment.</summary>
/// <param name="State">The new state.</param>
/// <param name="Output">The output that pays the address. It identifies the payment: a transaction can have several.</param>
/// <param name="Amount">The amount in units.</param>
/// <param name="Reference">What the payment is for; null if it has no reference.</param>
/// <param name="Height">The height of its block; null if it is in none.</param>
/// <param name="Position">The position at which to continue after this news.</param>
public sealed record PaymentNews(
    PaymentState State, OutPoint Output, ulong Amount, string? Reference, int? Height, PaymentPosition Position)
{
    /// <summary>The address that paid; null if several addresses paid together. An undone payment may lack it.</summary>
    public Hash256? Payer { get; init; }

    /// <summary>The time of its block; null if it is in none.</summary>
    public DateTimeOffset? Time { get; init; }
}

/// <summary>The states of a payment.</summary>
public enum PaymentState
{
    /// <summary>It waits for a block.</summary>
    Pending = 0,

    /// <summary>It is in a block, which can still be undone.</summary>
    InBlock = 1,

    /// <summary>Its block is final. On mainnet, which has no sealers, every block counts as final.</summary>
    Final = 2,

    /// <summary>
    /// Its block was undone, or another payment has spent its coins. If it waits for a block again, <see cref="Pending"/> follows.
    /// </summary>
    Undone = 3,
}
