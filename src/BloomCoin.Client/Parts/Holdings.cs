using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Client;

/// <summary>The unspent outputs of an address, divided into those that a payment can spend now and the rest.</summary>
/// <param name="Spendable">The outputs that the next block may spend and that no pending transaction spends.</param>
/// <param name="Immature">The sum of the coinbase outputs that are less than 7 blocks old (rule 6), in units.</param>
/// <param name="Waiting">The sum that a payment cannot spend yet because of pending transactions, in units.</param>
internal sealed record Holdings(Purse Spendable, UInt128 Immature, UInt128 Waiting)
{
    /// <summary>Reads what an address can pay with now, the change of pending payments included.</summary>
    public static async Task<Holdings> Read(IBloomClient node, Hash256 address, CancellationToken cancellation = default)
    {
        var funds = await node.Ledger.GetAvailable(address, cancellation);
        var coins = funds.Outputs.Select(output => new SpendableCoin(output.Output, output.Amount) { IsPending = output.IsPending });
        return new(new Purse(coins, funds.Available), funds.Immature, funds.Waiting);
    }

    /// <summary>Returns whether a block at a height may spend the output. A coinbase output can be spent 7 blocks after its own (rule 6).</summary>
    public static bool IsMature(Unspent unspent, int height) =>
        !unspent.IsCoinbase || height - unspent.Height >= Constants.CoinbaseMaturity;
}
