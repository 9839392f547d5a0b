using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>One answer of a node about the coins of a key. The node may lack the wallet's latest payments.</summary>
/// <param name="facts">The answer.</param>
/// <param name="claims">The names that were looked up with it, and their claims.</param>
internal sealed class CoinList(AvailableFacts facts, Dictionary<UInt128, Claim?> claims)
{
    /// <summary>How many coins are tried first. Choosing among all 999 takes longer than the rest of a payment.</summary>
    private const int Few = 16;

    /// <summary>The outputs of <see cref="Facts"/>, largest first.</summary>
    private readonly SpendableCoin[] _coins = [.. facts.Outputs.Select(Funds.Convert)];

    public AvailableFacts Facts => facts;

    public IReadOnlyDictionary<UInt128, Claim?> Claims => claims;

    /// <summary>Whether the network accepts each claim once, so that a payment may spend any coins.</summary>
    public bool HasRule => facts is { MustSpend: null, MustWait: not true };

    /// <inheritdoc cref="NodeAnswer{T}.WhyBehind"/>
    public string? WhyBehind { get; init; }

    /// <summary>Whether another node has shown more blocks.</summary>
    public bool IsBehind { get; init; }

    /// <summary>The position of each coin.</summary>
    public IReadOnlyDictionary<OutPoint, int> Places =>
        field ??= _coins.Index().DistinctBy(coin => coin.Item.Output).ToDictionary(coin => coin.Item.Output, coin => coin.Index);

    /// <summary>Returns the coins of a payment, and then some of the smallest confirmed coins that are free.</summary>
    public AvailableFacts InputsWith(Payment payment, int more, Func<OutPoint, bool> isTaken)
    {
        var own = payment.Transaction.Inputs.Select(input => Places[input.Spends]).Order().ToList();
        var others = Enumerable.Sequence(_coins.Length - 1, 0, -1).Except(own);
        return With([.. own.Select(at => facts.Outputs[at]), .. Free(others, isPending: false, isTaken).Take(more)]);
    }

    /// <summary>Returns the largest free coin that a transaction has made; null if the list has none.</summary>
    public SpendableCoin? FindChange(Hash256 txid, Func<OutPoint, bool> isTaken) =>
        Array.FindIndex(_coins, coin => coin.Output.TxId == txid && !isTaken(coin.Output)) is >= 0 and var at ? _coins[at] : null;

    /// <summary>Returns the answer without some coins.</summary>
    public AvailableFacts Without(Func<SpendableCoin, bool> isTaken)
    {
        var taken = Enumerable.Range(0, _coins.Length).ToLookup(at => isTaken(_coins[at]), at => facts.Outputs[at]);
        return facts with { Outputs = [.. taken[false]], Available = facts.Available - Math.Min(facts.Available, Sum(taken[true])) };
    }

    /// <summary>Returns a few free coins: the largest confirmed ones, and then pending ones.</summary>
    public AvailableFacts FewWithout(Func<OutPoint, bool> isTaken)
    {
        var all = Enumerable.Range(0, _coins.Length);
        return With([.. Free(all, isPending: false, isTaken).Concat(Free(all, isPending: true, isTaken)).Take(Few)]);
    }

    /// <summary>
    /// Returns random confirmed coins that can take the place of a payment's inputs; null if there are too few. Programs that share a key
    /// would otherwise all choose its largest coins.
    /// </summary>
    public AvailableFacts? DrawInPlaceOf(Payment payment, Func<OutPoint, bool> isTaken, Random random)
    {
        // Each coin is as large as an input, or has twice its share of the payment, so that no tiny change is left.
        var inputs = payment.Transaction.Inputs;
        var smallest = inputs.Min(input => _coins[Places[input.Spends]].Amount);
        var least = (ulong)UInt128.Min(smallest, 2 * (payment.Inputs - payment.Change) / (uint)inputs.Count);
        var count = Array.FindLastIndex(_coins, coin => coin.Amount >= least) + 1;
        var positions = Enumerable.Range(random.Next(count), count).Select(at => at % count);
        var coins = Free(positions, isPending: false, isTaken).Take(inputs.Count).ToList();
        return coins.Count == inputs.Count ? With(coins) : null;
    }

    private static ulong Sum(IEnumerable<AvailableOutputFacts> outputs) =>
        ulong.CreateSaturating(outputs.Aggregate(UInt128.Zero, (sum, output) => sum + output.Amount));

    private IEnumerable<AvailableOutputFacts> Free(IEnumerable<int> positions, bool isPending, Func<OutPoint, bool> isTaken) =>
        positions.Where(at => _coins[at].IsPending == isPending && !isTaken(_coins[at].Output)).Select(at => facts.Outputs[at]);

    private AvailableFacts With(List<AvailableOutputFacts> coins) => facts with { Outputs = coins, Available = Sum(coins) };
}
