using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Says what coins are worth at least when they must be joined before they are spent.</summary>
/// <remarks>The real fees depend on when blocks come, and on coins that the node does not list. So these are bounds.</remarks>
/// <param name="fee">The fee of each transaction.</param>
/// <param name="threshold">The number of signatures, which is also the number of coins that a join leaves.</param>
internal sealed class JoinCosts(PaymentFee fee, int threshold)
{
    /// <summary>Less than the inputs of the smallest kind of join. The difference pays for joining the joined coins.</summary>
    private const int CoinsOfJoin = 100;

    private readonly UInt128 _input = fee.For(TransactionInput.Length) - fee.For(0);

    private readonly UInt128 _join = fee.For(Transaction.FixedLength + (threshold * (TransactionInput.Length + TransactionOutput.Length)));

    /// <summary>Returns whether a coin is worth more than the fee for spending it.</summary>
    public bool IsUseful(SpendableCoin coin) => coin.Amount > _input;

    /// <summary>Returns the most that it costs to join and spend a number of coins. The last join may have only a few.</summary>
    public UInt128 Of(ulong coins) => (coins * _input) + (((coins / CoinsOfJoin) + 2) * _join);

    /// <summary>Returns the least that coins add to a payment, of which only the sum and the greatest possible number are known.</summary>
    public UInt128 LeftOf(UInt128 sum, ulong coins) => sum - UInt128.Min(sum, Of(coins));
}
