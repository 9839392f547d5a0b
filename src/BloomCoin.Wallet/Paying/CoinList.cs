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
    }

    /// <summary>The answer as it came.</summary>
    public AvailableFacts Facts { get; }

    /// <summary>The outputs of <see cref="Facts"/>, largest first.</summary>
    public IReadOnlyList<SpendableCoin> Coins { get; }

    /// <summary>Whether a node has reported a greater height a moment ago.</summary>
    public bool IsBehind { get; init; }

    /// <summary>Returns the answer without the coins that the wallet has spent.</summary>
    public AvailableFacts Unspent() => Without(_own.Spends);

    /// <summary>Returns the same with change that the node is known to lack. It only serves to explain a refusal.</summary>
    public AvailableFacts UnspentWith(IEnumerable<SpendableCoin> change)
    {
        var (rest, more) = (Unspent(), ToFacts(change));
        return rest with { Outputs = [.. rest.Outputs, .. more], Available = ulong.CreateSaturating((UInt128)rest.Available + Sum(more)) };
    }

    /// <summary>Returns the most units that the key can have once the node has some transactions.</summary>
    /// <param name="accepted">The transactions, which another node has accepted.</param>
    /// <param name="change">The wallet's change that is not listed. The node may have counted small change already.</param>
    public UInt128 MostAfter(IEnumerable<Transaction> accepted, IEnumerable<SpendableCoin> change)
    {
        var rest = Without(accepted.SelectMany(one => one.Inputs, (_, input) => input.Spends).ToHashSet().Contains);
        return (UInt128)rest.Available + rest.Waiting + Sum(ToFacts(change));
    }

    /// <summary>Returns a few coins that the wallet has not spent: the largest confirmed ones, and then pending ones.</summary>
    public AvailableFacts FewUnspent()
    {
        List<AvailableOutputFacts> few = [.. Unspent(isPending: false).Concat(Unspent(isPending: true)).Take(Few)];
        return Facts with { Outputs = few, Available = Sum(few) };

        IEnumerable<AvailableOutputFacts> Unspent(bool isPending) =>
            Facts.Outputs.Where((output, at) => output.Pending == isPending && !_own.Spends(Coins[at].Output));
    }

    public bool Lists(SpendableCoin coin) => _listed.Contains(coin.Output);

    /// <summary>Returns whether a node that has a coin lists it: the coin is large enough, and cannot be waiting for a block.</summary>
    public bool WouldList(SpendableCoin coin) => (_isWhole || coin.Amount > Coins[^1].Amount) && coin.Amount > Facts.Waiting;

    private static List<AvailableOutputFacts> ToFacts(IEnumerable<SpendableCoin> change) =>
        [.. change.Select(coin => new AvailableOutputFacts($"{coin.Output}", coin.Amount, true))];

    private static ulong Sum(IEnumerable<AvailableOutputFacts> outputs) =>
        ulong.CreateSaturating(outputs.Aggregate(UInt128.Zero, (sum, output) => sum + output.Amount));

    private AvailableFacts Without(Func<OutPoint, bool> isSpent)
    {
        var spent = Enumerable.Range(0, Coins.Count).ToLookup(at => isSpent(Coins[at].Output), at => Facts.Outputs[at]);
        return Facts with { Outputs = [.. spent[false]], Available = Facts.Available - Math.Min(Facts.Available, Sum(spent[true])) };
    }
}
