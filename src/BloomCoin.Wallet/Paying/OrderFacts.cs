using BloomCoin.Chain;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>What a call must bring about.</summary>
/// <param name="Order">The order. For a cancellation, it pays the key itself.</param>
/// <param name="Key">The address, and its keys.</param>
/// <param name="Version">The version of the transactions that the call signs.</param>
internal sealed record OrderGoal(WalletOrder Order, Keyring Key, uint Version)
{
    /// <summary>The transactions that are known to pay their parts. A txid fixes the outputs.</summary>
    private readonly HashSet<Hash256> _paying = [];

    /// <summary>The parts to pay; none for a cancellation.</summary>
    public IReadOnlyList<OrderPart> Parts { get; init; } = [];

    public bool Cancels { get; init; }

    /// <summary>The source of the transactions; null to sign new ones.</summary>
    public OrderDraft? Draft { get; init; }

    /// <summary>Returns whether the claim of a part pays it.</summary>
    public bool IsPaidBy(int number, Claim? claim) =>
        claim is not null && (_paying.Contains(claim.Txid) || (claim.Pays(Parts[number], Order.PaysAll) && _paying.Add(claim.Txid)));
}

/// <summary>What a call knows and has done. <see cref="OrderStep"/> only reads it.</summary>
internal sealed class OrderFacts(OrderClaims claims)
{
    public OrderClaims Claims => claims;

    /// <summary>The transactions that the call has submitted for its parts, oldest first.</summary>
    public List<Sent> Sent { get; } = [];

    /// <summary>Whether the id is probably paid, so that the coins are read only after a look-up has shown the need.</summary>
    public bool IsLikelyRepeat { get; set; }

    /// <summary>Whether this round has looked the claims up.</summary>
    public bool IsLookedUp { get; set; }

    /// <summary>Whether this round has tried to replace a pending claim.</summary>
    public bool HasOutbid { get; set; }

    /// <summary>The coins that this round has read since its last submission; null if it has not.</summary>
    public FundsFacts? Funds { get; set; }

    /// <summary>How many of the call's joins wait for a block, as it was before <see cref="Funds"/> was read.</summary>
    public PendingJoins Joins { get; set; }

    /// <summary>A transaction of this call that may still become final; null if there is none.</summary>
    public Hash256? Undecided => Sent.FindLast(sent => sent.IsOpen)?.Signed.Id;

    public Sent? FindOpen(int number) => Sent.FindLast(sent => sent.IsOpen && sent.Number == number);

    public Sent? FindCurrent(int number) => Sent.Find(sent => sent.IsCurrent && sent.Number == number);
}

/// <summary>A transaction that a call has submitted for the part with a number.</summary>
internal sealed class Sent(int number, Transaction signed, ulong? fee)
{
    public int Number => number;

    /// <summary>After a change of the signers, the same txid has other signatures.</summary>
    public Transaction Signed { get; set; } = signed;

    public ulong? Fee => fee;

    /// <summary>Its coins; null for a transaction of a draft, which takes none.</summary>
    public Reservation? Reservation { get; set; }

    /// <summary>Whether it may still become final.</summary>
    public bool IsOpen { get; set; }

    /// <summary>Whether its part submits it again, instead of signing anew.</summary>
    public bool IsCurrent { get; set; }

    /// <summary>Whether a node has proved that it can never be in a block.</summary>
    public bool IsLost { get; set; }

    /// <summary>Whether a node has accepted it, or has not answered.</summary>
    public bool MayBeHeld { get; set; }

    /// <summary>When a node first refused it after that.</summary>
    public TimeSpan? RefusedAt { get; set; }
}
