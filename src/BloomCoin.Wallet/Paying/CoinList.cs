using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>One answer of a node about the coins of an address. The node may lack the wallet's latest payments.</summary>
internal sealed class CoinList(AvailableFacts facts, Hash256 address)
{
    public AvailableFacts Facts => facts;

    /// <summary>The largest coins, in descending order.</summary>
    public SpendableCoin[] Coins { get; } = [.. facts.Outputs.Select(Funds.Convert)];

    public SpendableCoin[] Confirmed => field ??= Array.FindAll(Coins, coin => !coin.IsPending);

    public SignerSet Signers => field ??= Keyring.ReadSigners(facts.Signers, address);

    /// <summary>Whether the network accepts each claim once. A node of version 0.15.0 denies that by naming a coin.</summary>
    public bool HasRule => facts is { MustSpend: null, MustWait: not true };

    public UInt128 Listed { get; } = facts.Outputs.Aggregate(UInt128.Zero, (sum, coin) => sum + coin.Amount);

    public bool HasUnlisted => Coins.Length >= Payment.MaxInputs && facts.Available > Listed;

    /// <summary>What messages call the network, and its currency.</summary>
    public (string? Name, string Symbol) Network { get; init; } = (null, "coins");

    /// <summary>Returns the list as it may be after the next block. The money that waits is in as few coins as a payment needs.</summary>
    /// <param name="signers">The signers by then.</param>
    public CoinList AfterNextBlock(SignersFacts? signers)
    {
        var count = (uint)Keyring.ReadSigners(signers, address).Threshold;
        var coming = Enumerable.Range(0, (int)count)
            .Select(at => new AvailableOutputFacts($"{new OutPoint(default, (uint)at)}", (facts.Waiting + (uint)at) / count, false));
        var outputs = facts.Outputs.Concat(coming.Where(coin => coin.Amount > 0)).OrderByDescending(coin => coin.Amount);
        var later = facts with { Outputs = [.. outputs], Available = facts.Available + facts.Waiting, Waiting = 0 };
        return new(later with { Signers = signers, PendingSigners = null }, address) { Network = Network };
    }
}

/// <summary>Reads and adds amounts.</summary>
internal static class Funds
{
    public static UInt128 Sum(IEnumerable<Payee> payees) => payees.Aggregate(UInt128.Zero, (sum, payee) => sum + payee.Amount);

    public static UInt128 Sum(IEnumerable<SpendableCoin> coins) => coins.Aggregate(UInt128.Zero, (sum, coin) => sum + coin.Amount);

    public static UInt128 Sum(IEnumerable<TransactionOutput> outputs) => outputs.Aggregate(UInt128.Zero, (sum, one) => sum + one.Amount);

    public static SpendableCoin Convert(AvailableOutputFacts facts) => OutPoint.TryParse(facts.Output, out var output)
        ? new SpendableCoin(output, facts.Amount) { IsPending = facts.Pending }
        : throw new NodeException($"the node returned an invalid output: {facts.Output}");
}
