using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Gives the parts of one call their transactions: by signing new ones, or from a signed draft.</summary>
internal interface ISender
{
    /// <summary>What the call has spent on joining small coins, in units.</summary>
    UInt128 JoinFee { get; }

    /// <summary>Why a part has last had to wait for its transaction.</summary>
    string Obstacle { get; }

    /// <summary>A transaction of this call that may still become final; null if there is none.</summary>
    Hash256? Undecided { get; }

    /// <summary>Returns the fee of a transaction that this call has signed; null for any other.</summary>
    ulong? FindFee(Hash256 txid);

    /// <summary>Submits a transaction for the first of some parts. Returns the part's claim, or else how the round ends.</summary>
    /// <param name="parts">The parts for which the money must suffice. Who has too little for everybody pays nobody.</param>
    /// <param name="follows">The transaction of an earlier part that is not final, whose change the part must spend.</param>
    /// <exception cref="PaymentException">The part cannot be paid.</exception>
    Task<(Claim? Claim, Outcome Otherwise)> Send(IReadOnlyList<OrderPart> parts, Hash256? follows);

    /// <summary>Submits a transaction beside a pending claim. Returns its claim; null if the mempool keeps the other one.</summary>
    /// <param name="part">What the transaction pays.</param>
    /// <param name="pending">The claim, with its transaction and its fee.</param>
    /// <param name="fee">The new fee.</param>
    Task<Claim?> Replace(OrderPart part, Claim pending, PaymentFee fee);

    /// <summary>Takes note of a final claim, which closes the part's transactions.</summary>
    void Close(UInt128 name, Claim claim);
}
