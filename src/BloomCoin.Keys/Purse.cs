using System.ComponentModel;
using System.Text.Json.Serialization;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>
/// The coins from which a payment is made. Keeps only the largest ones, as many as fit in one transaction, and the sum of all.
/// </summary>
/// <remarks>This bounds the memory, because anyone can send any number of tiny outputs to an address.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Purse
{
    private readonly SortedSet<SpendableCoin> _largest = new(SpendableCoin.LargestFirst);

    public Purse()
    {
    }

    public Purse(IEnumerable<SpendableCoin> coins)
    {
        foreach (var coin in coins) Add(coin);
    }

    /// <summary>Creates a purse from the largest coins of an address and the sum of all of them, as a node reports them.</summary>
    public Purse(IEnumerable<SpendableCoin> largest, UInt128 total)
        : this(largest) => Total = total;

    /// <summary>Restores a purse from its properties.</summary>
    [JsonConstructor]
    public Purse(IReadOnlyCollection<SpendableCoin> largest, UInt128 total, long count)
        : this(largest, total) => Count = count;

    /// <summary>The number of coins that were added.</summary>
    public long Count { get; private set; }

    /// <summary>The sum of all coins, in units.</summary>
    public UInt128 Total { get; private set; }

    /// <summary>The largest coins, at most <see cref="Payment.MaxInputs"/>, in descending order.</summary>
    public IReadOnlyCollection<SpendableCoin> Largest => _largest;

    /// <summary>The most bytes that the key of the coins signs.</summary>
    internal int MaxSignedBytes { get; private init; } = Payment.MaxLength;

    /// <summary>Returns the same coins, from which only transactions are made that a key can sign. An SSH agent has a limit.</summary>
    public Purse For(PrivateKey key) => For([key]);

    /// <summary>Returns the same coins for transactions that several keys sign. Without any, the unknown keys may be in agents.</summary>
    public Purse For(IReadOnlyList<PrivateKey> keys) => new(_largest, Total, Count)
    {
        MaxSignedBytes = keys.Count > 0 && keys.All(key => key.Agent?.Ssh is null) ? Payment.MaxLength : SshAgent.MaxSignedBytes,
    };

    /// <summary>Returns what is left after a payment, including the payment's change.</summary>
    /// <remarks>Assumes that the coins beyond the largest ones are as large as the smallest of these, and that one has the rest.</remarks>
    public Purse After(Payment payment)
    {
        var spent = payment.Transaction.Inputs.Select(input => input.Spends).ToHashSet();
        var left = _largest.Where(coin => !spent.Contains(coin.Output)).ToList();
        var (others, least) = (Total - _largest.Aggregate((UInt128)0, (sum, coin) => sum + coin.Amount), _largest.Max.Amount);

        // An assumed coin must not displace a listed one, which another transaction of the same plan may spend.
        var change = payment.ListChange();
        var room = Math.Min(spent.Count, Payment.MaxInputs - left.Count - change.Count(coin => coin.Amount >= least));
        for (var i = 0u; i < room && least > 0 && others > 0; i++, others -= UInt128.Min(least, others))
            left.Add(new SpendableCoin(new OutPoint(payment.Transaction.Id, uint.MaxValue - i), (ulong)UInt128.Min(least, others)));
        return new Purse([.. left, .. change], Total - payment.Inputs + payment.Change) { MaxSignedBytes = MaxSignedBytes };
    }

    /// <summary>Adds a coin. Add each coin only once: a duplicate is noticed only while the coin is among the largest.</summary>
    public void Add(SpendableCoin coin)
    {
        if (!_largest.Add(coin)) return;
        Count++;
        Total += coin.Amount;
        if (_largest.Count > Payment.MaxInputs) _largest.Remove(_largest.Max);
    }

    /// <summary>Returns for how many inputs a transaction has room, within the limits of the network and of the key.</summary>
    public int MostInputs(int outputs) => Math.Min(
        (Payment.MaxLength - Payment.LengthOf(0, outputs)) / TransactionInput.Length,
        (MaxSignedBytes - Payment.LengthOf(0, outputs)) / (TransactionInput.Length - TransactionInput.SignatureLength));
}

/// <summary>An output that the next block may spend.</summary>
/// <param name="Output">The reference to the output.</param>
/// <param name="Amount">The amount in units.</param>
public readonly record struct SpendableCoin(OutPoint Output, ulong Amount)
{
    /// <summary>Sorts by descending amount, then by txid and position.</summary>
    public static readonly IComparer<SpendableCoin> LargestFirst = Comparer<SpendableCoin>.Create(Compare);

    /// <summary>Whether a pending transaction creates the output. A payment that spends it can be in a block only together with this transaction.</summary>
    public bool IsPending { get; init; }

    private static int Compare(SpendableCoin left, SpendableCoin right)
    {
        var byAmount = right.Amount.CompareTo(left.Amount);
        if (byAmount != 0) return byAmount;
        Span<byte> leftId = stackalloc byte[Hash256.Length];
        Span<byte> rightId = stackalloc byte[Hash256.Length];
        left.Output.TxId.CopyTo(leftId);
        right.Output.TxId.CopyTo(rightId);
        var byId = leftId.SequenceCompareTo(rightId);
        return byId != 0 ? byId : left.Output.Index.CompareTo(right.Output.Index);
    }
}
