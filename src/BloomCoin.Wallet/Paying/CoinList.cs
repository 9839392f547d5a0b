using System.Security.Cryptography;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>One answer of a node about the coins of a key. The node may lack the wallet's latest payments.</summary>
internal sealed class CoinList
{
    /// <summary>How many coins are tried first. Choosing among all 999 takes longer than the rest of a payment.</summary>
    private const int Few = 16;

    private readonly OwnPayments _own;
    private readonly HashSet<OutPoint> _listed;
    private readonly bool _isWhole;

    public CoinList(AvailableFacts facts, OwnPayments own)
    {
        (Facts, _own, Coins) = (facts, own, [.. facts.Outputs.Select(Funds.Convert)]);
        _listed = [.. Coins.Select(coin => coin.Output)];
        _isWhole = Coins.Count < Payment.MaxInputs;
        IsDisproved = own.Disproves(_listed);
    }

    /// <summary>The answer as it came.</summary>
    public AvailableFacts Facts { get; }

    /// <summary>The outputs of <see cref="Facts"/>, largest first.</summary>
    public IReadOnlyList<SpendableCoin> Coins { get; }

    /// <inheritdoc cref="OwnPayments.Disproves"/>
    public bool IsDisproved { get; }

    /// <summary>Returns the answer without the coins that the wallet has spent.</summary>
    public AvailableFacts Unspent() => Without(_own.Spends);

    /// <summary>Returns the same with change that the node is known to lack. It only serves to explain a refusal.</summary>
    public AvailableFacts UnspentWith(IEnumerable<SpendableCoin> change)
    {
        var (rest, more) = (Unspent(), change.Select(coin => new AvailableOutputFacts($"{coin.Output}", coin.Amount, true)).ToList());
        return rest with { Outputs = [.. rest.Outputs, .. more], Available = ulong.CreateSaturating((UInt128)rest.Available + Sum(more)) };
    }

    /// <summary>Returns the most units that the key can have once the node has some transactions.</summary>
    /// <param name="accepted">The transactions, which another node has accepted.</param>
    /// <param name="change">The wallet's change that is not listed. The node may have counted small change already.</param>
    public UInt128 MostAfter(IEnumerable<Transaction> accepted, IEnumerable<SpendableCoin> change)
    {
        var rest = Without(accepted.SelectMany(one => one.Inputs, (_, input) => input.Spends).ToHashSet().Contains);
        return change.Aggregate((UInt128)rest.Available + rest.Waiting, (sum, coin) => sum + coin.Amount);
    }

    /// <summary>Returns a few coins that the wallet has not spent: the largest confirmed ones, and then pending ones.</summary>
    public AvailableFacts FewUnspent()
    {
        var all = Enumerable.Range(0, Coins.Count);
        return With([.. Unspent(all, isPending: false).Concat(Unspent(all, isPending: true)).Take(Few)]);
    }

    /// <summary>
    /// Returns random confirmed coins that can take the place of a payment's inputs; null if there are too few. Programs that share a key
    /// would otherwise all choose its largest coins.
    /// </summary>
    public AvailableFacts? DrawInPlaceOf(Payment payment)
    {
        // Each coin is as large as an input, or has twice its share of the payment, so that no tiny change is left.
        var inputs = payment.Transaction.Inputs.Select(input => input.Spends).ToHashSet();
        var smallest = Coins.Where(coin => inputs.Contains(coin.Output)).Take(inputs.Count).Min(coin => coin.Amount);
        var least = UInt128.Min(smallest, 2 * (payment.Inputs - payment.Change) / (uint)inputs.Count);
        var count = Coins.Count(coin => coin.Amount >= least);
        var first = RandomNumberGenerator.GetInt32(count);
        var coins = Unspent(Enumerable.Range(first, count).Select(at => at % count), isPending: false).Take(inputs.Count).ToList();
        return coins.Count == inputs.Count ? With(coins) : null;
    }

    public bool Lists(SpendableCoin coin) => _listed.Contains(coin.Output);

    /// <summary>Returns whether a node that has a coin lists it: the coin is large enough, and cannot be waiting for a block.</summary>
    public bool WouldList(SpendableCoin coin) => (_isWhole || coin.Amount > Coins[^1].Amount) && coin.Amount > Facts.Waiting;

    private static ulong Sum(IEnumerable<AvailableOutputFacts> outputs) =>
        ulong.CreateSaturating(outputs.Aggregate(UInt128.Zero, (sum, output) => sum + output.Amount));

    private IEnumerable<AvailableOutputFacts> Unspent(IEnumerable<int> positions, bool isPending) =>
        positions.Where(at => Coins[at].IsPending == isPending && !_own.Spends(Coins[at].Output)).Select(at => Facts.Outputs[at]);

    private AvailableFacts With(List<AvailableOutputFacts> coins) => Facts with { Outputs = coins, Available = Sum(coins) };

    private AvailableFacts Without(Func<OutPoint, bool> isSpent)
    {
        var spent = Enumerable.Range(0, Coins.Count).ToLookup(at => isSpent(Coins[at].Output), at => Facts.Outputs[at]);
        return Facts with { Outputs = [.. spent[false]], Available = Facts.Available - Math.Min(Facts.Available, Sum(spent[true])) };
    }
}
